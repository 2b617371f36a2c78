package io.meshd.daemon.observe.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Access;
import io.meshd.api.Access.Admission;
import io.meshd.api.Access.Way;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Services;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.BridgeLabels;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccessReportTest {
  private final TestCluster cluster = TestCluster.of(2);

  @BeforeEach
  void createNetworks() {
    network("open", Map.of());
    network("closed", Map.of(NetworkRecord.DEFAULT_POLICY, "deny"));
    network("audited", Map.of(NetworkRecord.DEFAULT_POLICY, "audit"));
    network("secret", Map.of(NetworkRecord.ENCRYPTED_OPTION, ""));
    cluster.done(TestCluster.createService("app", TestCluster.spec("app", 1, "open")));
  }

  private void network(String name, Map<String, String> options) {
    cluster.done(
        TestCluster.createNetwork(
            name, TestCluster.request(name, null, null, null, true, options)));
  }

  private static Services.ServiceSpec spec(
      String networks, @Nullable String rule, PortConfig... ports) {
    ObjectNode spec = Json.MAPPER.valueToTree(TestCluster.spec("db", 1, networks.split(" ", -1)));
    ObjectNode endpoint = spec.putObject("EndpointSpec");
    endpoint.set("Ports", Json.MAPPER.valueToTree(ports));
    if (rule != null) {
      endpoint.set("Policy", Json.MAPPER.valueToTree(new Services.Policy(List.of(rule), null)));
    }
    return Json.MAPPER.convertValue(spec, Services.ServiceSpec.class);
  }

  private void start(Services.ServiceSpec spec) {
    cluster.done(TestCluster.createService("db", spec));
    cluster.tasks("db", "n1", "db1");
    cluster.report(TaskState.RUNNING, "db1");
  }

  private Access.Report report() {
    return AccessReport.of(cluster.state(), List.of(cluster.service("db")));
  }

  private String flags() {
    return report().ways().stream()
        .flatMap(way -> way.flags().stream())
        .map(Access.Flag::undoes)
        .collect(Collectors.joining(" "));
  }

  private static PortConfig port(int published, String mode, @Nullable String allow) {
    boolean floating = mode.equals("floating");
    return new PortConfig(null, "tcp", 80, published, floating ? "ingress" : mode)
        .with(null, allow == null ? null : List.of(allow), floating ? List.of("192.0.2.50") : null);
  }

  @Test
  void ruleAdmitsItsClientOnlyOnTheNetworksThatItIsOn() {
    start(spec("open closed", "app:53/udp"));

    assertEquals(
        List.of(List.of(), List.of(new Admission("app", "udp", 53, 53))),
        report().ways().stream().map(Way::admitted).toList());
  }

  @Test
  void auditModeAdmitsEverybody() {
    start(spec("audited", null));

    assertEquals(List.of(Admission.ALL), report().ways().getFirst().admitted());
    assertTrue(report().ways().getFirst().audit());
  }

  @ParameterizedTest
  @CsvSource({
    "open,   app,      ingress,  ,               policy",
    "open,   app,      host,     ,               policy",
    "open,   app,      ingress,  NODE,           policy",
    "open,   app,      host,     172.16.0.0/12,  policy",
    "open,   app,      floating, 192.0.2.0/24,   policy",
    "open,   *:80/udp, ingress,  ,               policy",
    "closed, ,         ingress,  NODE,           policy",
    "open,   app,      ingress,  203.0.113.0/24, ''",
    "open,   *:80,     ingress,  NODE,           ''",
    "open,   ,         ingress,  NODE,           ''",
    "closed, ,         ingress,  ,               ''"
  })
  void portThatDeniedTasksCanUseIsFlagged(
      String network, @Nullable String rule, String mode, @Nullable String allow, String expected) {
    String node = cluster.state().nodes().values().iterator().next().address();
    start(spec(network, rule, port(8080, mode, "NODE".equals(allow) ? node : allow)));

    assertEquals(expected, flags());
  }

  private String flagsOf(NodeAccess node) {
    return node.flags(cluster.state()).getOrDefault("db", List.of()).stream()
        .map(Access.Flag::undoes)
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "app,  203.0.113.0/24,  policy",
    "app,  2001:db8::/64,   policy",
    "app,  198.51.100.0/24, ''",
    "*:80, 203.0.113.0/24,  ''",
    "app,  128.0.0.0/1,     ''", // the report has it
    "app,  ,                ''"
  })
  void nodeFlagsListWithItsOtherAddress(String rule, @Nullable String allow, String expected) {
    start(spec("open", rule, port(8080, "ingress", allow)));

    List<String> addresses = List.of("203.0.113.5", "2001:db8::5");
    assertEquals(expected, flagsOf(new NodeAccess("n1", addresses, Map.of())));
  }

  @ParameterizedTest
  @CsvSource({
    "app, false, 192.0.2.7, policy",
    ",    false, 192.0.2.7, ''",
    ",    true,  192.0.2.7, allow-list",
    ",    true,  ,          ''"
  })
  void nodeFlagsNetworkOfContainer(
      @Nullable String rule, boolean uplink, @Nullable String allow, String expected) {
    start(spec("open", rule, port(8080, "host", allow)));

    Map<String, Set<NodeAccess.Network>> networks =
        Map.of(cluster.service("db").id(), Set.of(new NodeAccess.Network("lan", uplink)));
    assertEquals(expected, flagsOf(new NodeAccess("n1", List.of(), networks)));
  }

  @ParameterizedTest
  @CsvSource({"snat,", "preserve, stand-in", "preserve-strict, refused"})
  void saysWhatIpv6ClientsGetOnAnIpv4Network(String clientAddress, @Nullable String expected) {
    start(spec("open", null, port(8080, "ingress", null).with(clientAddress, null, null)));

    assertEquals(expected, report().ways().getLast().ipv6Clients());
  }

  @Test
  void uniqueLocalAddressesInAListAreFlaggedWhereContainersHaveThem() {
    start(spec("open", "app", port(8080, "ingress", "fd00::/8")));
    assertEquals("", flags());

    Map<String, String> labels = new HashMap<>(CommandFormat.labels());
    labels.put(BridgeLabels.IPV6_EGRESS, BridgeLabels.ROUTED);
    cluster.describe("n1", labels);
    assertEquals("policy", flags());
  }

  @ParameterizedTest
  @CsvSource({
    "192.168.0.0/16, 192.168.240.0/20, policy",
    "172.20.0.0/22,  172.20.1.0/24,    policy",
    "2001:db8::/32,  2001:db8:1::/64,  policy",
    "192.168.1.0/24, 192.168.240.0/20, ''"
  })
  void listWithAnUnusualEgressSubnetOfANodeIsFlagged(String allow, String egress, String expected) {
    start(spec("open", "app", port(8080, "ingress", allow)));
    Map<String, String> labels = new HashMap<>(CommandFormat.labels());
    labels.put(BridgeLabels.EGRESS_SUBNETS, "junk,1/99,::/x,");
    cluster.describe("n1", labels);
    assertEquals("", flags());

    labels.putAll(BridgeLabels.ofEgress(List.of("172.17.0.0/16", egress)));
    cluster.describe("n2", labels);
    assertEquals(expected, flags());
  }

  @Test
  void secondPortToTheSameTargetUndoesTheAllowList() {
    start(spec("open", null, port(8080, "ingress", "203.0.113.0/24"), port(8081, "host", null)));

    assertEquals("allow-list", flags());
    assertEquals(1, report().ways().getLast().flags().size());
  }

  @Test
  void outdatedTaskKeepsItsNetworkAndItsPortUnencrypted() {
    start(spec("open", null, port(8080, "ingress", null)));
    cluster.done(cluster.update("db", spec("secret", null, port(8080, "ingress", null))));

    assertEquals(
        List.of("network open false", "network secret true", "port *:8080->80/tcp false"),
        report().ways().stream().map(way -> way.describe() + " " + way.encrypted()).toList());
    assertEquals("encryption", flags());
  }

  @Test
  void encryptedIngressLeavesOutEndpointOfPlaintextNetworkAndSaysSo() {
    cluster.done(new Command.RemoveIngress(TestCluster.AT, "ingress"));
    Map<String, Object> request =
        Map.of("Name", "in", "Ingress", true, "Options", Map.of("encrypted", ""));
    cluster.done(
        TestCluster.createNetwork(
            "in", Json.MAPPER.convertValue(request, Networks.CreateRequest.class)));
    start(spec("open", null, port(8080, "ingress", null)));
    cluster.done(
        new Command.AttachEndpoint(TestCluster.AT, "e", "n2", "open", "db", "vm", "/ns", null));

    Access.Way port = report().ways().getLast();
    assertEquals(List.of("in"), port.networks());
    assertEquals(true, port.encrypted());
    assertEquals(
        "its ingress ports do not use endpoint vm, because the ingress network is encrypted and the"
            + " endpoint's network is not",
        port.flags().getFirst().text());
  }

  @Test
  void hostModePortOfTaskOnInternalNetworkAdmitsNobody() {
    cluster.createInternalNetwork("inner");
    start(spec("inner", null, port(8080, "ingress", null), port(8081, "host", null)));
    assertEquals(List.of(), report().ways().getLast().admitted());
    assertNotNull(report().ways().getLast().closed());
    assertEquals("", flags());

    cluster.connectContainer("db1", "extra", "open");
    assertNull(report().ways().getLast().closed());
  }

  @ParameterizedTest
  @CsvSource({"secret, 1, policy", "closed, 0, ''"})
  void networkConnectedByHandIsWayInWithoutTheServicesPolicy(
      String network, int admitted, String flags) {
    start(spec("open", "app"));
    cluster.connectContainer("db1", "extra", network);

    assertEquals(List.of(network), report().ways().getLast().networks());
    assertEquals(admitted, report().ways().getLast().admitted().size());
    assertEquals(flags, flags());
  }

  private List<String> texts(String service) {
    return AccessReport.of(cluster.state(), List.of(cluster.service(service))).ways().stream()
        .flatMap(way -> way.flags().stream())
        .map(Access.Flag::text)
        .toList();
  }

  private void attach(String name, String node, @Nullable String service) {
    cluster.done(
        new Command.AttachEndpoint(
            TestCluster.AT, name, node, "open", service, name, "/" + name, null));
  }

  @Test
  void workersEndpointIsFlaggedOncePolicyNamesItsService() {
    attach("vm", "n2", "app");
    attach("trusted", "n1", "app");
    attach("plain", "n2", null);
    assertEquals(List.of(), texts("app"));

    start(spec("open closed", "app"));

    var expected = List.of("endpoint vm on worker host2 counts as service app on network open");
    assertEquals(expected, texts("app"));
    assertEquals(expected, texts("db"));
  }

  @ParameterizedTest
  @CsvSource({
    "n2, open, app, policy",
    "n2, open, , ''",
    "n1, open, app, ''",
    "n2, secret, app, ''"
  })
  void workersContainerWithNameOfProtectedServiceIsFlagged(
      String node, String network, @Nullable String rule, String expected) {
    start(spec("open", rule));
    cluster.done(new Command.AttachContainer(TestCluster.AT, "e", node, network, null));
    var name = new Command.ContainerName("e", "c", "box", List.of("DB"));
    cluster.done(new Command.NameContainers(TestCluster.AT, node, List.of(name)));

    assertEquals(expected, flags());
  }

  @Test
  void namesNodesThatMayHaveOlderRules() {
    start(spec("open", "app"));
    assertEquals(List.of(), report().staleNodes());

    cluster.status(2, NodeRecord.NodeState.DOWN);

    assertEquals(1, report().staleNodes().size());
  }
}
