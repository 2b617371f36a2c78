package io.meshd.daemon.observe.doctor.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Checkups.Result;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class StateSizeCheckTest {
  private final TestCluster cluster = TestCluster.of(1);

  /** Reserves that much for a config, and runs the check. */
  private Result afterAdding(int mebibytes) {
    String name = "c" + cluster.state().version();
    cluster.done(
        new Command.CreatePayload(
            TestCluster.AT,
            name,
            PayloadKind.CONFIG,
            name,
            Map.of(),
            null,
            8 * mebibytes,
            new PayloadPart("AAAA")));
    Notes notes = new Notes("host1", "state");
    StateSizeCheck.judge(cluster.state(), notes);
    return notes.findings().getFirst().result();
  }

  @Test
  void warnsBeforeTheLimitAndFailsPastIt() {
    assertEquals(Result.OK, afterAdding(200));
    assertEquals(Result.WARNING, afterAdding(10));
    assertEquals(Result.ERROR, afterAdding(50));
  }
}
