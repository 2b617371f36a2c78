package io.meshd.daemon.network.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.network.peers.PeerFacts;
import io.meshd.daemon.network.peers.WholeLiveState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServiceNamesTest {
  private static final String FIRST = "dbtask1aaaaaaaaaaaaaaaaaa";
  private static final String SECOND = "dbtask2aaaaaaaaaaaaaaaaaa";

  private final TestCluster cluster = TestCluster.of(2);

  /** Members of a cluster look for each other before they listen for clients. */
  @Test
  void startingTasksAreFoundWhileNoneIsReady() {
    cluster.done(TestCluster.createNetwork("neta", "mynet"));
    Services.PortConfig port = TestCluster.port(8080, 80);
    var spec = TestCluster.with(TestCluster.spec("db", 2, "neta"), null, port);
    cluster.done(TestCluster.createService("db", spec));
    cluster.tasks("db", "n1", FIRST, SECOND);
    assertEquals(List.of(), tasks());
    start(FIRST);
    start(SECOND);
    assertEquals(Stream.of(FIRST, SECOND).map(this::address).sorted().toList(), tasks());
    cluster.report(TaskState.RUNNING, SECOND);
    assertEquals(List.of(address(SECOND)), tasks());
  }

  @Test
  void tasksOfUnreachableNodeAreFoundOnlyIfThereIsNoOther() {
    cluster.done(TestCluster.createNetwork("neta", "mynet"));
    cluster.done(TestCluster.createService("db", TestCluster.spec("db", 2, "neta")));
    cluster.tasks("db", "n1", FIRST);
    cluster.tasks("db", "n2", SECOND);
    PeerFacts blocked = PeerFacts.NONE.with(Set.of(), Set.of("n2"));
    cluster.report(TaskState.RUNNING, SECOND);
    assertEquals(
        List.of(address(SECOND)), tasks(WholeLiveState.of(cluster.state(), blocked, "n1")));
    cluster.report(TaskState.RUNNING, FIRST);
    assertEquals(List.of(address(FIRST)), tasks(WholeLiveState.of(cluster.state(), blocked, "n1")));
  }

  /** Reports that the task's process runs, and listens on no published port. */
  private void start(String task) {
    String at = TestCluster.AT;
    List<String> open = List.of();
    TaskRecord.Status status =
        new TaskRecord.Status(
            TaskState.STARTING, at, null, null, null, null, null, null, null, open);
    Command.Report report = new Command.Report(task, status);
    cluster.done(new Command.ReportTasks(at, List.of(report)));
  }

  private String address(String task) {
    return cluster.task(task).attachments().getFirst().address();
  }

  /** Asks for {@code tasks.db} as the first task, and returns the addresses. */
  private List<String> tasks() {
    return tasks(cluster.state());
  }

  private List<String> tasks(ClusterState state) {
    NetworkNames names = ZoneCompiler.compile(state, "n1").getFirst();
    DnsClient client = names.clients().get(ReverseNames.ipv4(address(FIRST)));
    TestQuery query = TestQuery.of("tasks.db", DnsRecordType.A);
    return query.ask(Objects.requireNonNull(client)).addresses();
  }
}
