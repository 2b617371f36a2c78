package io.meshd.daemon.observe.doctor.firewall;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Checkups.Result;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How checks judge measurements that a test cannot produce on the machine. */
class FirewallChecksTest {
  private final Notes notes = new Notes("n1", "check");

  @Test
  void checksHostModePortsOnNodesOfTheirTasks() {
    TestCluster cluster = TestCluster.of(2);
    cluster.done(TestCluster.createService("web", TestCluster.spec("web", 1)));
    cluster.tasks("web", "n2", "t1");
    TaskRecord.Status running =
        new TaskRecord.Status(
            TaskState.RUNNING,
            TestCluster.AT,
            null,
            null,
            null,
            null,
            List.of(
                new PortConfig(null, "tcp", 80, 8080, "host"),
                new PortConfig(null, "udp", 53, 5353, "host"),
                new PortConfig(null, "tcp", 80, 8081, "host", "127.0.0.1", null)),
            null,
            null,
            null);
    cluster.done(
        new Command.ReportTasks(TestCluster.AT, List.of(new Command.Report("t1", running))));
    assertEquals(Map.of(), hostMode(cluster.state(), "n1"));
    assertEquals(Map.of("8080/tcp", "t1", "5353/udp", "t1"), hostMode(cluster.state(), "n2"));
  }

  private static Map<String, String> hostMode(ClusterState state, String node) {
    return FirewallCheck.hostMode(state, requireNonNull(state.nodes().get(node)));
  }

  /** An FTP server on port 21 with a closed port of its passive range, beside a dead task. */
  @ParameterizedTest
  @CsvSource({
    "3000, false, OK",
    "3000, , ERROR",
    "8080, false, ERROR",
    "9090, false, ERROR",
  })
  void hostModePortsThatServerOpensWhenNeededAreNoFault(
      int port, @Nullable Boolean answer, Result result) {
    FirewallCheck.judge(
        requireNonNull(TestCluster.of(1).state().nodes().get("n1")),
        "n2",
        Map.of("21/tcp", "ftp", "3000/tcp", "ftp", "8080/tcp", "dead"),
        List.of(
            new NodeRequests.Answer<>(21, true, null),
            new NodeRequests.Answer<>(
                port, answer, answer == null ? new IOException("silence") : null)),
        notes);
    assertEquals(result, notes.findings().getFirst().result(), notes.findings().toString());
  }
}
