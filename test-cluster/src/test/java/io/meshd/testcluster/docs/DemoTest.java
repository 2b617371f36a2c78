package io.meshd.testcluster.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code test-cluster/demo}, the first command of the README. */
@Tag("core")
class DemoTest {
  @Test
  void demoGetsAnswersAndCleansUp() {
    try (Cluster cluster = Cluster.ofScript(DemoTest.class)) {
      String answer = cluster.script("demo").orFail();
      assertEquals(6, answer.lines().filter(line -> line.matches("client: .* -> task .*")).count());
      assertTrue(answer.endsWith("all is taken down again"), answer);
      assertFalse(Files.exists(cluster.state()));
    }
  }
}
