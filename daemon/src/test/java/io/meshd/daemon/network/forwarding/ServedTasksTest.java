package io.meshd.daemon.network.forwarding;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.network.peers.PeerFacts;
import io.meshd.daemon.network.peers.PeerFacts.Announcer;
import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.network.peers.Presence;
import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.daemon.network.peers.WholeLiveState;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.reconcile.LeaderState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which tasks of a published service n1 uses. */
class ServedTasksTest {
  private final LeaderState cluster = new LeaderState();
  private final ServedTasks served = new ServedTasks("n1");
  private final WholeLiveState gossip = new WholeLiveState("n1");
  private final Map<String, TaskFacts> facts = new HashMap<>();
  private final Map<String, Presence> announced = new HashMap<>();
  private String net;

  @BeforeEach
  void twoNodes() {
    cluster.node("n1", "10.99.0.1");
    cluster.node("n2", "10.99.0.2");
    net = cluster.network(1, Map.of());
    cluster.service("web", LeaderState.port("tcp", 80, 8080, "ingress"));
  }

  private void preserveClientAddresses() {
    cluster.service(
        "web", new Services.PortConfig(null, "tcp", 80, 8080, "ingress", null, "preserve"));
  }

  private String task(String node, String address, TaskState status) {
    String id = cluster.task(node, "web", List.of(LeaderState.attachment(net, address)));
    cluster.status(id, status);
    return id;
  }

  private void runs(String task, Answers answers) {
    facts.put(task, new TaskFacts(false, true, answers, 1, answers));
  }

  private void announce(String task, Answers answers) {
    Attachment at = requireNonNull(cluster.taskRecord(task)).attachments().getFirst();
    announced.put(task, new Presence(at.address(), at.mac(), answers, 1));
  }

  private List<String> backends() {
    PeerFacts heard =
        new PeerFacts(
            Map.of("n2", Life.ALIVE),
            Map.of(new Announcer("n2", net).key(), Map.copyOf(announced)));
    ClusterState live = gossip.next(cluster.state(), heard);
    ClusterState state = served.of(cluster.state(), live, facts);
    assertTrue(state.hasSameRecords(served.of(cluster.state(), live, facts)));
    return IngressCompiler.compile(state, "n1", List.of()).getFirst().backends().stream()
        .map(IngressPort.Backend::taskId)
        .toList();
  }

  @Test
  void ownTaskCountsOnlyWhileItRuns() {
    String own = task("n1", "10.0.1.3", TaskState.RUNNING);
    assertEquals(List.of(), backends(), "unknown after a boot");
    facts.put(own, new TaskFacts(true, false, Answers.NOTHING, 0, Answers.NOTHING));
    assertEquals(List.of(), backends(), "ended");
    runs(own, Answers.NOTHING);
    assertEquals(List.of(), backends(), "starts again");
    runs(own, Answers.NEW_FLOWS);
    assertEquals(List.of(own), backends());
    runs(own, Answers.OLD_FLOWS);
    assertEquals(List.of(), backends(), "unhealthy");
  }

  @Test
  void ownTaskThatEndedWhileStartingHasNoOpenPorts() {
    String own = task("n1", "10.0.1.3", TaskState.STARTING);
    cluster.opening(own, "80/tcp");
    runs(own, Answers.NOTHING);
    assertEquals(List.of(own), backends());
    facts.clear();
    assertEquals(List.of(), backends());
  }

  @Test
  void ownTaskCountsBeforeLeaderTakesItsReport() {
    String own = task("n1", "10.0.1.3", TaskState.STARTING);
    runs(own, Answers.NEW_FLOWS);
    assertEquals(List.of(own), backends());
  }

  @Test
  void ownTaskWaitsForReplyRoutesOnlyIfItNeedsThem() {
    String own = task("n1", "10.0.1.3", TaskState.RUNNING);
    facts.put(own, new TaskFacts(false, true, Answers.NOTHING, 1, Answers.NEW_FLOWS));
    assertEquals(List.of(own), backends());
    preserveClientAddresses();
    assertEquals(List.of(), backends());
  }

  @Test
  void stateCountsWhileFactsAreThoseOfOlderDaemon() {
    String own = task("n1", "10.0.1.3", TaskState.RUNNING);
    facts.put(own, new TaskFacts(false, true, Answers.NOTHING, 0, null));
    assertEquals(List.of(own), backends());
  }

  @Test
  void replacedTaskServesUntilItsSuccessorIsAnnounced() {
    preserveClientAddresses();
    String old = task("n1", "10.0.1.3", TaskState.RUNNING);
    String next = task("n2", "10.0.1.4", TaskState.RUNNING);
    announce(next, Answers.NOTHING);
    cluster.desire(old, TaskState.SHUTDOWN);
    runs(old, Answers.OLD_FLOWS);
    assertEquals(List.of(old), backends());
    announce(next, Answers.NEW_FLOWS);
    assertEquals(List.of(next), backends());
  }

  @Test
  void replacedTaskServesWhileTheStateLagsBehindItsAnnouncement() {
    String old = task("n2", "10.0.1.3", TaskState.RUNNING);
    String next = task("n2", "10.0.1.4", TaskState.STARTING);
    announce(next, Answers.NOTHING);
    announce(old, Answers.OLD_FLOWS);
    assertEquals(List.of(old), backends());
    announce(next, Answers.NEW_FLOWS);
    assertEquals(List.of(next), backends());
  }

  @Test
  void taskThatStopsFirstGetsNoNewConnections() {
    String old = task("n1", "10.0.1.3", TaskState.RUNNING);
    var _ = task("n2", "10.0.1.4", TaskState.STARTING);
    runs(old, Answers.NEW_FLOWS);
    cluster.desire(old, TaskState.SHUTDOWN);
    assertEquals(List.of(), backends());
  }

  @Test
  void taskThatWasReplacedWhileNoDaemonRanIsNotUsedAgain() {
    preserveClientAddresses();
    String old = task("n1", "10.0.1.3", TaskState.RUNNING);
    announce(task("n2", "10.0.1.4", TaskState.RUNNING), Answers.NOTHING);
    cluster.desire(old, TaskState.SHUTDOWN);
    facts.put(old, new TaskFacts(false, false, Answers.NEW_FLOWS, 1, Answers.NEW_FLOWS));
    assertEquals(List.of(), backends());
  }
}
