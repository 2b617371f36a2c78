package io.meshd.daemon.observe.doctor.engine;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineUsage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineUsageCheckTest {
  @TempDir Path directory;

  private String findings(NodeRequests.Question<EngineUsage.Item, Boolean> leader)
      throws InterruptedException {
    EngineUsage usage = new EngineUsage(new Engine(directory.resolve("a"), directory.resolve("b")));
    Notes notes = new Notes("n1", "disk");
    new EngineUsageCheck("n1", NodeDisks.Reading.NONE, usage, Set.of(), leader)
        .report(
            List.of(
                new EngineUsage.Item(
                    EngineUsage.Kind.IMAGE,
                    "sha256:1",
                    "app:1",
                    1 << 30,
                    Set.of("app:1", "app:old"))),
            notes);
    return notes.findings().toString();
  }

  @Test
  void namesAnImageOnlyIfTheLeaderDoesNotNeedIt() throws InterruptedException {
    assertTrue(findings(_ -> false).contains("app:1"));
    assertFalse(findings(image -> image.references().contains("app:old")).contains("app:1"));
    String unknown =
        findings(
            _ -> {
              throw new IOException("no leader");
            });
    assertTrue(unknown.contains("no leader") && !unknown.contains("app:1"), unknown);
  }
}
