package io.meshd.daemon.cluster.orchestrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Services;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.SpecOutline;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.view.PlaintextPorts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The network over which ingress ports reach the tasks, and when that replaces them. */
class PublishNetworkTest {
  private static final Map<String, String> ENCRYPTED = Map.of("encrypted", "");

  private final Simulation sim = new Simulation(2);
  private final TestCluster cluster = sim.cluster;

  @BeforeEach
  void createNetworks() {
    cluster.done(TestCluster.createNetwork("plain", "shop_plain"));
    cluster.done(
        TestCluster.createNetwork(
            "safe", TestCluster.request("shop_safe", null, null, null, true, ENCRYPTED)));
  }

  private void encryptIngress() {
    cluster.done(new Command.RemoveIngress(sim.at(), "ingress"));
    Map<String, Object> request = Map.of("Name", "ingress", "Ingress", true, "Options", ENCRYPTED);
    cluster.done(
        TestCluster.createNetwork(
            "ingress", Json.MAPPER.convertValue(request, Networks.CreateRequest.class)));
  }

  private static ServiceSpec web(boolean published, @Nullable String network) {
    ServiceSpec base = TestCluster.spec("web", 2, "plain", "safe");
    List<Services.PortConfig> ports = published ? List.of(TestCluster.port(80, 80)) : List.of();
    return new ServiceSpec(
        "web",
        Map.of(SpecOutline.STACK_LABEL, "shop"),
        base.taskTemplate(),
        base.mode(),
        null,
        null,
        null,
        new Services.EndpointSpec(null, ports, null, null, null, null, null, network, null));
  }

  private void deploy(ServiceSpec spec) {
    cluster.done(
        cluster.state().services().isEmpty()
            ? TestCluster.createService("s", spec)
            : cluster.update("web", spec));
    sim.run(Duration.ofSeconds(60));
  }

  private List<String> networks() {
    return sim.running().stream()
        .map(
            task ->
                task.attachments().stream()
                    .map(at -> at.networkId())
                    .collect(Collectors.joining(" ")))
        .distinct()
        .sorted()
        .toList();
  }

  private @Nullable PlaintextPorts warning() {
    return PlaintextPorts.of(cluster.state(), cluster.service("web"));
  }

  private String fix() {
    return Objects.requireNonNull(warning()).fix();
  }

  @Test
  void settingReplacesTasksOnlyIfItChangesTheirNetwork() {
    deploy(web(false, null));
    List<TaskRecord> first = sim.running();
    deploy(web(true, null));
    assertTrue(fix().contains("--publish-network shop_safe web"), fix());
    deploy(web(true, "shop_plain"));
    assertNull(warning());
    assertEquals(first, sim.running());

    deploy(web(true, "safe"));
    assertEquals(List.of("safe plain"), networks());
    assertEquals(
        2,
        cluster.state().nodeAddresses().values().stream()
            .filter(address -> address.attachment().networkId().equals("safe"))
            .count());
    assertNull(warning());
    deploy(web(true, null));
    assertEquals(List.of("plain safe"), networks());
  }

  @Test
  void undoneChangeKeepsTasks() {
    deploy(web(true, null));
    List<TaskRecord> first = sim.running();
    cluster.done(cluster.update("web", web(true, "safe")));
    deploy(web(true, null));
    assertEquals(first, sim.running());
  }

  @Test
  void encryptedIngressIsAddedWithFirstPortUnlessOwnNetworkIsEncrypted() {
    encryptIngress();
    deploy(web(false, null));
    assertEquals(List.of("plain safe"), networks());
    deploy(web(true, null));
    assertEquals(List.of("ingress plain safe"), networks());
    assertNull(warning());
    deploy(web(true, "safe"));
    assertEquals(List.of("safe plain"), networks());

    cluster.done(
        new Command.AttachEndpoint(sim.at(), "e", "n1", "plain", "web", "vm", "/ns", null));
    assertTrue(fix().startsWith("attach the endpoint"), fix());
  }

  @Test
  void refusesSettingThatCannotApply() {
    encryptIngress();
    Map.of(
            "only to ports in ingress mode",
            web(false, "safe"),
            "which has shop_plain, shop_safe",
            web(true, "other"),
            "publish-network shop_plain is not",
            web(true, "plain"))
        .forEach(
            (words, spec) -> {
              String refusal = cluster.refusal(TestCluster.createService("s", spec));
              assertTrue(refusal.contains(words), refusal);
            });
  }
}
