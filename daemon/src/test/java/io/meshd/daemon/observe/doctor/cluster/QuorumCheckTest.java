package io.meshd.daemon.observe.doctor.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Checkups;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.TestCluster;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuorumCheckTest {

  @ParameterizedTest
  @CsvSource({"true, true, no_leader", "true, false, ''", "false, true, ''"})
  void workerAloneAsksManagersForTheirLeader(boolean alone, boolean leaderless, String codes)
      throws InterruptedException {
    ExaminedNode worker = new ExaminedNode("n2", TestCluster.of(2).state(), alone, false);
    Notes notes = new Notes("host2", "quorum");

    new QuorumCheck(worker, (_, _) -> new Checkups.Time(0, "", "", leaderless), () -> false)
        .run(notes);

    assertEquals(
        codes, notes.findings().stream().map(Checkups.Finding::code).collect(Collectors.joining()));
  }
}
