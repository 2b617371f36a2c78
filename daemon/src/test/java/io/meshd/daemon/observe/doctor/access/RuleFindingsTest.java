package io.meshd.daemon.observe.doctor.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RuleFindingsTest {
  private final TestCluster cluster = TestCluster.of(2);

  private List<String> findings() {
    return RuleFindings.of("host1", cluster.state()).stream()
        .map(finding -> finding.node() + ": " + finding.text())
        .toList();
  }

  @Test
  void namesMistypedPrefixButNoOtherProgramsLabel() {
    Map<String, String> keys =
        Map.of("io.mesh.default-policy", "deny", "proxy.sites.meshcentral.allow-from", "lan");
    cluster.done(
        TestCluster.createNetwork("n", TestCluster.request("back", null, null, null, true, keys)));
    assertEquals(
        List.of(
            "host1: network back: label io.mesh.default-policy has no effect: meshd's labels begin with io.meshd."),
        findings());
  }

  @Test
  void namesDowngradedNode() {
    Map<String, String> deny = Map.of(NetworkRecord.DEFAULT_POLICY, "deny");
    cluster.done(
        TestCluster.createNetwork("n", TestCluster.request("back", null, null, null, true, deny)));
    assertEquals(List.of(), findings());
    cluster.describe("n2", Map.of("meshd.log-format", "10"));
    assertEquals(
        List.of(
            "host2: network back has a default policy, which this node's meshd is too old to enforce"),
        findings());
  }

  @Test
  void namesLabelThatEarlierMeshdStored() {
    Services.TaskSpec task = TestCluster.spec("db", 1).taskTemplate();
    Map<String, String> labels = Map.of("io.meshd.allow-from", "app");
    cluster.done(
        TestCluster.createService(
            "s", new Services.ServiceSpec("db", labels, task, null, null, null, null, null)));
    assertEquals(
        List.of("host1: service db: label io.meshd.allow-from has no effect until the next update"),
        findings());
  }

  /** Stores a service on the network back, without the checks of the API. */
  private void store(String name, String labels, String containerLabels, String endpoint)
      throws IOException {
    String json =
        """
        {'Name':'%s','Labels':{%s},'TaskTemplate':{'Runtime':'process','Networks':[{'Target':'back'}],
         'ContainerSpec':{'Command':['serve'],'Labels':{%s}}},'EndpointSpec':{%s}}
        """
            .formatted(name, labels, containerLabels, endpoint);
    cluster.done(
        TestCluster.createService(
            name, Json.MAPPER.readValue(json.replace('\'', '"'), Services.ServiceSpec.class)));
  }

  @Test
  void namesStoredLabelsOfEveryKindAndPlace() throws IOException {
    cluster.done(TestCluster.createNetwork("n", "back"));
    store(
        "db",
        "'io.meshd.policy-mode':'audit','io.meshd.privileged':'no'",
        "'io.meshd.allow-from':'app','io.meshd.privileged':'no'",
        "");
    assertEquals(
        List.of(
            "host1: service db: label io.meshd.policy-mode has no effect until the next update",
            "host1: service db: io.meshd.allow-from has no effect as a container label or driver option"),
        findings());
  }

  @Test
  void namesInvalidDefaultPolicyUntilItIsChanged() {
    Map<String, String> invalid = Map.of(NetworkRecord.DEFAULT_POLICY, "Deny");
    cluster.done(
        TestCluster.createNetwork(
            "n", TestCluster.request("back", null, null, null, true, invalid)));
    assertEquals(
        List.of("host1: network back: label io.meshd.default-policy=Deny has no effect"),
        findings());
    cluster.done(new Command.SetDefaultPolicy(TestCluster.AT, "back", "deny"));
    assertEquals(List.of(), findings());
    assertEquals("deny", cluster.network("back").defaultPolicy());
  }

  @Test
  void weightAppliesInAnyLetterCaseAndIsNamedWithoutItsNode() throws IOException {
    cluster.done(TestCluster.createNetwork("n", "back"));
    store("db", "", "", "'Balancing':{'Weights':{'HOST2':7}}");
    assertEquals(
        7,
        ServiceSpecs.weight(
            ServiceSpecs.balancing(cluster.service("db").spec()),
            Objects.requireNonNull(cluster.state().nodes().get("n2"))));
    assertEquals(List.of(), findings());
    cluster.done(new Command.RemoveNode(TestCluster.AT, "n2", true));
    assertEquals(
        List.of("host1: service db: the weight of HOST2 has no effect: there is no such node"),
        findings());
  }

  @Test
  void namesShortRuleThatAdmitsServiceOutsideItsStack() throws IOException {
    cluster.done(TestCluster.createNetwork("n", "back"));
    String shop = "'com.docker.stack.namespace':'shop'";
    store("shop_db", shop, "", "'Policy':{'AllowFrom':['app:80','service/app:81','blog_app']}");
    store("blog_app", shop.replace("shop", "blog"), "", "");
    store("app", "", "", "");
    assertEquals(
        List.of(
            "host1: service shop_db: allow-from app:80 admits service app, which is not in its stack"),
        findings());
    store("shop_app", shop, "", "");
    assertEquals(List.of(), findings());
  }
}
