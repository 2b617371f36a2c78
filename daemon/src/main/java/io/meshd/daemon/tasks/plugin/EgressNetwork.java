package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.host.link.EgressSubnets;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.tasks.engine.BridgeDevices;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.ipam.Cidr;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the Engine's network docker_gwbridge, the egress of containers on overlays, out of the
 * overlays' subnets: a container with overlapping subnets does not start. The Engine creates it for
 * the first such container, in the first subnet of its pools that is free on the host. So where
 * those pools overlap the cluster's, meshd creates it first. A bridge that overlaps an overlay is
 * replaced if it has no container and nothing that a user has chosen.
 *
 * <p>Never call this while the Engine starts a container: dockerd serves no API during its own
 * start.
 */
public final class EgressNetwork {
  private static final Logger LOG = LoggerFactory.getLogger(EgressNetwork.class);
  static final String NAME = NodeBridges.DOCKER_GATEWAY;
  private static final String PATH = "/networks/" + NAME;
  private static final String OPTION = "com.docker.network.bridge.";

  /**
   * Those that the Engine sets (moby: libnetwork/default_gateway_linux.go), and the defaults of
   * others: {@code default-network-opts} does not apply to the Engine's own bridge.
   */
  private static final Map<String, String> OPTIONS =
      Map.of(
          OPTION + "name",
          NAME,
          OPTION + "enable_icc",
          "false",
          OPTION + "enable_ip_masquerade",
          "true",
          OPTION + "host_binding_ipv4",
          "0.0.0.0",
          OPTION + "gateway_mode_ipv4",
          "nat",
          NetworkRecord.MTU_OPTION,
          "1500");

  /** Not {@link Engine#MAKING_NETWORK}, whose holder may be waiting for the plugin. */
  private static final ReentrantLock LOCK = new ReentrantLock();

  private final Engine engine;

  /** Gets the name of the bridge's device, which a user can choose. */
  @FunctionalInterface
  public interface DeviceListener {
    void onDevice(String name) throws IOException;
  }

  public EgressNetwork(Engine engine) {
    this.engine = engine;
  }

  /** Call it before a container gets an overlay. After a failure the Engine chooses the subnet. */
  public void prepare(@Nullable ClusterState state) {
    if (state != null) {
      place(state, true);
    }
  }

  /**
   * Replaces an overlapping bridge, but creates no missing one: the user may be about to.
   *
   * @return the name of the bridge's device
   */
  String review(ClusterState state) throws IOException {
    JsonNode bridge = engine.find(PATH);
    if (bridge != null && isInTheWay(bridge, overlays(state))) {
      place(state, false);
    }
    return bridge == null ? NAME : BridgeDevices.of(bridge);
  }

  /** The name of the bridge's device if it has IPv6, else null. */
  public @Nullable String ipv6Device() throws IOException {
    JsonNode bridge = engine.find(PATH);
    return bridge != null && bridge.path("EnableIPv6").asBoolean()
        ? BridgeDevices.of(bridge)
        : null;
  }

  private void place(ClusterState state, boolean needed) {
    ClusterRecord cluster = state.cluster();
    if (cluster == null) {
      return;
    }
    LOCK.lock();
    try {
      JsonNode bridge = engine.find(PATH);
      List<Cidr> overlays = overlays(state);
      if (bridge == null ? needed : isInTheWay(bridge, overlays)) {
        place(bridge, overlays, cluster.addressPools().stream().map(Cidr::parse).toList());
      }
    } catch (IOException | ApiException | IllegalArgumentException e) {
      LOG.warn("cannot give {} a subnet that no overlay has: {}", NAME, e.getMessage());
    } finally {
      LOCK.unlock();
    }
  }

  private void place(@Nullable JsonNode old, List<Cidr> overlays, List<Cidr> overlayPools)
      throws IOException {
    EgressSubnets subnets = EgressSubnets.of(engine.document("/info"));
    if (old == null
        ? !subnets.overlap(overlays) && !subnets.overlap(overlayPools)
        : !subnetsOf(old).allMatch(subnets::has)) {
      return;
    }
    Cidr chosen =
        subnets
            .choose(taken(overlays), overlayPools)
            .orElseThrow(() -> new IOException("the Docker Engine's address pools are full"));
    if (old != null) {
      call("DELETE", "/networks/" + old.path("Id").asText(), null);
    }
    Map<String, Object> ipam = Map.of("Config", List.of(Map.of("Subnet", chosen.toString())));
    call(
        "POST",
        "/networks/create",
        Json.bytes(
            Map.of(
                "Name",
                NAME,
                "CheckDuplicate",
                true,
                "Driver",
                "bridge",
                "EnableIPv6",
                false,
                "IPAM",
                ipam,
                "Options",
                OPTIONS)));
    LOG.info(
        "{} {} with subnet {}, which no overlay has",
        old == null ? "created" : "recreated",
        NAME,
        chosen);
  }

  /** Whether the bridge overlaps an overlay, is idle, and has the Engine's own settings. */
  private static boolean isInTheWay(JsonNode bridge, List<Cidr> overlays) {
    return subnetsOf(bridge).anyMatch(subnet -> overlays.stream().anyMatch(subnet::overlaps))
        && bridge.path("Containers").isEmpty()
        && !bridge.path("EnableIPv6").asBoolean()
        && bridge.path("Labels").isEmpty()
        && bridge.path("Options").has(OPTION + "enable_icc")
        && BridgeDevices.of(bridge).equals(NAME)
        && bridge.path("Options").propertyStream().allMatch(EgressNetwork::isDefault);
  }

  /** Some Engines also list the address families as options. */
  private static boolean isDefault(Map.Entry<String, JsonNode> option) {
    return option.getKey().startsWith("com.docker.network.enable_ipv")
        || option.getValue().asText().equals(OPTIONS.get(option.getKey()));
  }

  private static List<Cidr> overlays(ClusterState state) {
    return state.networks().values().stream()
        .flatMap(network -> network.subnets().stream())
        .map(one -> Cidr.parse(one.subnet()))
        .toList();
  }

  /** Adds what the Engine avoids: its networks, the host's own, and the host's name servers. */
  private List<Cidr> taken(List<Cidr> overlays) throws IOException {
    List<Cidr> taken = new ArrayList<>(overlays);
    engine.document("/networks").forEach(network -> subnetsOf(network).forEach(taken::add));
    Stream.concat(
            HostSubnets.narrowRoutes(null).stream(),
            ResolvConf.read(ResolvConf.HOST).nameservers().stream())
        .filter(text -> text.matches("[0-9./]+"))
        .forEach(text -> taken.add(Cidr.parse(text.contains("/") ? text : text + "/32")));
    return taken;
  }

  private static Stream<Cidr> subnetsOf(JsonNode network) {
    return network
        .at("/IPAM/Config")
        .valueStream()
        .map(config -> config.path("Subnet").asText())
        .filter(subnet -> subnet.matches("[0-9.]+/[0-9]+"))
        .map(Cidr::parse);
  }

  private void call(String method, String path, byte @Nullable [] body) throws IOException {
    try (EngineAnswer answer = engine.call(method, null, path, body)) {
      var _ = answer.json();
    }
  }
}
