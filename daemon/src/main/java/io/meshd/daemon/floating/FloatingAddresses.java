package io.meshd.daemon.floating;

import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.linux.HostAddress;
import io.meshd.daemon.ingress.PortStatus;
import io.meshd.daemon.peers.PeerFacts.Life;
import io.meshd.daemon.peers.Peers;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.Failures;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * This node's part in all floating addresses of the cluster. One thread makes the ticks; it exists
 * only while a service has such an address.
 */
public final class FloatingAddresses implements StateListener, AutoCloseable {
  /** Interval for reading interfaces and ports, and for renewing the addresses. */
  private static final Duration REFRESH = Duration.ofMillis(900);

  /** How long the addresses wait for the next daemon. */
  private static final Duration RESTART_LIMIT = Duration.ofSeconds(30);

  private static final Duration HANDOVER_LIMIT = Duration.ofSeconds(10);

  /** Ticks for which a node counts as cut off after gossip has healed. */
  private static final int MINORITY_TICKS = 40;

  private final String self;
  private final Peers peers;
  private final Supplier<@Nullable List<PortStatus>> ports;
  private final AtomicBoolean running = new AtomicBoolean();

  private volatile ClusterState state = ClusterState.empty();
  private volatile Map<String, Users> wanted = Map.of();
  private volatile List<FloatingStatus> statuses = List.of();

  /** Names of the ports that are bound here and have a task; null until that is known. */
  private volatile @Nullable Set<String> served;

  // Guarded by this.
  private final Map<String, FloatingAddress> addresses = new TreeMap<>();
  private final SynFilter filter = new SynFilter();
  private CompletableFuture<?> portsRead = CompletableFuture.completedFuture(null);
  private long refreshed = System.nanoTime() - REFRESH.toNanos();
  private int minority;
  private boolean stopping;
  private boolean closed;

  /** The services of an address, and their ports as {@link PortStatus#port} names them. */
  private record Users(Set<String> services, Set<String> ports) {}

  /** {@code ports}: this node's published ports, or null before they are set up; may block. */
  public FloatingAddresses(String self, Peers peers, Supplier<@Nullable List<PortStatus>> ports) {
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
      wanted = usersByAddress(newest);
      startIfNeeded();
    }
  }

  private static Map<String, Users> usersByAddress(ClusterState state) {
    Map<String, Users> all = new TreeMap<>();
    for (ServiceRecord service : state.services().values()) {
      for (PortConfig port : service.ports()) {
        for (String address : FloatingIps.of(port)) {
          Users users =
              all.computeIfAbsent(address, _ -> new Users(new TreeSet<>(), new HashSet<>()));
          users.services.add(service.name());
          users.ports.add(FloatingIps.portName(address, port));
        }
      }
    }
    return all;
  }

  private void startIfNeeded() {
    if (!wanted.isEmpty() && running.compareAndSet(false, true)) {
      Thread.ofPlatform().daemon().name("floating").start(this::run);
    }
  }

  private synchronized void run() {
    try {
      while (!closed && !(wanted.isEmpty() && addresses.isEmpty())) {
        try {
          tick();
        } catch (IOException | RuntimeException | Error e) {
          Failures.record("floating addresses", e);
        }
        pause(Election.TICK);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (!closed) {
      running.set(false);
      startIfNeeded();
    }
  }

  /** Releases the lock meanwhile. */
  private void pause(Duration time) throws InterruptedException {
    long end = System.nanoTime() + time.toNanos();
    for (long left = time.toNanos(); left > 0; left = end - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }

  private void tick() throws IOException {
    Map<String, Users> now = wanted;
    addresses.forEach(
        (ip, address) -> {
          if (!now.containsKey(ip)) {
            address.close("no service uses it");
          }
        });
    addresses.keySet().retainAll(now.keySet());
    boolean refresh =
        System.nanoTime() - refreshed >= REFRESH.toNanos() || addresses.size() < now.size();
    if (refresh && portsRead.isDone()) {
      portsRead = CompletableFuture.runAsync(this::readPorts, Thread::startVirtualThread);
    }
    Set<String> serving = served;
    if (serving == null) {
      return;
    }
    FloatingAddress.Node node = situation(refresh);
    Map<String, String> claims = new HashMap<>();
    List<FloatingStatus> reports = new ArrayList<>();
    Set<String> moving = new TreeSet<>();
    now.forEach(
        (ip, users) -> {
          FloatingAddress address =
              addresses.computeIfAbsent(ip, _ -> new FloatingAddress(ip, self));
          Map<String, Claim> others = others(ip, node);
          int unserved = (int) users.ports.stream().filter(p -> !serving.contains(p)).count();
          address.tick(node, others, users.ports.size(), unserved);
          claims.put(ip, address.claim().text());
          reports.add(address.report(String.join(", ", users.services), others, node.nodes()));
          if (address.claim().role().handsOver()) {
            moving.add(ip);
          }
        });
    peers.announceFloating(claims);
    statuses = List.copyOf(reports);
    filter.apply(moving);
  }

  /** Runs on a thread of its own: a busy ingress must not delay the renewal of addresses. */
  private void readPorts() {
    List<PortStatus> all = ports.get();
    if (all != null) {
      served =
          all.stream()
              .filter(port -> port.bound() && !port.backends().isEmpty())
              .map(PortStatus::port)
              .collect(Collectors.toSet());
    }
  }

  private FloatingAddress.Node situation(boolean refresh) throws IOException {
    Map<String, NodeRecord> nodes = state.nodes();
    long lost =
        nodes.keySet().stream()
            .map(peers::life)
            .filter(life -> life == Life.SUSPECTED || life == Life.GONE)
            .count();
    minority = 2 * lost >= nodes.size() ? MINORITY_TICKS : Math.max(0, minority - 1);
    NodeRecord own = nodes.get(self);
    if (refresh) {
      refreshed = System.nanoTime();
    }
    return new FloatingAddress.Node(
        nodes,
        refresh ? HostAddress.list() : null,
        own == null || own.spec().availability().equals("drain"),
        minority > 0,
        stopping);
  }

  private Map<String, Claim> others(String address, FloatingAddress.Node node) {
    Map<String, Claim> claims = new HashMap<>();
    peers
        .floating(address)
        .forEach(
            (id, text) -> {
              Claim claim = Claim.parse(text);
              if (claim != null && peers.life(id) == Life.ALIVE && node.nodes().containsKey(id)) {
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
   * daemon follows ({@code succeeded}), leaves them to that one instead.
   */
  public synchronized void stop(boolean succeeded) {
    if (succeeded) {
      addresses.values().forEach(address -> address.keepFor(RESTART_LIMIT));
    } else {
      stopping = true;
      long end = System.nanoTime() + HANDOVER_LIMIT.toNanos();
      try {
        while (System.nanoTime() - end < 0
            && addresses.values().stream().anyMatch(a -> a.claim().role() != Claim.Role.UNABLE)) {
          pause(Duration.ofMillis(20));
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    close();
  }

  /** Gives up the remaining addresses at once. */
  @Override
  public synchronized void close() {
    closed = true;
    addresses.values().forEach(address -> address.close("meshd stops"));
    addresses.clear();
    statuses = List.of();
    filter.apply(Set.of());
  }
}
