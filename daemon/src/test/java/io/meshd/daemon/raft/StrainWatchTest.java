package io.meshd.daemon.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.cluster.ElectionsCheck;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StrainWatchTest {
  private final StrainWatch watch = new StrainWatch();

  @ParameterizedTest
  @CsvSource({
    "1, 4000, disk took up to 4000 ms",
    "5, 4010, no CPU time for up to 4000 ms",
    "1, 5, were not slow"
  })
  void doctorNamesCauseOfRepeatedElectionsUntilTheyEnd(int interval, int syncMillis, String cause) {
    for (int term = 0; term <= 5; term++) {
      assertEquals(List.of(), findings());
      watch.sample(
          TimeUnit.SECONDS.toNanos((long) term * interval), term, Duration.ofMillis(syncMillis));
    }
    assertTrue(findings().getFirst().matches(".* 5 elections .*" + cause + ".*"), "" + findings());

    watch.sample(TimeUnit.MINUTES.toNanos(6), 5, Duration.ZERO);
    assertEquals(List.of(), findings());
  }

  private List<String> findings() {
    Notes notes = new Notes("n1", "quorum");
    new ElectionsCheck(watch.total()).run(notes);
    return notes.findings().stream().map(Checkups.Finding::text).toList();
  }
}
