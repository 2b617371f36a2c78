package io.meshd.daemon.network.dns;

import io.meshd.dataplane.loop.EventLoopGuard;
import io.meshd.dataplane.loop.IdleLoops;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.ipam.Cidr;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.FastThreadLocalThread;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Serves the names of networks on their gateway addresses. For clients without a network it
 * forwards queries on another address.
 *
 * <p>Threads. One event loop runs in the node namespace and has the listeners of the networks.
 * Another runs in the namespace of the caller of {@link #open} and has the listeners for clients
 * without a network, and those in containers. It also asks the resolvers. Calls come from one
 * thread at a time.
 */
public final class NameServer implements AutoCloseable {
  private final int port;
  private final MultiThreadIoEventLoopGroup inside;
  private final MultiThreadIoEventLoopGroup outside;
  private final QueryRouter router;
  private final DnsCounters counters = new DnsCounters();

  /** By gateway address. */
  private final Map<String, NameListener> listeners = new HashMap<>();

  private final NameSockets sockets;

  /** Part of the sockets' names, since they are useless in another namespace. */
  private final String namespace;

  private final TimeLimits limits;

  private NameServer(
      int port,
      ThreadFactory inner,
      Supplier<List<String>> resolvers,
      DescriptorKeeper keeper,
      TimeLimits limits) {
    this.port = port;
    this.limits = limits;
    this.sockets = new NameSockets(keeper, "names");
    this.inside = group(inner);
    this.namespace =
        inside
            .next()
            .submit(() -> Files.readSymbolicLink(Path.of("/proc/thread-self/ns/net")).toString())
            .syncUninterruptibly()
            .getNow();
    this.outside = group(Thread.ofPlatform().daemon().name("names-outside").factory());
    this.router = new QueryRouter(outside.next(), resolvers, counters, limits);
  }

  /**
   * Starts without listeners. Call it on a thread of the host namespace.
   *
   * @param port of the listeners at gateways, 53
   * @param nodeNamespaceThreads makes threads that run in the node namespace from their first
   *     instruction to their last
   * @param resolvers the node's upstream resolvers; read for each query
   * @param keeper keeps the sockets across restarts, so that queries wait for the next process
   */
  public static NameServer open(
      int port,
      ThreadFactory nodeNamespaceThreads,
      Supplier<List<String>> resolvers,
      DescriptorKeeper keeper) {
    return open(port, nodeNamespaceThreads, resolvers, keeper, TimeLimits.ORDINARY);
  }

  /** Starts with other limits. */
  static NameServer open(
      int port,
      ThreadFactory nodeNamespaceThreads,
      Supplier<List<String>> resolvers,
      DescriptorKeeper keeper,
      TimeLimits limits) {
    return new NameServer(port, nodeNamespaceThreads, resolvers, keeper, limits);
  }

  private static MultiThreadIoEventLoopGroup group(ThreadFactory threads) {
    ThreadFactory fast =
        task -> threads.newThread(() -> FastThreadLocalThread.runWithFastThreadLocal(task));
    MultiThreadIoEventLoopGroup group =
        EventLoopGuard.newGroup("DNS", 1, fast, EpollIoHandler.newFactory());
    // Starts the thread now, because it inherits the namespace of the thread that starts it.
    EventLoop loop = group.next();
    loop.submit(() -> {}).syncUninterruptibly();
    IdleLoops.letSleep(loop);
    return group;
  }

  /**
   * Listens on exactly these gateways, each at most once in the list.
   *
   * @throws IOException names each address that cannot be bound; the other listeners are as
   *     requested
   */
  public void apply(List<NetworkNames> networks) throws IOException {
    Map<String, NetworkNames> wanted = new HashMap<>();
    networks.forEach(names -> wanted.put(names.gateway(), names));
    Iterator<Map.Entry<String, NameListener>> held = listeners.entrySet().iterator();
    while (held.hasNext()) {
      Map.Entry<String, NameListener> entry = held.next();
      if (!wanted.containsKey(entry.getKey())) {
        entry.getValue().close();
        held.remove();
      }
    }
    List<String> problems = new ArrayList<>();
    for (NetworkNames names : networks) {
      QueryHandler.Clients clients = QueryHandler.clientsOf(names);
      NameListener listener = listeners.get(names.gateway());
      if (listener != null) {
        listener.setClients(clients);
        continue;
      }
      try {
        InetSocketAddress address =
            new InetSocketAddress(InetAddress.ofLiteral(names.gateway()), port);
        listeners.put(
            names.gateway(),
            new NameListener(
                inside.next(),
                null,
                sockets,
                names.gateway() + " in " + namespace,
                address,
                clients,
                router,
                counters,
                limits.idleSeconds()));
      } catch (IOException e) {
        counters.count(DnsCounter.BIND_FAILED);
        problems.add(e.getMessage());
      }
    }
    if (!networks.isEmpty()) {
      sockets.dropUntaken();
    }
    if (!problems.isEmpty()) {
      throw new IOException(String.join("; ", problems));
    }
  }

  /** Ports that the kernel chose for a listener of {@link #listenForOutside}. */
  record OutsidePorts(int udp, int tcp) {}

  /**
   * Forwards queries from clients without a network, in the host's namespace, until {@link #close}.
   *
   * @param address to listen on, at free ports
   * @param subnet of the clients, IPv4 CIDR
   */
  OutsidePorts listenForOutside(String address, String subnet) throws IOException {
    Cidr bounds = Cidr.parse(subnet);
    NameListener listener =
        new NameListener(
            outside.next(),
            null,
            sockets,
            address + " of " + subnet,
            new InetSocketAddress(InetAddress.ofLiteral(address), 0),
            from ->
                bounds.contains(QueryHandler.bits(from))
                    ? DnsClient.withoutZones(from.getHostAddress())
                    : null,
            router,
            counters,
            limits.idleSeconds());
    return new OutsidePorts(listener.udpPort(), listener.tcpPort());
  }

  /** Listens on free ports in a container's network namespace; any thread. */
  NameListener listenInContainer(Path sandbox, NameSockets kept, QueryHandler.Clients clients)
      throws IOException {
    return new NameListener(
        outside.next(),
        sandbox,
        kept,
        sandbox.toString(),
        new InetSocketAddress(InetAddress.ofLiteral(EngineForwarder.ADDRESS), 0),
        clients,
        router,
        counters,
        limits.idleSeconds());
  }

  QueryRouter router() {
    return router;
  }

  /**
   * Tasks and containers that exceeded their limit for waiting upstream queries, since {@link
   * #open}.
   */
  List<LimitedClient> limitedClients() {
    return router.limitedClients();
  }

  List<EmptyLookup> emptyLookups() {
    return counters.emptyLookups();
  }

  /** Counts since {@link #open}, by {@link DnsCounter#label}. */
  public Map<String, Long> counters() {
    return counters.snapshot();
  }

  /** Ends all listeners, but the keeper keeps their sockets. Waits 5 s at most for the threads. */
  @Override
  public void close() {
    Future<?> insideEnd = inside.shutdownGracefully(0, 2, TimeUnit.SECONDS);
    Future<?> outsideEnd = outside.shutdownGracefully(0, 2, TimeUnit.SECONDS);
    insideEnd.awaitUninterruptibly(5, TimeUnit.SECONDS);
    outsideEnd.awaitUninterruptibly(5, TimeUnit.SECONDS);
  }
}
