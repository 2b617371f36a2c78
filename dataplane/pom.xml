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
  <artifactId>meshd-dataplane</artifactId>
  <description>Frames: TAP, switch, VXLAN, underlay</description>
  <properties>
    <!-- What allocates nothing does so once the second compiler has been there. -->
    <test.flags>-XX:+UseSerialGC</test.flags>
  </properties>
  <dependencies>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-ipam</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-classes-epoll</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-x86_64</classifier></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-aarch_64</classifier></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.meshd</groupId><artifactId>meshd-test-progress</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
