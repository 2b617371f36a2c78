package io.meshd.daemon.network.forwarding;

import static io.meshd.daemon.state.TestCluster.AT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.view.NetworkParts;
import io.meshd.daemon.state.view.NodePart;
import io.meshd.daemon.state.view.NodeSecrets;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.RoutedSubnets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** From commands to the tables of the worker n2. All tasks but its own one run on n1. */
class PolicyCompilerTest {
  private final TestCluster cluster = TestCluster.of(2);
  private final NodePart part = new NodePart("n2");
  private final CompiledNetworks compiled = new CompiledNetworks("n2");

  @BeforeEach
  void createNetwork() {
    network("net", "10.9.0.0/24", "allow");
  }

  private static boolean isHere(TaskRecord task) {
    return !task.status().state().terminal();
  }

  private static Command.CreateNetwork createNetwork(String name, String subnet, String policy) {
    return TestCluster.createNetwork(
        name,
        TestCluster.request(
            name, subnet, null, null, true, Map.of(NetworkRecord.DEFAULT_POLICY, policy)));
  }

  private void network(String name, String subnet, String policy) {
    cluster.done(createNetwork(name, subnet, policy));
    cluster.done(TestCluster.createService("on" + name, TestCluster.spec("on" + name, 1, name)));
    cluster.tasks("on" + name, "n2", "on" + name + "1");
  }

  /** The text before a name's first underscore is its stack. */
  private static Services.ServiceSpec spec(
      String name, Map<String, ?> endpoint, String... networks) {
    ObjectNode spec = Json.MAPPER.valueToTree(TestCluster.spec(name, 1, networks));
    spec.set("EndpointSpec", Json.MAPPER.valueToTree(endpoint));
    if (name.contains("_")) {
      spec.putObject("Labels").put(SpecOutline.STACK_LABEL, name.split("_", 2)[0]);
    }
    return Json.MAPPER.convertValue(spec, Services.ServiceSpec.class);
  }

  private static Map<String, ?> policy(@Nullable List<String> rules, @Nullable String mode) {
    return Map.of("Policy", new Services.Policy(rules, mode));
  }

  private static Map<String, ?> allowFrom(String... rules) {
    return policy(List.of(rules), null);
  }

  private void service(String name, Map<String, ?> endpoint, String network) {
    cluster.done(TestCluster.createService(name, spec(name, endpoint, network)));
    cluster.tasks(name, "n1", name + "1");
    cluster.report(TaskState.RUNNING, name + "1");
  }

  private void container(String name, String network) {
    cluster.done(new Command.AttachContainer(AT, "id" + name, "n1", network, null));
    cluster.done(
        new Command.NameContainers(
            AT, "n1", List.of(new Command.ContainerName("id" + name, "c", name, List.of()))));
  }

  /** The table of a running daemon, which must be that of a daemon that starts from its disk. */
  private ForwardingSpec.Network table(String network) {
    ClusterState whole = cluster.state().withKeys(List.of(), List.of());
    ClusterState state = part.of(NodeSecrets.of(whole, "n2"));
    ForwardingSpec running =
        compiled.compile(state, PolicyCompilerTest::isHere, PreservedPorts.of(state));
    ClusterState stored = StateCodec.decode(StateCodec.encode(NodeSecrets.without(whole)));
    assertEquals(
        ForwardingCompiler.compile(stored, "n2", PolicyCompilerTest::isHere).networks(),
        running.networks());
    return running.networks().stream().filter(n -> n.id().equals(network)).findAny().orElseThrow();
  }

  private List<String> sources() {
    return table("net").policy().rules().stream().map(NetworkPolicy.Rule::source).sorted().toList();
  }

  private NetworkPolicy.Group group(String network, String name) {
    return table(network).policy().groups().stream()
        .filter(group -> group.name().equals(name))
        .findAny()
        .orElseThrow();
  }

  private String address(String task) {
    return cluster.task(task).attachments().getFirst().address();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          app                | shop_app
          APP : 80           | shop_app
          service/app        | app
          blog_app           | blog_app
          proxy              | proxy
          db                 | shop_db
          a*                 | shop_app
          blog_*             | blog_app blog_apple
          b*g_*p             | blog_app
          blog_app*pp        | ''
          service/*_app      | blog_app shop_app
          container/app      | container/app
          container/*        | container/app container/my.backup
          container/my.backup| container/my.backup
          endpoint/vm        | endpoint/vm
          vm                 | ''
          *:80               | *
          """)
  void ruleNamesItsClients(String rule, String expected) {
    for (String name : List.of("shop_app", "blog_app", "blog_apple", "app", "proxy")) {
      service(name, Map.of(), "net");
    }
    container("app", "net");
    container("my.backup", "net");
    cluster.done(
        new Command.AttachEndpoint(AT, "e", "n1", "net", null, "vm", "/run/netns/vm", null));
    service("shop_db", allowFrom(rule), "net");
    assertEquals(expected, String.join(" ", sources()));
    assertEquals(
        expected.isEmpty() ? Map.of("shop_db", List.of(rule)) : Map.of(),
        PolicyCompiler.unmatched(cluster.state()));
  }

  @ParameterizedTest
  @CsvSource({
    "*, 0 0-65535",
    "*:5432, 6 5432-5432",
    "*:8000 - 8100/TCP, 6 8000-8100",
    "*:53/udp, 17 53-53",
    "*:udp, 17 0-65535",
    "*:ICMP, 1 0-65535"
  })
  void ruleNamesProtocolAndPorts(String text, String expected) {
    service("db", allowFrom(text), "net");
    NetworkPolicy.Rule rule = table("net").policy().rules().getFirst();
    assertEquals(expected, rule.protocol() + " " + rule.firstPort() + "-" + rule.lastPort());
    assertEquals(text, rule.name());
  }

  @ParameterizedTest
  @CsvSource({
    "443, each item begins with a name",
    "53/udp, each item begins with a name",
    "none, each item begins with a name",
    "'', the client must be",
    "app db, the client must be",
    "10.0.0.0/8, not an address",
    "10.0.0.1:80, not an address",
    "task/app, the client must be",
    "app:, must be followed by a port",
    "app:http, must be followed by a port",
    "app:80/sctp, must be followed by a port",
    "app:0, between 1 and 65535",
    "app:65536, between 1 and 65535",
    "app:90-80, the lower one"
  })
  void refusesBadRule(String rule, String reason) {
    assertRefused(spec("db", allowFrom(rule), "net"), reason);
  }

  private void assertRefused(Services.ServiceSpec spec, String reason) {
    String refusal = cluster.refusal(TestCluster.createService("s", spec));
    assertTrue(refusal.contains(reason), refusal);
  }

  @Test
  void refusesSettingsThatAreWrongOrWithoutEffect() {
    assertRefused(spec("db", policy(List.of(), "warn"), "net"), "use enforce or audit");
    assertRefused(spec("db", allowFrom("app")), "attached to none");
    assertRefused(spec("vpn", Map.of("Routes", List.of("10.8.0.1")), "net"), "use CIDR notation");
    assertRefused(
        spec("vpn", Map.of("Routes", List.of("10.9.0.128/25")), "net"), "part of network net");
  }

  @Test
  void groupHasTasksVirtualIpAndNamespacesOfTheService() {
    service("db", allowFrom(), "net");
    cluster.done(
        new Command.AttachEndpoint(AT, "e", "n1", "net", "db", null, "/run/netns/x", null));
    assertEquals(
        List.of(
            address("db1"),
            Objects.requireNonNull(cluster.state().endpoints().get("e")).attachment().address(),
            cluster.service("db").virtualIps().getFirst().addr().replace("/24", "")),
        group("net", "db").members().stream().map(Object::toString).toList());
    assertEquals(List.of(), sources(), "replicas have no implicit rule");
  }

  @ParameterizedTest
  @CsvSource({
    "deny, false, , ENFORCE default-policy",
    "audit, false, , AUDIT default-policy",
    "deny, false, audit, AUDIT default-policy",
    "audit, true, , ENFORCE allow-from",
    "allow, true, audit, AUDIT allow-from",
    "allow, false, audit, AUDIT policy-mode"
  })
  void settingsOfServiceComeBeforeDefaultOfNetwork(
      String byDefault, boolean rules, @Nullable String mode, String expected) {
    network("other", "10.7.0.0/24", byDefault);
    service(
        "db",
        rules || mode != null ? policy(rules ? List.of("app") : null, mode) : Map.of(),
        "other");
    NetworkPolicy.Group db = group("other", "db");
    assertEquals(expected, db.mode() + " " + db.protectedBy());
    assertEquals(
        byDefault.equals("allow"),
        table("other").policy().unlisted().mode() == NetworkPolicy.Mode.OPEN);
    assertEquals(NetworkPolicy.NONE, table("net").policy());
  }

  @Test
  void tasksOfRemovedServicesKeepTheirRulesAndTheirName() {
    service("app", Map.of(), "net");
    service("shop_app", Map.of(), "net");
    service("shop_db", allowFrom("app"), "net");
    cluster.done(new Command.RemoveService(AT, "shop_db"));
    cluster.done(new Command.RemoveService(AT, "shop_app"));
    assertEquals(List.of("shop_app"), sources());
    assertEquals("[" + address("shop_db1") + "]", group("net", "shop_db").members().toString());

    cluster.done(TestCluster.createService("z", spec("shop_db", allowFrom("onnet"), "net")));
    assertEquals(
        List.of("shop_app shop_db", "onnet shop_db.z"),
        table("net").policy().rules().stream().map(r -> r.source() + " " + r.target()).toList());
  }

  @Test
  void changeOfRulesReplacesNoTaskAndConcernsOneNetwork() {
    network("other", "10.7.0.0/24", "deny");
    service("db", Map.of(), "net");
    assertFalse(table("net").policy().restricts());
    NetworkParts parts = new NetworkParts();
    ClusterState net = parts.of(cluster.state(), "net");
    ClusterState other = parts.of(cluster.state(), "other");
    cluster.done(cluster.update("db", spec("db", allowFrom("onnet"), "net")));
    assertEquals(List.of("onnet"), sources());
    assertFalse(parts.of(cluster.state(), "net").hasSameRecords(net));
    assertTrue(parts.of(cluster.state(), "other").hasSameRecords(other));
    assertTrue(cluster.service("db").isUpToDate(cluster.task("db1")));
    assertNull(cluster.task("db1").lastAccess());
  }

  @Test
  void defaultRouteExcludesTheNetworksOwnAddresses() {
    service("vpn", Map.of("Routes", List.of("0.0.0.0/0", "fd00:8::/64")), "net");
    RoutedSubnets routed = table("net").routed();
    assertEquals(
        List.of(RoutedSubnets.Subnet.parse("0.0.0.0/0"), RoutedSubnets.Subnet.parse("fd00:8::/64")),
        routed.routes().stream().map(RoutedSubnets.Route::subnet).toList());
    assertEquals(address("vpn1"), routed.routes().getFirst().endpoint().toString());
    assertTrue(routed.reserved().contains(RoutedSubnets.Subnet.parse("10.9.0.0/24")));
    assertEquals(NetworkPolicy.NONE, table("net").policy());
  }
}
