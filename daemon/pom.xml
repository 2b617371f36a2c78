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
  <artifactId>meshd-daemon</artifactId>
  <description>meshd, the daemon of every node</description>
  <dependencies>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-api</artifactId></dependency>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-dataplane</artifactId></dependency>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-gossip</artifactId></dependency>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-ipam</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-dns</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-unix-common</artifactId></dependency>
    <dependency><groupId>io.atomix</groupId><artifactId>atomix-raft</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
    <dependency><groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId></dependency>
    <dependency><groupId>org.pcollections</groupId><artifactId>pcollections</artifactId></dependency>
    <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-instrumentation-jvm</artifactId></dependency>
    <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-cli</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-test-progress</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
