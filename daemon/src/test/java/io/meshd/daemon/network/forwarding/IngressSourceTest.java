package io.meshd.daemon.network.forwarding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.TaskState;
import io.meshd.daemon.observe.doctor.access.SourceFindings;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.view.NodePart;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The address from which a node's published ports connect to a task. */
class IngressSourceTest {
  private static final Map<String, String> EIGHTH_RELEASE = Map.of("meshd.log-format", "16");
  private static final String ON_OVERLAY = "the overlay's";

  @Test
  void newPortConnectsFromIngressAddressUnlessItAsksForOverlay() {
    TestCluster cluster =
        running(
            clusterOf(2),
            port(8080, null),
            port(8081, "overlay"),
            port(8082, "proxy-v2"),
            port(8083, "preserve"));

    String own = ingressAddress(cluster, "n1");
    assertEquals(List.of(own, ON_OVERLAY, own, own), sources(cluster, "n1"));
    assertNull(cluster.task("t").overlayPorts());
    Set<String> aliases = aliases(cluster, "n2");
    assertEquals(Set.of(own, ingressAddress(cluster, "n2"), "248.0.0.1", "248.0.0.2"), aliases);
    assertEquals(List.of(), findings(cluster));
  }

  @Test
  void storedPortChangesAtNextUpdateOnceTheTasksNodeIsReady() {
    TestCluster cluster = running(ofEighthRelease(), port(8080, null));
    cluster.describe("n1", CommandFormat.labels());
    cluster.describe("n2", CommandFormat.labels());
    assertEquals(List.of(ON_OVERLAY), sources(cluster, "n1"));
    assertLinesMatch(
        List.of("clients of port 8080/tcp of service web pass for members of network net.*"),
        findings(cluster));

    long version = cluster.service("web").specVersion();
    cluster.done(cluster.update("web", spec(port(8080, null), port(8081, null))));
    String own = ingressAddress(cluster, "n1");
    assertEquals(
        List.of(ON_OVERLAY, own), sources(cluster, "n1"), "a new port never uses the overlay");
    assertEquals(version, cluster.service("web").specVersion());

    cluster.report(TaskState.RUNNING, "t");
    assertEquals(
        List.of(ON_OVERLAY, own), sources(cluster, "n1"), "an ordinary report confirms nothing");
    confirmRoutes(cluster);
    assertEquals(List.of(own, own), sources(cluster, "n1"));
    assertEquals(List.of(), findings(cluster));
  }

  @Test
  void leadersRollbackChangesNoStoredPort() {
    TestCluster cluster = running(ofEighthRelease(), port(8080, null));
    cluster.describe("n1", CommandFormat.labels());
    ServiceRecord web = cluster.service("web");

    cluster.done(
        new Command.UpdateService(
            TestCluster.AT, web.id(), web.version(), web.spec(), "a task failed"));

    assertNull(cluster.service("web").ingressSource());
  }

  @Test
  void taskOfEighthReleaseKeepsOverlayUntilItsUpgradedNodeIsReady() {
    TestCluster cluster = clusterOf(2);
    cluster.describe("n2", EIGHTH_RELEASE);
    running(cluster, port(8080, null));
    assertEquals(List.of(ON_OVERLAY), sources(cluster, "n1"));

    cluster.describe("n2", CommandFormat.labels());
    assertEquals(List.of(ON_OVERLAY), sources(cluster, "n1"));
    confirmRoutes(cluster);
    assertEquals(List.of(ingressAddress(cluster, "n1")), sources(cluster, "n1"));
  }

  @Test
  void nodeWithoutIngressAddressUsesItsStandIn() {
    TestCluster cluster = running(clusterOf(2), port(8080, null));
    ClusterState state = cluster.state();
    String key = NodeAddress.key(cluster.network("ingress").id(), "n1");
    ClusterState without =
        new ClusterState(
            state.version(),
            state.cluster(),
            state.nodes(),
            state.networks(),
            state.services(),
            state.tasks(),
            state.endpoints(),
            state.nodeAddresses().minus(key),
            state.allocation(),
            state.payloads());

    assertEquals(
        "248.0.0.1",
        IngressCompiler.compile(without, "n1", List.of())
            .getFirst()
            .backends()
            .getFirst()
            .source());
    assertTrue(
        aliases(without, "n1").contains(ingressAddress(cluster, "n2")),
        "its own tasks reply to the others");
  }

  @Test
  void switchLearnsIngressAddressOfNewNode() {
    TestCluster cluster = running(clusterOf(2), port(8080, null));
    CompiledNetworks networks = new CompiledNetworks("n2");
    NodePart part = new NodePart("n2");
    var _ = aliases(networks, part.of(cluster.state()));

    cluster.node(3);

    assertTrue(aliases(networks, part.of(cluster.state())).contains(ingressAddress(cluster, "n3")));
  }

  private static TestCluster clusterOf(int nodes) {
    TestCluster cluster = new TestCluster();
    String key = Base64.getEncoder().encodeToString(new byte[32]);
    cluster.done(
        new Command.InitCluster(
            TestCluster.AT,
            "cluster",
            "ingressid",
            List.of(),
            0,
            0,
            "WT",
            "MT",
            "GK",
            key,
            new Authority("ROOT", "KEY", null)));
    IntStream.rangeClosed(1, nodes).forEach(cluster::node);
    return cluster;
  }

  private static TestCluster ofEighthRelease() {
    TestCluster cluster = clusterOf(0);
    cluster.node(1, EIGHTH_RELEASE);
    cluster.node(2, EIGHTH_RELEASE);
    return cluster;
  }

  /** Adds the service web on the network net, with the task t on n2. */
  private static TestCluster running(TestCluster cluster, PortConfig... ports) {
    cluster.done(TestCluster.createNetwork("net", "net"));
    cluster.done(TestCluster.createService("web", spec(ports)));
    cluster.tasks("web", "n2", "t");
    cluster.report(TaskState.RUNNING, "t");
    return cluster;
  }

  private static ServiceSpec spec(PortConfig... ports) {
    return TestCluster.with(TestCluster.spec("web", 1, "net"), null, ports);
  }

  private static PortConfig port(int published, @Nullable String clientAddress) {
    return new PortConfig(null, "tcp", 80, published, "ingress", null, clientAddress);
  }

  private static void confirmRoutes(TestCluster cluster) {
    cluster.done(
        new Command.ReportTasks(
            TestCluster.AT, List.of(new Command.Report("t", cluster.task("t").status(), true))));
  }

  private static String ingressAddress(TestCluster cluster, String node) {
    String key = NodeAddress.key(cluster.network("ingress").id(), node);
    return Objects.requireNonNull(cluster.state().nodeAddresses().get(key)).attachment().address();
  }

  private static List<String> sources(TestCluster cluster, String node) {
    return IngressCompiler.compile(new NodePart(node).of(cluster.state()), node, List.of()).stream()
        .map(port -> Objects.requireNonNullElse(port.backends().getFirst().source(), ON_OVERLAY))
        .toList();
  }

  private static Set<String> aliases(TestCluster cluster, String node) {
    return aliases(cluster.state(), node);
  }

  private static Set<String> aliases(ClusterState state, String node) {
    return aliases(new CompiledNetworks(node), new NodePart(node).of(state));
  }

  private static Set<String> aliases(CompiledNetworks networks, ClusterState part) {
    return networks
        .compile(part, TaskRecord::reachable, PreservedPorts.of(part))
        .networks()
        .stream()
        .filter(network -> network.name().equals("net"))
        .flatMap(network -> network.preserved().aliases().keySet().stream())
        .map(String::valueOf)
        .collect(Collectors.toSet());
  }

  private static List<String> findings(TestCluster cluster) {
    return SourceFindings.of("host1", cluster.state()).stream().map(Finding::text).toList();
  }
}
