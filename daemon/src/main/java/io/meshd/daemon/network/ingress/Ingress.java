package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.host.socket.RefusedClient;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.sys.thread.ControlLoop;
import io.meshd.ipam.Ipv6;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The published ports of this node: one listener for each port in the host namespace, upstream
 * connections from the node namespace, balanced over the ready backends of the whole cluster.
 *
 * <p>Threads. The loops carry the connections; they run in the node namespace, so their upstream
 * sockets belong there. One further thread, in the namespace of the caller of {@link #open}, makes
 * the listening sockets. A socket keeps the namespace it was made in, whichever thread serves it,
 * and accepted sockets belong to their listener's namespace.
 */
public final class Ingress implements AutoCloseable {

  /**
   * Runs every second until all ports are settled. Then it only checks the keeper's process, and
   * the addresses of ports that other programs have on some.
   */
  private final ControlLoop retries =
      new ControlLoop("ingress-retry", "bind the published ports", () -> runOnHost(this::retry))
          .every(Duration.ofSeconds(5))
          .when(() -> !this.settled)
          .onPlatformThread();

  private volatile boolean settled;

  /** How long connections of the last process wait for the first {@link #apply}. */
  private static final long RESUME_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** Name of a gauge among {@link #counters}: connections and sessions open now. */
  public static final String CARRIED_NOW = "ingress.carried.now";

  /** Name of a gauge among {@link #counters}: the limit for {@link #CARRIED_NOW}. */
  public static final String CARRIED_LIMIT = "ingress.carried.most";

  private final SocketKeeper keeper;
  private final HeldConnections heldConnections;
  private final HandoverReader crashed;
  private final InetAddress main;
  private final long openedNanos = System.nanoTime();
  private final ConnectionShares limiter;
  private final ProxyLoops loops;
  private final ScheduledExecutorService host;

  /** Host thread only. */
  private final Map<IngressPort.Key, PublishedPort> ports = new HashMap<>();

  private final ServerWatches watches;

  /** By service name; replaced as a whole. */
  private volatile Map<String, List<PortHealth>> health = Map.of();

  private volatile Supplier<Predicate<String>> cutOff = () -> _ -> false;
  private volatile Function<String, RoundTrip> roundTrips = _ -> RoundTrip.NONE;

  /** Set by the first {@link #apply}; until then the kept sockets are those of the last process. */
  private boolean applied;

  private boolean handedOver;
  private boolean stopping;

  private Consumer<Set<ListeningPort>> firewall = _ -> {};
  private Set<ListeningPort> reported = Set.of();

  /** Takes over {@code loops} and closes them in {@link #close}. */
  Ingress(
      ProxyLoops loops,
      ConnectionShares limiter,
      SocketKeeper keeper,
      SocketKeeper connectionKeeper,
      InetAddress main) {
    crashed = new HandoverReader(connectionKeeper);
    heldConnections = new HeldConnections(connectionKeeper, loops, limiter);
    this.loops = loops;
    this.limiter = limiter;
    this.keeper = keeper;
    this.main = main;
    host =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("ingress-host").factory());
    watches = new ServerWatches(loops, host, this::followServer);
    host.execute(retries::start); // also starts the host thread, in the caller's namespace
  }

  /**
   * Starts without ports. Call it on a thread of the host namespace.
   *
   * @param nodeNamespaceThreads makes threads that run in the node namespace from their first
   *     instruction to their last
   * @param loops threads that carry connections, at least 1
   * @param keeper keeps listening sockets across restarts of the daemon
   * @param connectionKeeper keeps open connections across a crash
   * @param main the address that this node advertises. A port that another program has on other
   *     addresses counts as bound
   */
  public static Ingress open(
      ThreadFactory nodeNamespaceThreads,
      int loops,
      SocketKeeper keeper,
      SocketKeeper connectionKeeper,
      InetAddress main) {
    return new Ingress(
        new ProxyLoops(loops, BufferPool.share(loops), nodeNamespaceThreads, new IngressCounters()),
        new ConnectionShares(ConnectionShares.limitOfThisProcess()),
        keeper,
        connectionKeeper,
        main);
  }

  /**
   * Tells the firewall which ports are the ingress's: new ones before they are bound, and after
   * each change those that it holds. A port that another program has is left out, so rules for
   * published ports never apply to that program, which may be sshd.
   */
  public void reportPortsTo(Consumer<Set<ListeningPort>> listener) {
    runOnHost(() -> firewall = listener);
  }

  /**
   * Sets the source of a test for whether a task, by its ID, is on a node that the data path does
   * not reach. Neither may block.
   */
  public void judgePathsBy(Supplier<Predicate<String>> source) {
    cutOff = source;
  }

  /** Sets the source of the round trip to a task's node, by the task's ID. It must not block. */
  public void useRoundTrips(Function<String, RoundTrip> source) {
    roundTrips = source;
  }

  private void reportPorts(List<IngressPort> coming) {
    Set<ListeningPort> all = new HashSet<>();
    ports.values().forEach(port -> all.addAll(port.addresses().held(port.desired)));
    for (IngressPort port : coming) {
      if (!ports.containsKey(port.key())) {
        all.add(new ListeningPort(port.protocol().label(), port.hostIp(), port.publishedPort()));
      }
    }
    reported = all;
    firewall.accept(all);
  }

  /** Adds a port that another program has released, or one on a new address of the node. */
  private void reportLateBind(ListeningPort port) {
    Set<ListeningPort> all = new HashSet<>(reported);
    all.add(port);
    reported = all;
    firewall.accept(all);
  }

  /**
   * Makes this node answer exactly these ports, each at most once in the collection. A port that is
   * missing is closed, and its established connections go on. A backend that has left a port's list
   * gets no new connection. Returns when the sockets match; a port that cannot be bound is in
   * {@link #bindErrors} and is retried every second.
   */
  public void apply(Collection<IngressPort> desired) {
    apply(desired, Set.of());
  }

  /**
   * Like {@link #apply(Collection)}, and resets connections to tasks on dead nodes, so that clients
   * need not wait for a time-out.
   *
   * @param lost IDs of tasks on nodes that are down
   */
  public void apply(Collection<IngressPort> desired, Set<String> lost) {
    apply(desired, lost, _ -> false);
  }

  /**
   * Like {@link #apply(Collection, Set)}. Closing a port resets the connections that use their
   * clients' addresses, unless their replies are still routed to this node.
   *
   * @param stillRouted whether they are, by the name of the port's service
   */
  public void apply(
      Collection<IngressPort> desired, Set<String> lost, Predicate<String> stillRouted) {
    List<IngressPort> wanted = List.copyOf(desired);
    Set<String> gone = Set.copyOf(lost);
    runOnHost(
        () -> {
          applyOnHostThread(wanted, stillRouted);
          if (!gone.isEmpty()) {
            loops.onEach(loop -> loop.abort(gone));
          }
        });
  }

  /**
   * Ends the TCP connections to tasks that stay gone for some seconds. Clients first get all that
   * has arrived from the task.
   *
   * @param gone tests the ID of a task or endpoint, until the next call; must not block
   */
  public void endConnectionsTo(Predicate<String> gone) {
    loops.postToEach(loop -> loop.endConnectionsTo(gone));
  }

  private void runOnHost(Runnable task) {
    CompletableFuture.runAsync(task, host).join();
  }

  private <T extends @Nullable Object> T callOnHost(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, host).join();
  }

  private void applyOnHostThread(List<IngressPort> wanted, Predicate<String> stillRouted) {
    Map<IngressPort.Key, IngressPort> byKey = new HashMap<>();
    wanted.forEach(port -> byKey.put(port.key(), port));
    boolean closed = false;
    Iterator<Map.Entry<IngressPort.Key, PublishedPort>> held = ports.entrySet().iterator();
    while (held.hasNext()) {
      Map.Entry<IngressPort.Key, PublishedPort> entry = held.next();
      if (!byKey.containsKey(entry.getKey())) {
        unpublish(entry.getValue(), stillRouted);
        held.remove();
        closed = true;
      }
    }
    if (closed && applied && !ports.keySet().containsAll(byKey.keySet())) {
      keeper.settle(); // frees the closed ports first: a new port may need the same number
    }
    watches.use(wanted);
    if (applied || !resumes(wanted)) {
      watches.awaitSearches(wanted.stream().filter(port -> !isListening(port)));
    }
    reportPorts(wanted);
    try (crashed;
        HandoverReader handover = new HandoverReader(keeper)) { // empty after the first time
      for (IngressPort port : fewestFirst(wanted)) {
        ports.computeIfAbsent(port.key(), _ -> open(port, handover)).apply(port);
      }
      ports.values().forEach(port -> port.addresses().reportLateBindsTo(this::reportLateBind));
      applied = true;
      publishHealth();
      keeper.settle();
      handover.resumeConnections(ports.values(), loops, limiter);
      crashed.resumeConnections(ports.values(), loops, limiter);
    }
    heldConnections.start();
    reportPorts(List.of());
    settled = ports.values().stream().allMatch(PublishedPort::isSettled);
  }

  private void unpublish(PublishedPort port, Predicate<String> stillRouted) {
    boolean resets = port.preservation.isEnabled() && !stillRouted.test(port.desired.serviceName());
    port.unpublish();
    loops.counters().remove(port.desired);
    if (resets && port instanceof TcpPort tcp) {
      tcp.resetPreserved();
    }
  }

  private boolean isListening(IngressPort port) {
    return ports.get(port.key()) instanceof TcpPort tcp && tcp.isListening();
  }

  /** Sorted by their service's number of ports, so that a large range delays no other service. */
  private static List<IngressPort> fewestFirst(List<IngressPort> ports) {
    return ports.stream().collect(Collectors.groupingBy(IngressPort::serviceName)).values().stream()
        .sorted(Comparator.comparingInt(List::size))
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Whether the previous daemon has left listening sockets for these ports, with waiting clients.
   */
  public boolean resumes(Collection<IngressPort> wanted) {
    return wanted.stream()
        .map(
            port ->
                port.protocol() == IngressPort.Protocol.TCP
                    ? TcpPort.listenerName(port)
                    : UdpPort.socketName(port))
        .anyMatch(keeper::inherits);
  }

  private void followServer(String service) {
    if (stopping || handedOver) {
      return;
    }
    for (PublishedPort port : ports.values()) {
      if (port instanceof TcpPort tcp && port.desired.serviceName().equals(service)) {
        tcp.followServer();
      }
    }
    keeper.settle();
  }

  private void publishHealth() {
    health =
        ports.values().stream()
            .sorted(Comparator.comparingInt(port -> port.desired.publishedPort()))
            .collect(
                Collectors.groupingBy(
                    port -> port.desired.serviceName(),
                    Collectors.mapping(port -> port.health, Collectors.toList())));
  }

  /** Whether each port of a service would reach a task now. Waits for nothing. */
  public List<PortHealth.Verdict> health(String service) {
    Predicate<String> unreachable = cutOff.get();
    long now = System.nanoTime();
    return health.getOrDefault(service, List.of()).stream()
        .map(port -> port.verdict(unreachable, now))
        .toList();
  }

  /** By service name, why ordinary clients find some of its ports unbound. Waits for nothing. */
  public Map<String, List<String>> unbound() {
    Map<String, List<String>> all = new TreeMap<>();
    health.forEach(
        (service, own) ->
            own.stream()
                .map(PortHealth::unbound)
                .filter(Objects::nonNull)
                .forEach(text -> all.computeIfAbsent(service, _ -> new ArrayList<>()).add(text)));
    return all;
  }

  private void retry() {
    if (stopping) {
      return; // it might listen again
    }
    if (applied) { // settling before would close sockets that the last process left for apply()
      ports.values().forEach(PublishedPort::retry);
      keeper.settle();
      if (!handedOver) {
        reportPorts(List.of());
      }
      settled = ports.values().stream().allMatch(PublishedPort::isSettled);
    } else if (System.nanoTime() - openedNanos > RESUME_NANOS) {
      new HandoverReader(keeper).close();
      crashed.close();
    }
  }

  private PublishedPort open(IngressPort port, HandoverReader handover) {
    PublishedPort opened =
        switch (port.protocol()) {
          case TCP -> new TcpPort(port, loops, limiter, keeper, main, watches::of);
          case UDP -> new UdpPort(port, loops, limiter, keeper, main, handover);
        };
    opened.pool.useRoundTrips(id -> roundTrips.apply(id));
    return opened;
  }

  /**
   * Ports of the last {@link #apply} that this node could not bind, or not on each of its
   * addresses, by port number.
   */
  public List<BindError> bindErrors() {
    return callOnHost(
        () ->
            ports.values().stream()
                .map(PublishedPort::error)
                .filter(Objects::nonNull)
                .map(Objects::requireNonNull)
                .sorted(
                    Comparator.comparingInt(BindError::publishedPort)
                        .thenComparing(BindError::protocol))
                .toList());
  }

  /**
   * What would happen to a new connection; null where the port is not published in ingress mode.
   *
   * @param client the client's address, IPv4
   * @param asked the address of this node that it connects to, IPv4
   */
  public @Nullable PortDryRun tryConnection(
      IngressPort.Protocol protocol, int publishedPort, InetAddress client, InetAddress asked) {
    String address = Ipv6.textOf(asked);
    return this.<@Nullable PortDryRun>callOnHost(
        () -> {
          PublishedPort bound = ports.get(new IngressPort.Key(protocol, address, publishedPort));
          PublishedPort port =
              bound != null ? bound : ports.get(new IngressPort.Key(protocol, null, publishedPort));
          return port == null ? null : port.tryConnection(client, asked, cutOff.get());
        });
  }

  /** Every port of the last {@link #apply}, sorted by name. */
  public List<PortStatus> ports() {
    Predicate<String> unreachable = cutOff.get();
    return callOnHost(
        () ->
            ports.values().stream()
                .map(port -> port.status(unreachable))
                .sorted(Comparator.comparing(PortStatus::port))
                .toList());
  }

  /**
   * The TCP connections through published ports, the newest first.
   *
   * @param limit for each loop
   */
  public List<ConnectionInfo> connections(int limit, Predicate<String> ofService) {
    List<ConnectionInfo> all = new ArrayList<>();
    loops.onEach(loop -> loop.forEach(limit, ofService, all::add));
    return all;
  }

  public List<ConnectionInfo> sessions(Predicate<String> ofService) {
    return callOnHost(
        () -> {
          List<ConnectionInfo> all = new ArrayList<>();
          ports.values().forEach(port -> port.forEachSession(all::add));
          all.removeIf(session -> !ofService.test(session.service()));
          return all;
        });
  }

  /** The clients that allow-lists have refused last, by service name. */
  public Map<String, List<RefusedClient>> refusedClients() {
    return callOnHost(
        () -> {
          Map<String, List<RefusedClient>> all = new HashMap<>();
          for (PublishedPort port : ports.values()) {
            all.computeIfAbsent(port.desired.serviceName(), _ -> new ArrayList<>())
                .addAll(port.allowList.refused.list(port.desired));
          }
          return all;
        });
  }

  /** Reports each connection that opens or ends; {@code watcher} must not block. */
  public void watch(Consumer<ConnectionInfo> watcher) {
    loops.watchers().add(watcher);
  }

  public void unwatch(Consumer<ConnectionInfo> watcher) {
    loops.watchers().remove(watcher);
  }

  public List<Executor> loops() {
    return loops.executors();
  }

  /**
   * Counts since {@link #open} by {@link IngressCounter#label}, and the gauges {@link #CARRIED_NOW}
   * and {@link #CARRIED_LIMIT}.
   */
  public Map<String, Long> counters() {
    Map<String, Long> all = loops.counters().snapshot();
    all.put(CARRIED_NOW, (long) limiter.open());
    all.put(CARRIED_LIMIT, (long) limiter.limit());
    return all;
  }

  /** Refuses new TCP connections, for good. Those that have begun go on, and so does UDP. */
  public void stopListening() {
    runOnHost(
        () -> {
          stopping = true;
          ports.values().forEach(PublishedPort::refuse);
          ports.values().forEach(port -> port.health.stopping());
          keeper.settle();
        });
  }

  /**
   * Prepares for the next process: accepts no more, so new connections and datagrams wait in the
   * kept sockets. What is still open at {@link #close} is left to the next process ({@link
   * Handover}).
   */
  public void handOver() {
    runOnHost(
        () -> {
          handedOver = true;
          ports.values().forEach(PublishedPort::pause);
        });
  }

  /**
   * Resets all connections and closes all ports, except after {@link #handOver}. If {@link #apply}
   * was never called, the sockets of the last process stay for the next one.
   */
  @Override
  public void close() {
    retries.finish();
    runOnHost(this::closePorts);
    host.shutdownNow();
    loops.close();
  }

  private void closePorts() {
    if (!applied) {
      crashed.close();
      return;
    }
    heldConnections.close(); // first, so that no connection is resumed twice
    if (handedOver) {
      keeper.settle();
      HandoverWriter handover = new HandoverWriter();
      ports.values().forEach(port -> port.handOver(handover));
      loops.onEach(loop -> loop.forEach(connection -> connection.handOver(handover)));
      handover.leaveTo(keeper);
      ports.values().forEach(PublishedPort::release);
    } else {
      applyOnHostThread(List.of(), _ -> false);
    }
  }
}
