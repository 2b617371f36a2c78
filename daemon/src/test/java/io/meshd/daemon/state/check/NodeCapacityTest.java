package io.meshd.daemon.state.check;

import static io.meshd.daemon.state.LargeSpecs.ports;
import static io.meshd.daemon.state.LargeSpecs.spec;
import static io.meshd.daemon.state.LargeSpecs.times;
import static io.meshd.daemon.state.TestCluster.AT;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.LargeSpecs;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateLimit;
import io.meshd.daemon.state.template.TaskTemplates;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which services a cluster admits whose worker n2 has the heap of a machine with 1 GiB. */
@Tag("slow")
final class NodeCapacityTest {
  private static final Map<String, ?> AFFINITY = Map.of("Affinity", "client-ip");

  private final TestCluster cluster = TestCluster.of(2);
  private final StateGrowth growth = new StateGrowth();

  @BeforeEach
  void createCluster() {
    cluster.describe("n1", heap(4096));
    cluster.describe("n2", heap(512));
    LargeSpecs.createNetworks(cluster, 150);
  }

  private static Map<String, String> heap(long mebibytes) {
    Map<String, String> labels = new HashMap<>(CommandFormat.labels());
    StateLimit.labels().keySet().forEach(key -> labels.put(key, Long.toString(mebibytes << 20)));
    return labels;
  }

  private static Command create(ServiceSpec spec) {
    return TestCluster.createService(spec.name(), spec);
  }

  /** A service that needs so many quarters of a MiB, for its tasks' second addresses. */
  private static ServiceSpec large(String name, int quarters) {
    return spec(name, 128 * quarters, 2, 0, Map.of());
  }

  private void passes(Command command) {
    StateGrowth.Admission admission = growth.admit(cluster.state(), command);
    assertNull(admission.refusal());
    cluster.done(command);
    growth.release(admission);
  }

  private void assertRefused(String part, Command command) {
    Outcome.Refused refusal = growth.admit(cluster.state(), command).refusal();
    assertNotNull(refusal, part);
    assertTrue(refusal.message().contains(part), refusal.message());
  }

  @Test
  void admitsLargePortRangeWithAffinityAndManyReplicas() {
    var range = ports(10_000, 1000, "Protocol", "udp");
    passes(create(spec("media", 50, 2, 3, Map.of("Balancing", AFFINITY, "Ports", range))));
    passes(create(spec("many", 60_000, 1, 0, Map.of())));
  }

  @Test
  void refusalSaysWhatNeedsHowMuchOnWhichNode() {
    passes(create(large("a", 150)));
    assertRefused(
        "with this change, the services' tables need 65 MiB of a node's heap, but node host2 has"
            + " only 64 MiB for them; service b needs 27.5 MiB for 14,080 further addresses"
            + " (tasks times networks): reduce that, remove other services, or"
            + " give host2 more memory or a larger heap (-Xmx in MESHD_OPTS)",
        create(large("b", 110)));
    cluster.describe("n2", heap(1024));
    passes(create(large("b", 110)));
  }

  @Test
  void refusesEachProductThatIsTooLarge() {
    var floating = ports(1000, 200, "FloatingIPs", times(200, i -> "192.168.7." + (i + 1)));
    var allowed = ports(1000, 10, "Allow", times(1000, i -> "fd00::" + i));
    var preserving = ports(1000, 1000, "ClientAddress", "preserve");
    var plain = ports(1000, 1000, "Protocol", "tcp");
    var routes = times(100, i -> "172.16." + i + ".0/24");
    Map.of(
            "40,000 listeners", spec("s", 1, 1, 0, Map.of("Ports", floating)),
            "allow-list entries", spec("s", 1000, 1, 0, Map.of("Ports", allowed)),
            "1,000,000 backends", spec("s", 1000, 1, 0, Map.of("Ports", preserving)),
            "1,000,000 routes", spec("s", 5000, 2, 0, Map.of("Routes", routes)),
            "DNS names", spec("s", 1, 1, 1000, Map.of("Ports", plain)),
            "DNS addresses", spec("s", 2000, 1, 5000, Map.of()),
            "further addresses", spec("s", 1000, 100, 0, Map.of()))
        .forEach((what, spec) -> assertRefused(what, create(spec)));
  }

  @Test
  void refusesNewClientsOfWildcardRulesButNotOtherServices() {
    Map<String, ?> policy = Map.of("AllowFrom", times(1000, i -> "*-app:" + (i + 1)));
    passes(create(spec("db", 1, 100, 0, Map.of("Policy", policy))));
    for (int i = 0; i < 4; i++) {
      passes(create(spec(i + "-app", 1, 100, 0, Map.of())));
    }
    assertRefused(
        "service db needs 76.3 MiB for 500,000 policy rules",
        create(spec("4-app", 1, 100, 0, Map.of())));
    passes(create(spec("other", 1, 100, 0, Map.of())));
  }

  @Test
  void limitsListenersAndFloatingAddressesOnAnyHeap() {
    cluster.describe("n2", heap(4096));
    var addresses = times(257, i -> "fd00::1:" + i);
    assertRefused(
        "257 floating addresses: at most 256",
        create(spec("s", 1, 0, 0, Map.of("Ports", ports(80, 1, "FloatingIPs", addresses)))));
    var many = ports(1, 300, "FloatingIPs", addresses.subList(0, 256));
    assertRefused(
        "76,800 listeners (published ports times their addresses): at most 65,536",
        create(spec("s", 1, 0, 0, Map.of("Ports", many))));
  }

  @Test
  void clusterPastTheLimitCanUpdateShrinkAndRollBack() {
    cluster.done(create(large("a", 150)));
    cluster.done(create(large("b", 150)));
    assertNotNull(NodeCapacity.excess(cluster.state()));
    passes(cluster.update("a", large("a", 150)));
    passes(create(spec("plain", 3, 0, 0, Map.of())));
    passes(cluster.update("a", large("a", 140)));
    assertRefused("service a", cluster.update("a", large("a", 150)));
    passes(
        new Command.UpdateService(
            AT, "a", cluster.service("a").version(), large("a", 150), "update failed"));
    passes(new Command.RemoveService(AT, "a"));
    assertNull(NodeCapacity.excess(cluster.state()));
  }

  @Test
  void concurrentRequestsShareTheCapacity() {
    StateGrowth.Admission first = growth.admit(cluster.state(), create(large("a", 150)));
    assertRefused("service b", create(large("b", 150)));
    growth.release(first);
    passes(create(large("b", 150)));
  }

  @Test
  void nodeThatIsTooSmallCannotJoin() {
    passes(create(large("a", 150)));
    assertRefused("node small has only 32 MiB", join(256));
    cluster.done(create(large("b", 150)));
    passes(join(512));
  }

  private static Command join(long mebibytes) {
    return new Command.UpsertNode(
        AT,
        "n3",
        new Nodes.NodeSpec(null, Map.of(), "worker", "active"),
        new Nodes.NodeDescription(
            "small",
            new Nodes.Platform("x86_64", "linux"),
            new Nodes.Resources(1, 1),
            new Nodes.Engine("1", heap(mebibytes))),
        "192.0.2.3",
        "192.0.2.3:2377");
  }

  @Test
  void countsEachCopyOfAConfig() {
    PayloadPart content = PayloadPart.split(new byte[96 << 10]).getFirst();
    passes(new Command.CreatePayload(AT, "c", PayloadKind.CONFIG, "c", Map.of(), null, 1, content));
    List<?> copies =
        times(
            1000,
            i -> Map.of("ConfigID", "c", "ConfigName", "c", "File", Map.of("Name", "/f" + i)));
    assertRefused(
        "each task of service s would have 93.8 MiB of secrets and configs, but node host2 can"
            + " write only 64 MiB",
        create(withContainer("Configs", copies)));
    passes(create(withContainer("Configs", copies.subList(0, 500))));
  }

  @Test
  void templatesCannotMultiplyASpec() {
    passes(create(TestCluster.spec("web", 1)));
    cluster.tasks("web", "n1", "t");
    TaskTemplates templates = new TaskTemplates(cluster.task("t"), cluster.state());
    String padded = "{{printf \"%9999s\" .Task.ID}}";
    for (ServiceSpec spec :
        List.of(
            withContainer("Hostname", padded),
            withContainer("Env", times(5000, i -> "V" + i + "=" + padded)))) {
      Exception e =
          assertThrows(IllegalArgumentException.class, () -> templates.fill(spec.taskTemplate()));
      assertTrue(String.valueOf(e.getMessage()).contains("has more than"), e.getMessage());
    }
  }

  private static ServiceSpec withContainer(String field, Object value) {
    ServiceSpec spec = TestCluster.spec("s", 1);
    Services.ContainerSpec container =
        Json.MAPPER.convertValue(
            Map.of("Command", List.of("true"), field, value), Services.ContainerSpec.class);
    return TestCluster.with(spec, spec.taskTemplate().with(container, "process"));
  }

  @Test
  void leavesInvalidSpecsToTheStateMachine() {
    Command invalid =
        create(spec("s", 1, 1, 0, Map.of("Policy", Map.of("AllowFrom", List.of("*:x")))));
    assertNull(growth.admit(cluster.state(), invalid).refusal());
    assertEquals(Outcome.Refused.class, cluster.apply(invalid).getClass());
  }

  @Test
  void runningBoundAdmitsOnlyWhatFullComputationDoes() {
    Random random = new Random(Long.getLong("meshd.seed", 1));
    CostBound bound = new CostBound();
    Set<String> outcomes = new HashSet<>();
    cluster.describe("n2", heap(8));
    for (int step = 0; step < 2000; step++) {
      ClusterState state = cluster.state();
      ServiceSpec spec = requireNonNull(NodeCapacity.valid(state, randomSpec(random)));
      List<ServiceSpec> pending =
          List.of(requireNonNull(NodeCapacity.valid(state, randomSpec(random))));
      boolean sure = bound.surelyFits(state, pending, spec);
      boolean fits = new NodeCapacity(state, pending).refusal(spec) == null;
      assertEquals(new CostBound().surelyFits(state, pending, spec), sure, "step " + step);
      outcomes.add(sure + " " + fits);
      ServiceRecord old = state.services().get(spec.name());
      if (old != null) {
        cluster.done(
            random.nextBoolean()
                ? new Command.RemoveService(AT, old.id())
                : new Command.UpdateService(AT, old.id(), old.version(), spec, null));
      } else if (fits) {
        cluster.done(create(spec));
      }
      if (step == 1000) {
        cluster.done(join(4096));
      }
    }
    assertEquals(Set.of("true true", "false true", "false false"), outcomes);
  }

  private static ServiceSpec randomSpec(Random random) {
    int number = random.nextInt(10, 30);
    List<String> rules =
        IntStream.range(1, random.nextInt(2, 60)).mapToObj(port -> "s*:" + port).toList();
    Map<String, ?> endpoint =
        random.nextBoolean()
            ? Map.of("Policy", Map.of("AllowFrom", rules))
            : Map.of("Ports", ports(number * 100, random.nextInt(1, 5), "Protocol", "tcp"));
    ServiceSpec spec =
        spec("s" + number, random.nextInt(20), random.nextInt(1, 3), random.nextInt(3), endpoint);
    return number < 14
        ? TestCluster.with(spec, new Services.ServiceMode(null, new Services.Global()))
        : spec;
  }
}
