package io.meshd.daemon.network.dns;

import io.meshd.api.Services.TaskSpec;
import io.meshd.daemon.host.firewall.HostTables;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.sys.thread.ChangeSignal;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadFactory;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node's DNS zones up to date with the newest state. It has a thread of its own, because
 * it enters containers' namespaces, which forwarding must not wait for. It is safe to run ahead: a
 * task's address is in every switch before the task runs, and so before it has a name.
 *
 * <p>Tasks without an overlay ask the gateway of their bridge, which only forwards queries. Port 53
 * of the host may be published by a service, so these listeners use other ports, and NAT rules
 * redirect the bridges' queries to them.
 */
public final class NodeNames implements StateListener, AutoCloseable {
  private static final int PORT = 53;
  private static final Duration APPLY_LIMIT = Duration.ofSeconds(10);

  /** With the restart itself, this stays below the 5 s after which most resolvers give up. */
  private static final Duration HOLD_LIMIT = Duration.ofSeconds(2);

  private final String nodeId;
  private final NetworkNamespaces namespaces;
  private final HostTables tables;
  private final NodeResolvers resolvers;
  private final NameServer server;
  private final ContainerResolvers containers;
  private final ControlLoop loop =
      new ControlLoop("names", "update DNS", this::update).onPlatformThread();

  private volatile @Nullable ClusterState newest;
  private volatile Map<String, Path> sandboxes = Map.of();
  private volatile boolean caughtUp;
  private final ChangeSignal changed = new ChangeSignal();

  /** The {@link #sandboxes} of the last pass, whether it succeeded or not. */
  private volatile Map<String, Path> applied = Map.of();

  // Used on the thread only.
  private @Nullable ClusterState compiled;
  private Map<String, Path> compiledSandboxes = Map.of();
  private final CompiledZones zones;
  private volatile List<NetworkNames> names = List.of();

  private NodeNames(
      String nodeId,
      NetworkNamespaces namespaces,
      ThreadFactory nodeNamespaceThreads,
      HostTables tables,
      DescriptorKeeper keeper) {
    this.nodeId = nodeId;
    this.namespaces = namespaces;
    this.zones = new CompiledZones(nodeId);
    this.tables = tables;
    this.resolvers = new NodeResolvers(ResolvConf.HOST);
    this.server = NameServer.open(PORT, nodeNamespaceThreads, resolvers, keeper);
    this.containers = new ContainerResolvers(server, keeper, loop::wake);
  }

  /**
   * Serves the bridges at once, and networks from the first state on. Call it on a thread of the
   * host namespace.
   *
   * @param namespaces has those of process tasks
   * @param tables of the bridges' namespace
   * @param keeper of the sockets
   */
  public static NodeNames open(
      String nodeId,
      NetworkNamespaces namespaces,
      ThreadFactory nodeNamespaceThreads,
      NodeBridges.Subnets subnets,
      HostTables tables,
      DescriptorKeeper keeper)
      throws IOException {
    NodeNames names = new NodeNames(nodeId, namespaces, nodeNamespaceThreads, tables, keeper);
    try {
      names.listenOnBridges(subnets);
    } catch (IOException | RuntimeException e) {
      names.close();
      throw e;
    }
    names.loop.start();
    return names;
  }

  /**
   * Listens on both bridges: a task that is only on {@code ingress} can ask only through its
   * gateway bridge.
   */
  private void listenOnBridges(NodeBridges.Subnets subnets) throws IOException {
    String gateway = NodeBridges.gatewayOf(subnets.local());
    NameServer.OutsidePorts anyones = server.listenForOutside(gateway, "0.0.0.0/0");
    // A neighbour can route to the bridge's address, and must not find an open resolver there.
    String rules =
        """
          chain input {
            type filter hook input priority filter; policy accept;
            ct status dnat accept
            ip daddr %s udp dport %d drop
            ip daddr %s tcp dport %d drop
          }
          chain prerouting {
            type nat hook prerouting priority dstnat; policy accept;
        %s%s%s%s%s  }
          chain output {
            type nat hook output priority -100; policy accept;
        %s  }
        """
            .formatted(
                gateway,
                anyones.udp(),
                gateway,
                anyones.tcp(),
                rules(NodeBridges.LOCAL, subnets.local()),
                rules(NodeBridges.GATEWAY, subnets.gateway()),
                resolverRules("iifname \"docker0\"", gateway, anyones),
                resolverRules("iifname \"docker_gwbridge\"", gateway, anyones),
                resolverRules("iifname \"br-*\"", gateway, anyones),
                resolverRules("", gateway, anyones));
    tables.replace(Table.NAMES, rules);
  }

  private String rules(String bridge, String subnet) throws IOException {
    String gateway = NodeBridges.gatewayOf(subnet);
    NameServer.OutsidePorts ports = server.listenForOutside(gateway, subnet);
    return """
        iifname "%1$s" ip daddr %2$s udp dport 53 redirect to :%3$d
        iifname "%1$s" ip daddr %2$s tcp dport 53 redirect to :%4$d
    """
        .formatted(bridge, gateway, ports.udp(), ports.tcp());
  }

  /**
   * Rules for containers on Docker's bridges and on the host's network. They have the resolver's
   * address if it is in the Engine's {@code dns} setting, as earlier versions needed it.
   */
  private static String resolverRules(String match, String gateway, NameServer.OutsidePorts ports) {
    return """
        %1$s ip daddr %2$s udp dport 53 dnat to %3$s:%4$d
        %1$s ip daddr %2$s tcp dport 53 dnat to %3$s:%5$d
    """
        .formatted(match, NodeNamespace.RESOLVER, gateway, ports.udp(), ports.tcp());
  }

  @Override
  public synchronized void onState(ClusterState state) {
    ClusterState before = newest;
    newest = state;
    if (before == null || !sameNames(before, state)) {
      loop.wake();
    }
  }

  /**
   * Lets queries for the addresses of services' tasks wait for {@link #releaseTaskNames}, two
   * seconds at most. Call it before the previous daemon's state is served.
   */
  public void holdTaskNames(ClusterState stored) {
    server.router().held().begin(stored, HOLD_LIMIT);
  }

  /** Responds to the waiting queries as soon as the zones have the newest state. */
  public synchronized void releaseTaskNames() {
    if (!caughtUp) {
      caughtUp = true;
      loop.wake();
    }
  }

  /**
   * Sets the containers on this node's overlays. Returns when they have their names, or after ten
   * seconds; immediately while there is no state. One thread at a time.
   *
   * @param byId their network namespaces, by the cluster's IDs of their tasks or endpoints
   */
  public void setContainers(Map<String, Path> byId) {
    if (byId.equals(sandboxes)) {
      return;
    }
    sandboxes = Map.copyOf(byId);
    loop.wake();
    try {
      var _ = changed.await(APPLY_LIMIT, () -> newest == null || applied.equals(sandboxes));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The last argument of {@link #setContainers}. */
  public Map<String, Path> containers() {
    return sandboxes;
  }

  /**
   * Sets who knows whether a container on internal overlays has no other network either; the
   * cluster's state does not have the Engine's networks.
   *
   * @param test gets the container's network namespace, and may block
   */
  public void confirmIsolationBy(Predicate<Path> test) {
    server.router().confirmIsolationBy(test);
  }

  private void update() throws IOException {
    boolean current = caughtUp; // first, so that the state is at least as new
    ClusterState state = newest;
    Map<String, Path> here = sandboxes;
    if (state == null) {
      return;
    }
    try {
      apply(state, here);
    } finally {
      if (current) {
        server.router().held().release();
      }
      applied = here;
      changed.signal();
    }
  }

  private void apply(ClusterState state, Map<String, Path> here) throws IOException {
    if (compiled == null || !sameNames(compiled, state) || !here.equals(compiledSandboxes)) {
      names = ZoneCompiler.compile(state, nodeId, zones, withProcessTasks(state, here));
      compiled = state;
      compiledSandboxes = here;
    }
    containers.apply(names);
    server.apply(withResolver(names));
    containers.check();
  }

  private Map<String, Path> withProcessTasks(ClusterState state, Map<String, Path> ofContainers) {
    Map<String, Path> all = new HashMap<>(ofContainers);
    for (TaskRecord task : zones.ownTasks(state)) {
      if (TaskSpec.PROCESS.equals(task.spec().runtime())) {
        all.put(task.id(), namespaces.path(task.id()));
      }
    }
    return all;
  }

  /** Adds the common resolver address, which serves the clients of all networks. */
  private static List<NetworkNames> withResolver(List<NetworkNames> networks) {
    if (networks.isEmpty()) {
      return networks;
    }
    Map<Integer, DnsClient> clients = new HashMap<>();
    networks.forEach(network -> clients.putAll(network.clients()));
    List<NetworkNames> all = new ArrayList<>(networks);
    all.add(new NetworkNames(NodeNamespace.RESOLVER, Map.copyOf(clients)));
    return all;
  }

  /** Whether two versions agree in everything that names are compiled from. */
  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  private static boolean sameNames(ClusterState state, ClusterState other) {
    return state.networks() == other.networks()
        && state.services() == other.services()
        && state.tasks() == other.tasks()
        && state.endpoints() == other.endpoints()
        && state.nodes() == other.nodes();
  }

  /**
   * The answer that a query would get. Sends nothing and counts nothing.
   *
   * @param gateway the address that would be asked
   * @param client the client's address, dotted IPv4
   */
  public NameTrial tryName(String gateway, String client, String name) {
    return names.stream()
        .filter(network -> network.gateway().equals(gateway))
        .findFirst()
        .map(network -> network.clients().get(ReverseNames.ipv4(client)))
        .map(
            known ->
                containers.fails(known)
                    ? new NameTrial(DnsCounter.BIND_FAILED.label(), List.of())
                    : NameTrial.of(server.router().confirm(known), name))
        .orElse(new NameTrial(DnsCounter.REFUSED.label(), List.of()));
  }

  /** Tasks and containers that exceeded their limit for waiting upstream queries. */
  public List<LimitedClient> limitedClients() {
    return server.limitedClients();
  }

  public List<EmptyLookup> emptyLookups() {
    return server.emptyLookups();
  }

  public Map<String, Long> counters() {
    return server.counters();
  }

  /** Removes the NAT rules of bridges and containers, which {@link #close} leaves in place. */
  public void remove() throws LinuxException {
    containers.remove();
    ErrorList problems = new ErrorList();
    problems.attempt(() -> tables.remove(Table.NAMES));
    problems.throwIfAny();
  }

  @Override
  public void close() {
    loop.close();
    resolvers.close();
    containers.close();
    server.close();
  }
}
