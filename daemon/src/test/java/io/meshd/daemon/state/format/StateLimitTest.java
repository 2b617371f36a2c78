package io.meshd.daemon.state.format;

import static io.meshd.daemon.state.TestCluster.AT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.check.StateGrowth;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The limit on the state's size, lowered to 1 MiB. */
final class StateLimitTest {
  private static final long MIB = 1 << 20;

  private final TestCluster cluster = TestCluster.of(3);
  private final StateGrowth growth = new StateGrowth();

  private void setLimit(long bytes) {
    long version = Objects.requireNonNull(cluster.state().cluster()).version();
    SwarmSettings settings =
        new SwarmSettings(Map.of(), Map.of(), 0, null, bytes, null, null, null);
    passes(new Command.UpdateCluster(AT, version, 5, null, settings));
  }

  private void passes(Command command) {
    StateGrowth.Admission admission = growth.admit(cluster.state(), command);
    assertNull(admission.refusal());
    assertInstanceOf(Outcome.Done.class, cluster.apply(command));
    growth.release(admission);
  }

  private String refusal(Command command) {
    Outcome.Refused refusal = growth.admit(cluster.state(), command).refusal();
    assertNotNull(refusal);
    assertEquals(Outcome.Reason.NO_SPACE, refusal.reason());
    return refusal.message();
  }

  /** The first of a config's parts, of 128 KiB each. */
  private static Command config(String name, int parts) {
    PayloadPart first = PayloadPart.split(new byte[96 << 10]).getFirst();
    return new Command.CreatePayload(
        AT, name, PayloadKind.CONFIG, name, Map.of(), null, parts, first);
  }

  private static Command task(String id, long slot) {
    return new Command.CreateTasks(
        AT, "s", List.of(new Command.NewTask(id, slot, "n2", TaskState.RUNNING, null)));
  }

  private static Services.ServiceSpec web(long replicas, String argument) {
    return TestCluster.with(
        TestCluster.spec("web", replicas),
        TestCluster.task(List.of("serve", argument), null, null, null));
  }

  private Command nodeSpec(String id, Map<String, String> labels, String role) {
    long version = Objects.requireNonNull(cluster.state().nodes().get(id)).version();
    return new Command.UpdateNodeSpec(
        AT, id, version, new Nodes.NodeSpec(null, labels, role, "active"));
  }

  private void announceHeap(String nodeId, long bytes) {
    Map<String, String> labels = new HashMap<>(CommandFormat.labels());
    StateLimit.labels().keySet().forEach(label -> labels.put(label, Long.toString(bytes)));
    cluster.describe(nodeId, labels);
  }

  @Test
  void growthIsRefusedWithLimitAndRemedyUntilSpaceIsFreedOrLimitIsRaised() {
    setLimit(MIB);
    for (int i = 0; i < 7; i++) {
      passes(config("c" + i, 1));
    }
    assertEquals(
        "the cluster state is limited to 1 MiB; it uses 0.9 MiB, and this change adds 1.1 MiB:"
            + " remove unused configs, secrets or services, lower --task-history-limit, or raise"
            + " the limit with `meshctl swarm update --state-limit SIZE`",
        refusal(config("large", 9)));
    refusal(config("c7", 1));
    passes(new Command.RemovePayload(AT, PayloadKind.CONFIG, "c0"));
    passes(config("c7", 1));
    setLimit(3 * MIB);
    passes(config("large", 9));
  }

  @Test
  void concurrentChangesShareWhatIsLeft() {
    setLimit(MIB);
    StateGrowth.Admission first = growth.admit(cluster.state(), config("a", 5));
    assertNull(first.refusal());
    refusal(config("b", 5));
    growth.release(first);
    passes(config("b", 5));
    refusal(config("c", 5)); // the missing parts of b count
  }

  @Test
  void clusterPastItsLimitKeepsRunningAndCanShrink() {
    passes(TestCluster.createService("s", web(3, "v1")));
    cluster.tasks("s", "n2", "t1", "t2");
    passes(config("large", 9));
    setLimit(MIB);
    assertTrue(StateLimit.isExceeded(cluster.state()));

    refusal(task("t3", 3));
    refusal(cluster.update("web", web(4, "v1")));
    refusal(cluster.update("web", web(3, "x".repeat(2000))));
    refusal(TestCluster.createService("other", TestCluster.spec("other", 0)));
    refusal(TestCluster.createNetwork("net", "net"));
    refusal(nodeSpec("n2", Map.of("long", "x".repeat(2000)), "worker"));

    TaskRecord.Status failed = new TaskRecord.Status(TaskState.FAILED, AT, null, "exit 1", 7, 1);
    passes(new Command.ReportTasks(AT, List.of(new Command.Report("t1", failed))));
    passes(task("successor", 1));
    passes(new Command.SetNodeStatus(AT, "n3", NodeRecord.NodeState.DOWN, "heartbeat failure"));
    passes(nodeSpec("n2", Map.of("zone", "a"), "worker"));
    passes(cluster.update("web", web(3, "v1.1")));
    passes(cluster.update("web", web(1, "v1.1")));
    passes(new Command.AddPayloadPart(AT, "large", 1, new PayloadPart("AAAA")));
    passes(new Command.RemoveTasks(AT, List.of("t1")));
    passes(new Command.RemoveService(AT, "s"));
  }

  @Test
  void containersAndAdoptedNetworksCountAsGrowth() {
    passes(TestCluster.createNetwork("net", "net"));
    passes(new Command.AttachContainer(AT, "e1", "n2", "net", null));
    passes(adopt("a", "172.30.0.0/24"));
    passes(config("large", 9));
    setLimit(MIB);

    refusal(new Command.AttachContainer(AT, "e2", "n2", "net", null));
    refusal(adopt("b", "172.31.0.0/24"));
    refusal(name(Collections.nCopies(1000, "alias")));
    refusal(follow(100));

    passes(adopt("a", "172.30.0.0/24"));
    passes(name(List.of("alias")));
    passes(follow(1));
  }

  private static Command adopt(String name, String subnet) {
    return new Command.AdoptNetwork(AT, name, "swarm-" + name, name, subnet, null, Map.of());
  }

  private static Command name(List<String> aliases) {
    return new Command.NameContainers(
        AT, "n2", List.of(new Command.ContainerName("e1", "c1", "box", aliases)));
  }

  private static Command follow(int services) {
    var service = new AdoptedNetwork.Service("s", "web", "172.30.0.9", List.of(), List.of());
    return new Command.FollowServices(AT, "a", Collections.nCopies(services, service));
  }

  @Test
  void replicasThatCanNeverFitAreRefused() {
    passes(TestCluster.createService("s", web(30_000, "x".repeat(2048))));
    for (long replicas : new long[] {1L << 31, Long.MAX_VALUE}) {
      refusal(cluster.update("web", web(replicas, "x")));
      refusal(TestCluster.createService("other", TestCluster.spec("other", replicas)));
    }
  }

  @Test
  void limitFollowsSmallestManagerAndTooSmallNodeIsNotPromoted() {
    announceHeap("n2", 96 * MIB);
    assertEquals(256 * MIB, StateLimit.of(cluster.state()).bytes());
    passes(config("large", 160));
    assertTrue(
        refusal(nodeSpec("n2", Map.of(), "manager"))
            .startsWith(
                "the cluster state uses 20 MiB, but as a manager host2 can hold only 16 MiB"));
    announceHeap("n2", 160 * MIB);
    passes(nodeSpec("n2", Map.of(), "manager"));
    assertEquals(48 * MIB, StateLimit.of(cluster.state()).bytes());
    assertFalse(StateLimit.isExceeded(cluster.state()));
  }

  @Test
  void sizeIsTheSameAfterASnapshotAndCoversIt() {
    passes(TestCluster.createService("s", web(100, "x".repeat(2048))));
    for (int i = 1; i <= 100; i++) {
      passes(task("t" + i, i));
    }
    passes(config("c", 1));
    passes(new Command.RemoveTasks(AT, List.of("t7", "t8")));
    byte[] json = StateCodec.encode(cluster.state());
    ClusterState restored = StateCodec.decode(json);
    assertEquals(StateSize.of(cluster.state()), StateSize.of(restored));
    assertTrue(StateSize.of(restored) >= json.length);
    Services.TaskSpec shared =
        Objects.requireNonNull(restored.services().get("s")).spec().taskTemplate();
    restored.tasks().values().forEach(task -> assertSame(shared, task.spec()));
  }

  @Test
  void jobWhoseCompletionsCanNeverFitIsRefused() {
    setLimit(MIB);
    refusal(TestCluster.createService("s", job(Long.MAX_VALUE)));
    passes(TestCluster.createService("s", job(500)));
    refusal(cluster.update("web", job(5000)));
  }

  private static Services.ServiceSpec job(long completions) {
    return TestCluster.with(
        web(1, "v1"), new Services.ServiceMode(new Services.ReplicatedJob(1L, completions), null));
  }
}
