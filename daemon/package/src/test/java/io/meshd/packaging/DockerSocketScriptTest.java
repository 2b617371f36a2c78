package io.meshd.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What systemd runs after meshd has exited, with a temporary directory in place of /run. */
class DockerSocketScriptTest {
  @TempDir Path run;

  private String targetAfter(String result) throws Exception {
    String script =
        Files.readString(Path.of("root/usr/sbin/meshd-docker-socket"))
            .replace("=/run/", "=" + run + "/");
    ProcessBuilder hook = new ProcessBuilder("sh", "-c", script, "sh", "after-meshd-stop");
    hook.environment().put("SERVICE_RESULT", result);
    assertEquals(0, hook.start().waitFor());
    return Files.readSymbolicLink(run.resolve("meshd-docker.sock")).toString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"signal", "core-dump", "watchdog"})
  void clientsGetTheEngineFromTheSecondCrashOn(String result) throws Exception {
    Files.createSymbolicLink(run.resolve("docker.sock"), Path.of("meshd-docker.sock"));
    Files.createSymbolicLink(run.resolve("meshd-docker.sock"), Path.of("meshd.sock"));

    assertEquals("meshd.sock", targetAfter(result));
    assertEquals("docker-engine.sock", targetAfter(result));
  }
}
