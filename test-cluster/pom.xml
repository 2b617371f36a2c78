<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.meshd</groupId>
    <artifactId>meshd-parent</artifactId>
    <version>0.10.0</version>
    <relativePath>../pom.xml</relativePath>
  </parent>
  <artifactId>meshd-test-cluster</artifactId>
  <description>End-to-end tests and benchmarks on nodes in namespaces</description>
  <dependencies>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-api</artifactId></dependency>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-cli</artifactId></dependency>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-daemon</artifactId></dependency>
    <!-- Built before: its script makes the package that is tested here. -->
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-package</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-test-progress</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <skipExec>${skipClusterTests}</skipExec>
          <!-- Classes share clusters, so they are threads of one JVM (junit-platform.properties). -->
          <forkCount>1</forkCount>
          <environmentVariables>
            <!-- Its image cannot be had without a registry; the Engine ends with the test. -->
            <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
            <TESTCONTAINERS_CHECKS_DISABLE>true</TESTCONTAINERS_CHECKS_DISABLE>
            <!-- Never the machine's own Engine, whatever ~/.testcontainers.properties remembers. -->
            <TESTCONTAINERS_DOCKER_CLIENT_STRATEGY>io.meshd.testcluster.docker.NamespaceEngine</TESTCONTAINERS_DOCKER_CLIENT_STRATEGY>
          </environmentVariables>
          <excludedEnvironmentVariables>DOCKER_HOST</excludedEnvironmentVariables>
        </configuration>
      </plugin>
      <plugin>
        <!-- What the launchers in bin/ put on the class path. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <phase>process-classes</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.directory}/classpath</outputFile>
            </configuration>
          </execution>
          <execution>
            <!-- For the script fuzz. -->
            <id>test-classpath</id>
            <phase>process-classes</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>test</includeScope>
              <outputFile>${project.build.directory}/test-classpath</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
