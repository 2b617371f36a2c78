package io.meshd.daemon.network.floating;

import com.google.common.collect.Maps;
import io.meshd.daemon.host.firewall.HostTables;
import io.meshd.daemon.host.link.HostAddress;
import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.network.peers.PeerFacts.Life;
import io.meshd.daemon.network.peers.Peers;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.sys.thread.ChangeSignal;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in all floating addresses of the cluster. One thread makes the ticks; it exists
 * only while a service has such an address.
 *
 * <p>Limit: A holder notices another machine with its address only when that machine announces the
 * address or sends an ARP request from it. Workaround: Choose addresses outside the DHCP range.
 *
 * <p>Limit: With more than 50 nodes, the time to notice a holder's failed data path grows with the
 * number of nodes. Workaround: Drain the holder to move the address.
 */
public final class FloatingAddresses implements StateListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FloatingAddresses.class);

  /** Interval for reading interfaces and ports, and for renewing the addresses. */
  private static final Duration REFRESH = Duration.ofMillis(900);

  /** How long the addresses wait for the next daemon. */
  private static final Duration RESTART_LIMIT = Duration.ofSeconds(30);

  private static final Duration HANDOVER_LIMIT = Duration.ofSeconds(10);

  private final String self;
  private final Peers peers;
  private final Supplier<@Nullable List<PortStatus>> ports;
  private final Supplier<Set<IpAddress>> silentVteps;
  private final ChangeSignal ticked = new ChangeSignal();
  private final ControlLoop loop =
      new ControlLoop("floating", "manage the floating addresses", this::run)
          .stuckAfter(Duration.ofSeconds(30))
          .onPlatformThread();

  /** Whether the loop has no address, and so does not tick. */
  private volatile boolean idle;

  private volatile ClusterState state = ClusterState.empty();
  private volatile Map<String, AddressUsers> wanted = Map.of();
  private volatile List<FloatingStatus> statuses = List.of();

  /** The ports that are bound here; null until that is known. */
  private volatile @Nullable List<PortStatus> bound;

  // Guarded by this.
  private final Map<String, FloatingAddress> addresses = new TreeMap<>();
  private final SynFilter filter = new SynFilter();
  private final PortFilter portFilter;
  private @Nullable IOException filterFailure;
  private Map<String, AddressUsers> filtered = Map.of();
  private CompletableFuture<?> portsRead = CompletableFuture.completedFuture(null);
  private long refreshed = System.nanoTime() - REFRESH.toNanos();
  private boolean stopping;
  private boolean closed;

  /**
   * @param ports this node's published ports, or null before they are set up; may block
   * @param silentVteps the VTEPs that do not answer this node's probes
   * @param ownPorts meshd's ports that must not respond on a floating address
   */
  public FloatingAddresses(
      String self,
      Peers peers,
      Supplier<@Nullable List<PortStatus>> ports,
      Supplier<Set<IpAddress>> silentVteps,
      HostTables tables,
      List<ListeningPort> ownPorts) {
    portFilter = new PortFilter(tables, ownPorts);
    removeUnusedFilter();
    this.silentVteps = silentVteps;
    this.self = self;
    this.peers = peers;
    this.ports = ports;
  }

  /** Call it from one thread of the host's network namespace. Does not block. */
  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  @Override
  public void onState(ClusterState newest) {
    boolean changed = newest.services() != state.services();
    state = newest;
    if (changed) {
      wanted = AddressUsers.byAddress(newest.services().values());
      startIfNeeded();
    }
  }

  private void startIfNeeded() {
    if (!wanted.isEmpty()) {
      loop.start();
      if (idle) {
        loop.wake();
      }
    }
  }

  private synchronized void run() throws IOException {
    idle = true; // first: an address that is wanted from now on wakes the loop
    if (!closed && !(wanted.isEmpty() && addresses.isEmpty() && portFilter.isEmpty())) {
      idle = false;
      loop.repeatIn(Election.TICK);
      ticked.signal(); // takes effect when this lock is released
      tick();
    }
  }

  private void tick() throws IOException {
    Map<String, AddressUsers> now = wanted;
    addresses.forEach(
        (ip, address) -> {
          if (!now.containsKey(ip)) {
            address.close("no service uses it");
          }
        });
    addresses.keySet().retainAll(now.keySet());
    boolean refresh = System.nanoTime() - refreshed >= REFRESH.toNanos() || !now.equals(filtered);
    if (refresh && portsRead.isDone()) {
      portsRead = CompletableFuture.runAsync(this::readPorts, Thread::startVirtualThread);
    }
    List<PortStatus> listening = bound;
    if (listening == null) {
      return;
    }
    if (refresh) {
      refreshed = System.nanoTime();
    }
    List<HostAddress> listed = refresh || lacksHeldAddress() ? HostAddress.list() : null;
    Map<String, NodeRecord> nodes = state.nodes();
    if (refresh && listed != null) {
      filterPorts(now, listening, listed, nodes.values());
    }
    Set<String> silent = silentNodes(nodes);
    Contact contact = contact(nodes, silent);
    NodeRecord own = nodes.get(self);
    boolean drained = own == null || own.drained();
    Map<String, String> claims = new HashMap<>();
    List<FloatingStatus> reports = new ArrayList<>();
    Set<String> moving = new TreeSet<>();
    now.forEach(
        (ip, users) -> {
          FloatingAddress address =
              addresses.computeIfAbsent(ip, _ -> new FloatingAddress(ip, self));
          Map<String, Claim> others = others(ip, nodes);
          boolean excluded = own == null ? !users.constraints().isEmpty() : !users.allow(own);
          boolean unprotected = !portFilter.protects(ip, !users.exclusive().isEmpty());
          address.tick(
              new Participant.Situation(
                  contact,
                  others,
                  users.ports().size(),
                  unserved(users, listening, silent),
                  drained,
                  stopping || excluded || unprotected),
              nodes.values(),
              listed);
          claims.put(ip, address.claim().text());
          reports.add(address.report(users, others, nodes));
          if (address.claim().role().handsOver()) {
            moving.add(ip);
          }
        });
    peers.announceFloating(claims);
    statuses = List.copyOf(reports);
    filter.apply(moving);
    if (filterFailure != null) {
      throw new IOException(
          "cannot close ports on them, so this node holds none that is unprotected: "
              + filterFailure.getMessage(),
          filterFailure);
    }
  }

  /** Leaves out nodes' own addresses, which never float: the rules would cut their node off. */
  private void filterPorts(
      Map<String, AddressUsers> all,
      List<PortStatus> listening,
      List<HostAddress> listed,
      Collection<NodeRecord> nodes) {
    Set<String> names = listening.stream().map(PortStatus::port).collect(Collectors.toSet());
    Map<String, PortFilter.Rules> rules = new TreeMap<>();
    all.forEach(
        (ip, users) -> {
          if (!Placement.isOwn(ip, listed) && FloatingIps.nodeAt(ip, nodes) == null) {
            rules.put(ip, users.rules(names));
          }
        });
    filtered = all;
    try {
      portFilter.apply(rules);
      filterFailure = null;
    } catch (IOException e) {
      filterFailure = e;
    }
  }

  private void removeUnusedFilter() {
    try {
      portFilter.removeIfUnused();
    } catch (IOException e) {
      LOG.warn("cannot remove the rules of floating addresses: {}", e.getMessage());
    }
  }

  /** Runs on a thread of its own: a busy ingress must not delay the renewal of addresses. */
  private void readPorts() {
    List<PortStatus> all = ports.get();
    if (all != null) {
      bound = all.stream().filter(PortStatus::bound).toList();
    }
  }

  /** Checked at every tick: a removed address must be back before the standby nodes miss it. */
  private boolean lacksHeldAddress() {
    List<String> held =
        statuses.stream().filter(FloatingStatus::held).map(FloatingStatus::address).toList();
    return !held.isEmpty() && !HostAddress.floatingNow().containsAll(held);
  }

  /** IDs of the nodes that do not answer on the VXLAN port. */
  private Set<String> silentNodes(Map<String, NodeRecord> nodes) {
    Set<IpAddress> vteps = silentVteps.get();
    return nodes.values().stream()
        .filter(node -> !vteps.isEmpty() && vteps.contains(IpAddress.parse(node.vtep())))
        .map(NodeRecord::id)
        .collect(Collectors.toSet());
  }

  private Contact contact(Map<String, NodeRecord> nodes, Set<String> silent) {
    Set<String> lost = new HashSet<>(silent);
    Set<String> present = Maps.filterValues(nodes, node -> !node.abandoned()).keySet();
    lost.retainAll(present);
    for (String id : present) {
      Life life = peers.life(id);
      if (life == Life.SUSPECTED || life == Life.GONE) {
        lost.add(id);
      }
    }
    return new Contact(lost, present.size());
  }

  /** How many of an address's ports are not bound here, or have backends on silent nodes only. */
  private int unserved(AddressUsers users, List<PortStatus> listening, Set<String> silent) {
    Set<String> names = new HashSet<>(users.ports().keySet());
    for (PortStatus port : listening) {
      if (names.contains(port.port())
          && port.backends().stream().anyMatch(backend -> !silent.contains(nodeOf(backend.id())))) {
        names.remove(port.port());
      }
    }
    return names.size();
  }

  /** The ID of a backend's node; empty if the state lacks the backend. */
  private String nodeOf(String backend) {
    TaskRecord task = state.tasks().get(backend);
    if (task != null) {
      return task.nodeId();
    }
    EndpointRecord endpoint = state.endpoints().get(backend);
    return endpoint == null ? "" : endpoint.nodeId();
  }

  private Map<String, Claim> others(String address, Map<String, NodeRecord> nodes) {
    Map<String, Claim> claims = new HashMap<>();
    peers
        .floating(address)
        .forEach(
            (id, text) -> {
              Claim claim = Claim.parse(text);
              if (claim != null && peers.life(id) == Life.ALIVE && nodes.containsKey(id)) {
                claims.put(id, claim);
              }
            });
    return claims;
  }

  /** Every floating address of the cluster. */
  public List<FloatingStatus> statuses() {
    return statuses;
  }

  /** For each address, whether this node holds it and how often it took it. */
  public Map<String, Long> counters() {
    Map<String, Long> all = new HashMap<>();
    for (FloatingStatus status : statuses) {
      all.put("floating.held." + status.address(), status.held() ? 1L : 0L);
      all.put("floating.taken." + status.address(), status.taken());
    }
    return all;
  }

  /**
   * Hands this node's addresses over to other nodes, which takes up to some seconds. If another
   * daemon follows, leaves them to that one instead.
   */
  public void stop(boolean successorFollows) {
    synchronized (this) {
      if (successorFollows) {
        addresses.values().forEach(address -> address.keepFor(RESTART_LIMIT));
        close();
        return;
      }
      stopping = true;
    }
    try {
      var _ = ticked.await(HANDOVER_LIMIT, this::hasHandedOver);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    close();
  }

  private synchronized boolean hasHandedOver() {
    return addresses.values().stream().allMatch(a -> a.claim().role() == Claim.Role.UNABLE);
  }

  /** Gives up the remaining addresses at once. */
  @Override
  public synchronized void close() {
    closed = true;
    loop.stop();
    addresses.values().forEach(address -> address.close("meshd stops"));
    addresses.clear();
    statuses = List.of();
    filter.apply(Set.of());
    removeUnusedFilter();
  }
}
