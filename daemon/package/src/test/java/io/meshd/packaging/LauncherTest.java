package io.meshd.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs meshctl by the installed launcher, with the classes and the JVM of this test. */
class LauncherTest {
  @ParameterizedTest
  @ValueSource(strings = {"A=b", "LC_ALL=C", "LANG=xx_YY.UTF-8", "LC_ALL=C.UTF-8"})
  void argumentsAreUtf8InEveryLocale(String locale, @TempDir Path folder) throws Exception {
    Path launcher = install(folder);
    // A file, because this JVM's own locale decides how it passes arguments on.
    Path line = folder.resolve("line");
    Files.writeString(line, "exec bash " + launcher + " grüße");
    String classes = "CLASSES=" + System.getProperty("java.class.path");
    Process meshctl =
        new ProcessBuilder("env", "-i", locale, classes, "bash", line.toString()).start();
    String error = new String(meshctl.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals("meshctl: unknown command: meshctl grüße", error.lines().findFirst().orElse(""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"DOCKER_CONTEXT=b", "LC_ALL=C", "LC_ALL=", "MALLOC_ARENA_MAX=9"})
  void dockerClientGetsTheUsersEnvironment(String variable, @TempDir Path folder) throws Exception {
    Path docker = Files.writeString(folder.resolve("docker"), "#!/bin/sh\nexec /usr/bin/env\n");
    assertTrue(docker.toFile().setExecutable(true));
    String classes = "CLASSES=" + System.getProperty("java.class.path");

    Process meshctl =
        new ProcessBuilder(
                "env",
                "-i",
                variable,
                classes,
                "PATH=" + folder,
                "/bin/bash",
                install(folder).toString(),
                "stack",
                "ls")
            .start();

    assertEquals(
        List.of(variable),
        meshctl
            .inputReader(StandardCharsets.UTF_8)
            .lines()
            .filter(line -> !line.matches("(CLASSES|PATH|PWD|SHLVL|_)=.*"))
            .toList());
  }

  private static Path install(Path folder) throws IOException {
    Path launcher = folder.resolve("meshctl");
    Files.writeString(
        launcher,
        Files.readString(Path.of("bin/launcher"))
            .replace("/usr/lib/meshd/runtime", System.getProperty("java.home"))
            .replace("@/usr/lib/meshd/@NAME@.options", "-cp \"$CLASSES\"")
            .replace("@NAME@", "meshctl")
            .replace("@UPPER@", "MESHCTL")
            .replace("@MAIN@", "io.meshd.cli.Meshctl"));
    return launcher;
  }
}
