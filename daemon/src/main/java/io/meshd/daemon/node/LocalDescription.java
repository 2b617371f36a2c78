package io.meshd.daemon.node;

import io.meshd.api.DiskLevel;
import io.meshd.api.FlowCacheSetting;
import io.meshd.api.Nodes;
import io.meshd.api.Version;
import io.meshd.daemon.cluster.control.NodeInput;
import io.meshd.daemon.cluster.control.SelfDescription;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.host.firewall.Ipv6EgressFilter;
import io.meshd.daemon.host.link.DockerBridges;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.rest.system.HostFacts;
import io.meshd.daemon.state.BridgeLabels;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.format.StateLimit;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineLabels;
import io.meshd.daemon.tasks.plugin.EgressNetwork;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What this node tells the managers about its machine, its daemon and its Docker Engine. */
final class LocalDescription implements SelfDescription.Source {
  private static final Logger LOG = LoggerFactory.getLogger(LocalDescription.class);

  private final AtomicBoolean warned = new AtomicBoolean();
  private final MeshdConfig config;
  private final FlowCacheChoice flowCache;
  private final HostFacts host;
  private final Engine engine;
  private final EngineLabels engineLabels;
  private final NodeDisks disks;

  LocalDescription(MeshdConfig config, Engine engine, FlowCacheChoice flowCache) {
    this.flowCache = flowCache;
    this.config = config;
    this.engine = engine;
    host = HostFacts.read(Version.TEXT, config.hostname());
    engineLabels = new EngineLabels(engine);
    engineLabels.keepDirectoriesIn(config.dataDir().resolve(EngineLabels.MARKER));
    disks = new NodeDisks(config.dataDir(), engineLabels::directories);
  }

  /** The caller starts and closes them. */
  NodeDisks disks() {
    return disks;
  }

  HostFacts host() {
    return host;
  }

  @Override
  public Nodes.NodeDescription read() {
    return read(ClusterState.empty());
  }

  @Override
  public Nodes.NodeDescription read(ClusterState state) {
    Nodes.NodeDescription own = description(state);
    Nodes.NodeDescription clean = NodeInput.description(own);
    boolean changed = !clean.equals(own);
    if (!warned.getAndSet(changed) && changed) {
      LOG.warn(
          "the Docker Engine's labels have control characters, which are escaped, or are too long"
              + " and left out: constraints on them do not match this node");
    }
    return clean;
  }

  private Nodes.NodeDescription description(ClusterState state) {
    return new Nodes.NodeDescription(
        host.hostname(),
        new Nodes.Platform(host.architecture(), "linux"),
        new Nodes.Resources(host.cpus() * 1_000_000_000L, host.memoryBytes()),
        new Nodes.Engine(host.engineVersion(), labels(state)));
  }

  @Override
  public long changes() {
    return engine.changes() + host.renames() + disks.changes();
  }

  private Map<String, String> bridgeLabels(ClusterState state) {
    Map<String, String> labels = new TreeMap<>();
    try {
      List<String> subnets = DockerBridges.withNodeBridges();
      labels.putAll(BridgeLabels.ofSubnets(subnets, state));
      labels.putAll(BridgeLabels.ofEgress(DockerBridges.ofEgress()));
      boolean ipv6 = subnets.stream().anyMatch(subnet -> subnet.contains(":"));
      String device = ipv6 ? new EgressNetwork(engine).ipv6Device() : null;
      if (device != null) {
        labels.put(
            BridgeLabels.IPV6_EGRESS,
            Ipv6EgressFilter.isLeftToEngine(device) ? BridgeLabels.IP6TABLES : BridgeLabels.ROUTED);
      }
    } catch (IOException | ApiException e) {
      LOG.debug("cannot describe this node's bridges: {}", e.getMessage());
    }
    return labels;
  }

  private Map<String, String> labels(ClusterState state) {
    Map<String, String> labels = new TreeMap<>(CommandFormat.labels());
    labels.putAll(bridgeLabels(state));
    labels.putAll(StateLimit.labels());
    labels.put(FlowCacheSetting.LABEL, flowCache.label());
    labels.putAll(config.hostPermissions().labels());
    InetSocketAddress page = config.pageAddr();
    if (page != null && !page.getAddress().isLoopbackAddress()) {
      labels.put(NodeRecord.PAGE, page.getAddress().getHostAddress() + ":" + page.getPort());
    }
    if (engine.hasSocket()) {
      try {
        labels.put(NodeRecord.DOCKER, engine.version().newest());
        labels.putAll(engineLabels.read());
      } catch (IOException | ApiException _) {
        // no Docker Engine at the moment
      }
    }
    DiskLevel pressure = disks.refresh().pressure(); // after the Engine has told its directories
    if (pressure != DiskLevel.OK) {
      labels.put(DiskLevel.LABEL, pressure.word());
    }
    return labels;
  }
}
