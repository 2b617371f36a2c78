package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.meshd.cli.service.ServiceList;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Model.OptionSpec;

/** Jackson's mapper and picocli's model each add more than a quarter to a simple command's time. */
@Timeout(300)
final class StartupCostTest {
  @Test
  void serviceLsLoadsNeitherJacksonsMapperNorPicoclisModel(@TempDir Path directory)
      throws Exception {
    Path log = directory.resolve("classes");
    try (RecordedDaemon daemon = RecordedDaemon.of("svcls")) {
      ProcessBuilder meshctl =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xlog:class+load:file=" + log + ":none",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Meshctl.class.getName(),
                  "service",
                  "ls")
              .redirectErrorStream(true);
      meshctl.environment().put("MESHD_HOST", daemon.host());
      Process process = meshctl.start();
      String output = process.inputReader().readAllAsString();
      assertEquals(0, process.waitFor(), output);
    }
    List<String> loaded =
        Files.readAllLines(log).stream().map(line -> line.split(" ", 2)[0]).toList();
    assertTrue(loaded.contains(ServiceList.class.getName()), "the log lists loaded classes");
    assertFalse(loaded.contains(ObjectMapper.class.getName()), "Jackson's mapper was loaded");
    assertFalse(loaded.contains(SSLContext.class.getName()), "TLS was loaded for a unix socket");
    assertFalse(loaded.contains(OptionSpec.Builder.class.getName()), "picocli's model was built");
  }
}
