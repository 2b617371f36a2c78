package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code test-cluster/rows}, which has the command lines of Swarm users and what each must
 * print. They are typed with the stock docker client and with meshctl; tasks are containers.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("newest-clients")
@Tag("core")
public class RowsTest {
  /** Also types the lines with meshctl, and fails on differences that are not listed. */
  private static final boolean LONG = Boolean.getBoolean("meshd.long");

  /** Only a hang takes longer. The long form types twice as many lines. */
  private static final int MINUTES = 30;

  @TempDir Path folder;

  private final Cluster cluster = Cluster.shared(RowsTest.class);

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  @Timeout(value = MINUTES + 1, unit = TimeUnit.MINUTES)
  void everyLinePrintsExpectedOutput() throws Exception {
    Path output = folder.resolve("rows.txt");
    Process rows =
        LONG
            ? cluster.startScript(output, "rows")
            : cluster.startScript(output, "rows", "--with", "docker");
    try {
      assertTrue(rows.waitFor(MINUTES, TimeUnit.MINUTES), () -> read(output));
    } finally {
      rows.descendants().forEach(ProcessHandle::destroyForcibly);
      rows.destroyForcibly();
    }
    assertEquals(0, rows.exitValue(), () -> read(output));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
