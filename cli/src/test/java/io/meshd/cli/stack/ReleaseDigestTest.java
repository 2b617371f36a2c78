package io.meshd.cli.stack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.meshd.api.Json;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReleaseDigestTest {
  private static String digest(String task) throws IOException {
    String spec = "{'Name':'web','TaskTemplate':{%s}}".formatted(task).replace('\'', '"');
    return ReleaseDigest.of(List.of(Json.MAPPER.readTree(spec)));
  }

  /** The order in which a project's settings are translated differs from one JVM to the next. */
  @Test
  void ignoresTheOrderOfFieldsAndRestarts() throws IOException {
    assertEquals(
        digest("'ContainerSpec':{'User':'a','Dir':'/b'}"),
        digest("'ForceUpdate':3,'ContainerSpec':{'Dir':'/b','User':'a'}"));
  }

  @Test
  void differsWithTheVersionOfASecret() throws IOException {
    assertNotEquals(
        digest("'ContainerSpec':{'Secrets':[{'SecretID':'a'}]}"),
        digest("'ContainerSpec':{'Secrets':[{'SecretID':'b'}]}"));
  }
}
