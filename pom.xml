<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.meshd</groupId>
  <artifactId>meshd-parent</artifactId>
  <version>0.10.0</version>
  <packaging>pom</packaging>
  <name>meshd</name>
  <description>Overlay networks, service names and a routing mesh for containers, in userspace</description>

  <modules>
    <module>test-cluster/progress</module>
    <module>ipam</module>
    <module>gossip</module>
    <module>dataplane</module>
    <module>daemon/api</module>
    <module>daemon</module>
    <module>cli</module>
    <module>daemon/package</module>
    <module>test-cluster</module>
  </modules>

  <properties>
    <!-- The time of every file in what is built, so that it is built alike by everybody (reproducible-builds.org). -->
    <project.build.outputTimestamp>2027-01-09T00:00:00Z</project.build.outputTimestamp>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>25</maven.compiler.release>
    <netty.version>4.2.22.Final</netty.version>
    <jackson.version>2.23.1</jackson.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <picocli.version>4.7.7</picocli.version>
    <pcollections.version>5.0.0</pcollections.version>
    <re2j.version>1.9</re2j.version>
    <prometheus.version>1.10.0</prometheus.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <atomix.version>3.1.12</atomix.version>
    <guava.version>33.8.0-jre</guava.version>
    <commons-lang3.version>3.22.0</commons-lang3.version>
    <jspecify.version>1.0.1</jspecify.version>
    <errorprone.version>2.50.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <junit.version>5.14.5</junit.version>
    <archunit.version>1.5.1</archunit.version>
    <awaitility.version>4.4.1</awaitility.version>
    <jazzer.version>0.30.0</jazzer.version>
    <testcontainers.version>2.0.5</testcontainers.version>
    <!-- What every JVM of ours needs: FFM for the data plane, Unsafe for Atomix's serializer. A system
         call inlined into a deep chain of callers ends the compiler's inlining in its middle, and a
         memory segment is then made per call: so the calls are compiled by themselves. -->
    <jvm.flags>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:CompileCommand=quiet -XX:CompileCommand=dontinline,io.meshd.dataplane.sys.Libc*::*</jvm.flags>
    <!-- Test classes that run at once, each in a JVM of its own. test-cluster/verify sets its own number. -->
    <test.forks>1C</test.forks>
    <!-- Of those JVMs. They live for a minute: the second compiler and the threads of the usual collector take the
         processors, and give little back. -->
    <test.flags>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC</test.flags>
    <!-- The folder of their temporary files. -->
    <test.files>${java.io.tmpdir}</test.files>
    <!-- test-cluster/verify runs the tests of nodes (module test-cluster) after all others. -->
    <skipUnitTests>false</skipUnitTests>
    <skipClusterTests>false</skipClusterTests>
    <!-- When the SBOM is made and the licenses are checked. -->
    <sbom.phase>prepare-package</sbom.phase>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>org.pcollections</groupId><artifactId>pcollections</artifactId><version>${pcollections.version}</version></dependency>
      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>${re2j.version}</version></dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-bom</artifactId>
        <version>${prometheus.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency>
        <groupId>io.atomix</groupId>
        <artifactId>atomix-raft</artifactId>
        <version>${atomix.version}</version>
        <exclusions>
          <exclusion><groupId>io.netty</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>io.github.classgraph</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>com.typesafe</groupId><artifactId>*</artifactId></exclusion>
        </exclusions>
      </dependency>
      <!-- Libraries of Atomix and Jackson, in newer releases of the same major versions. -->
      <dependency><groupId>com.esotericsoftware</groupId><artifactId>kryo</artifactId><version>4.0.3</version></dependency>
      <dependency><groupId>com.esotericsoftware</groupId><artifactId>minlog</artifactId><version>1.3.1</version></dependency>
      <dependency><groupId>com.esotericsoftware</groupId><artifactId>reflectasm</artifactId><version>1.11.9</version></dependency>
      <dependency><groupId>org.objenesis</groupId><artifactId>objenesis</artifactId><version>2.6</version></dependency>
      <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>2.7</version></dependency>
      <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>${guava.version}</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId><version>${commons-lang3.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>${jazzer.version}</version></dependency>
      <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><version>${testcontainers.version}</version></dependency>
      <dependency><groupId>io.meshd</groupId><artifactId>meshd-ipam</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.meshd</groupId><artifactId>meshd-gossip</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.meshd</groupId><artifactId>meshd-dataplane</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.meshd</groupId><artifactId>meshd-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.meshd</groupId><artifactId>meshd-daemon</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.meshd</groupId><artifactId>meshd-package</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.meshd</groupId><artifactId>meshd-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.meshd</groupId><artifactId>meshd-test-progress</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.6.4</version></plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <!-- Finds an installed JDK 25 when Maven itself runs on an older one. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-toolchains-plugin</artifactId>
        <version>3.3.0</version>
        <executions>
          <execution>
            <goals><goal>select-jdk-toolchain</goal></goals>
            <configuration><version>[25,26)</version></configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <showWarnings>true</showWarnings>
          <parameters>true</parameters>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.6.1</version>
        <configuration>
          <argLine>${jvm.flags} ${test.flags} -Xmx1g -Djava.io.tmpdir=${test.files}</argLine>
          <forkCount>${test.forks}</forkCount>
          <skipExec>${skipUnitTests}</skipExec>
          <trimStackTrace>false</trimStackTrace>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>lint</id>
      <activation><property><name>!unchecked</name></property></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs>
                <arg>-Xlint:all,-processing,-classfile</arg>
                <arg>-Werror</arg>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                <arg>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -Xep:MissingSummary:OFF -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
              </annotationProcessorPaths>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- -Dunchecked, for the demo and the tests: no linter, formatter, SBOM or license check. -->
      <id>unchecked</id>
      <activation><property><name>unchecked</name></property></activation>
      <properties>
        <sbom.phase>none</sbom.phase>
        <!-- Only the tests below this package are compiled. -->
        <test.sources>io/meshd</test.sources>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <testIncludes><testInclude>${test.sources}/**/*.java</testInclude></testIncludes>
              <!-- Stays empty, and activates the next profile. -->
              <generatedSourcesDirectory>${project.build.directory}/unchecked</generatedSourcesDirectory>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The linter sees only what is compiled, so unchecked classes must not count as up to date. -->
      <id>discard-unchecked</id>
      <activation>
        <property><name>!unchecked</name></property>
        <file><exists>${basedir}/target/unchecked</exists></file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <phase>initialize</phase>
                <goals><goal>clean</goal></goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset><directory>${project.build.outputDirectory}</directory></fileset>
                    <fileset><directory>${project.build.testOutputDirectory}</directory></fileset>
                    <fileset><directory>${project.build.directory}/unchecked</directory></fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- -Dlint.only, with test-compile: checks the code without touching the classes that tests are using. -->
      <id>lint-only</id>
      <activation><property><name>lint.only</name></property></activation>
      <build><directory>${project.basedir}/target/lint</directory></build>
    </profile>
    <profile>
      <id>source-date-epoch</id>
      <activation><property><name>env.SOURCE_DATE_EPOCH</name></property></activation>
      <properties><project.build.outputTimestamp>${env.SOURCE_DATE_EPOCH}</project.build.outputTimestamp></properties>
    </profile>
    <profile>
      <!-- Where Maven itself runs on an older JDK the compiler is a process of its own, which does not see
           .mvn/jvm.config. -->
      <id>forked-compiler</id>
      <activation><jdk>(,25)</jdk></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <fork>true</fork>
              <compilerArgs combine.children="append">
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
              </compilerArgs>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- google-java-format runs inside Maven's own JVM, so only where that is a JDK 25. -->
      <id>format</id>
      <activation><jdk>[25,)</jdk><property><name>!unchecked</name></property></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <version>3.12.0</version>
            <configuration>
              <java>
                <includes><include>src/*/java/**/*.java</include></includes>
                <googleJavaFormat><version>1.35.0</version></googleJavaFormat>
              </java>
            </configuration>
            <executions>
              <execution>
                <phase>process-sources</phase>
                <goals><goal>check</goal></goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
