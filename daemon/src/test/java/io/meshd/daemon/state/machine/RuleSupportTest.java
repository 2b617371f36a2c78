package io.meshd.daemon.state.machine;

import static io.meshd.daemon.state.TestCluster.AT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.FixedText;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.SpecGate;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Rules in a cluster with nodes that are too old to enforce them. */
class RuleSupportTest {
  private static final Map<String, String> OLDER = Map.of("meshd.log-format", "10");
  private static final Services.EndpointSpec ALLOW_LIST = port(List.of("10.0.0.0/8"), null);
  private static final Command.CreateNetwork DENYING =
      TestCluster.createNetwork(
          "denying",
          TestCluster.request(
              "denying", null, null, null, true, Map.of(NetworkRecord.DEFAULT_POLICY, "deny")));

  private final TestCluster cluster = TestCluster.of(3);

  @BeforeEach
  void createNetwork() {
    cluster.done(TestCluster.createNetwork("net", "net"));
  }

  private static Services.EndpointSpec port(
      @Nullable List<String> allow, @Nullable List<String> floating) {
    return new Services.EndpointSpec(
        null,
        List.of(new Services.PortConfig(null, null, 80, 80, null, null, null, allow, floating)));
  }

  private static Services.ServiceSpec spec(int replicas, Services.@Nullable EndpointSpec endpoint) {
    return TestCluster.spec("web", replicas, "net").withEndpointSpec(endpoint);
  }

  private Command update(Services.ServiceSpec spec, @Nullable String rollback) {
    return new Command.UpdateService(AT, "web", cluster.service("web").version(), spec, rollback);
  }

  private static Command olderNodeJoins() {
    return new Command.UpsertNode(
        AT,
        "n9",
        new Nodes.NodeSpec(null, Map.of(), "worker", "active"),
        new Nodes.NodeDescription(
            "host9",
            new Nodes.Platform("x86_64", "linux"),
            new Nodes.Resources(1, 1),
            new Nodes.Engine("1", OLDER)),
        "192.0.2.9",
        "192.0.2.9:2377");
  }

  private NodeRecord node(String id) {
    return Objects.requireNonNull(cluster.state().nodes().get(id));
  }

  private boolean hasAddress(String nodeId) {
    return cluster.state().nodeAddresses().values().stream()
        .anyMatch(one -> one.nodeId().equals(nodeId));
  }

  @Test
  void everyRuleIsRefusedUntilAllNodesEnforceIt() {
    cluster.describe("n2", OLDER);
    cluster.describe("n3", OLDER);
    cluster.status(3, NodeRecord.NodeState.DOWN);
    Map.of(
            "an allow-list",
            ALLOW_LIST,
            "a floating address",
            port(null, List.of("192.0.2.50")),
            "a policy",
            new Services.EndpointSpec(
                null, null, null, null, new Services.Policy(List.of(), null), null, null),
            "a route",
            new Services.EndpointSpec(null, null, null, null, null, List.of("172.30.0.0/16"), null))
        .forEach(
            (rule, endpoint) ->
                assertEquals(
                    rule
                        + " must be enforced by every node, but meshd is too old on host2, host3"
                        + " (down): upgrade it there, or remove the node",
                    cluster.refusal(TestCluster.createService("s", spec(1, endpoint)))));
    assertTrue(cluster.refusal(DENYING).startsWith("a default policy must be enforced"));

    cluster.done(TestCluster.createService("s", spec(1, null)));
    cluster.describe("n2", CommandFormat.labels());
    assertTrue(cluster.refusal(update(spec(1, ALLOW_LIST), null)).contains("on host3 (down):"));
    cluster.done(new Command.RemoveNode(AT, "n3", false));
    cluster.done(update(spec(1, ALLOW_LIST), null));
  }

  @Test
  void strictPortNeedsNewerNodesThanOtherRules() {
    Map<String, String> released = Map.of("meshd.log-format", "11");
    var port = new Services.PortConfig(null, null, 80, 80, null, null, "preserve-strict");
    Services.ServiceSpec strict = spec(1, new Services.EndpointSpec(null, List.of(port)));
    cluster.done(DENYING);
    cluster.done(TestCluster.createService("s", spec(1, ALLOW_LIST)));
    cluster.describe("n2", released);
    assertTrue(hasAddress("n2"));
    assertTrue(cluster.refusal(update(strict, null)).contains("too old on host2"));

    cluster.describe("n2", CommandFormat.labels());
    cluster.done(update(strict, null));
    cluster.describe("n2", released);
    assertFalse(hasAddress("n2"));
    cluster.describe("n2", CommandFormat.labels());
    assertTrue(hasAddress("n2"));
  }

  @Test
  void exclusiveFloatingAddressNeedsEveryNodeToCloseIt() {
    List<Services.PortConfig> ports = port(null, List.of("192.0.2.50")).ports();
    Services.ServiceSpec exclusive =
        spec(1, new Services.EndpointSpec(null, ports, null, null, null, null, null, null, true));
    assertEquals(13, SpecGate.formatOf(exclusive));
    cluster.describe("n2", Map.of("meshd.log-format", "12"));
    cluster.done(TestCluster.createService("s", spec(1, new Services.EndpointSpec(null, ports))));
    assertTrue(cluster.refusal(update(exclusive, null)).contains("too old on host2"));

    cluster.describe("n2", CommandFormat.labels());
    cluster.done(update(exclusive, null));
    assertTrue(FloatingIps.isExclusive(SpecOutline.of(cluster.service("web").spec())));
    cluster.describe("n2", Map.of("meshd.log-format", "12"));
    assertEquals("drain", node("n2").spec().availability());
  }

  @Test
  void olderNodeCannotJoinWhileRulesExist() {
    cluster.done(DENYING);
    cluster.done(TestCluster.createService("s", spec(1, ALLOW_LIST)));
    assertTrue(
        cluster.refusal(olderNodeJoins()).startsWith("network denying has a default policy"));
    cluster.done(new Command.RemoveNetwork(AT, "denying"));
    assertEquals(
        "service web has an allow-list, which meshd on host9 is too old to enforce: upgrade it"
            + " before the node joins",
        cluster.refusal(olderNodeJoins()));
    cluster.done(update(spec(1, null), null));
    cluster.done(olderNodeJoins());
    assertTrue(
        cluster
            .refusal(update(spec(1, ALLOW_LIST), FixedText.ROLLBACK_BY_USER.text()))
            .contains("host9"));
    cluster.done(update(spec(1, ALLOW_LIST), "update rolled back due to failure"));
  }

  @Test
  void downgradedWorkerIsIsolatedUntilItIsUpgraded() {
    cluster.done(TestCluster.createService("s", spec(1, ALLOW_LIST)));
    cluster.describe("n2", OLDER);
    cluster.done(update(spec(5, ALLOW_LIST), null));
    assertEquals("drain", node("n2").spec().availability());
    assertFalse(hasAddress("n2"));
    assertTrue(hasAddress("n3"));
    Nodes.NodeSpec active = new Nodes.NodeSpec(null, Map.of(), "worker", "active");
    assertTrue(
        cluster
            .refusal(new Command.UpdateNodeSpec(AT, "n2", node("n2").version(), active))
            .endsWith("upgrade it before the node runs tasks"));

    cluster.describe("n2", CommandFormat.labels());
    assertTrue(hasAddress("n2"));
    cluster.done(new Command.UpdateNodeSpec(AT, "n2", node("n2").version(), active));
  }

  /** An earlier meshd accepted any label of a network, and any node afterwards. */
  @Test
  void entriesOfEarlierManagersKeepTheirEffect() {
    StateMachine machine = TestCluster.withOlderManager().machine();
    for (Command command : List.of(DENYING, olderNodeJoins())) {
      assertInstanceOf(
          Outcome.Done.class,
          StateCodec.decodeOutcome(machine.apply(StateCodec.encode(command, 10))));
    }
  }
}
