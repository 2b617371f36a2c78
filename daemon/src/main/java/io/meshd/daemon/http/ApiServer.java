package io.meshd.daemon.http;

import io.meshd.api.Paths;
import io.meshd.daemon.host.epoll.HalfCloseIoHandler;
import io.meshd.daemon.host.socket.SmallSegments;
import io.meshd.dataplane.loop.EventLoopGuard;
import io.meshd.dataplane.loop.IdleLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.UnixChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1.1 server. {@link #openUnix} listens for the node's own users, {@link #openForClients}
 * for users with a certificate, {@link #openTls} for the cluster's nodes, {@link #openPlain} for
 * anyone. All listeners share {@link #routes}; {@link Routes.Access} says which of them serves a
 * route.
 */
public final class ApiServer implements AutoCloseable {

  /**
   * @param headers of every response; a handler may replace them
   * @param oldestVersion the lowest {@code /vX.Y} that is served, 1.24
   * @param newestVersion the highest, 1.47
   * @param idle time after which a connection without a running exchange is closed
   */
  public record Settings(
      Map<String, String> headers, String oldestVersion, String newestVersion, Duration idle) {}

  /**
   * Limit of the request line, and of all headers: Go's for both. Clients put IDs of many services
   * into one query.
   */
  private static final int MAX_HEAD = 1 << 20;

  /** The same for unauthenticated peers. */
  private static final int MAX_UNAUTHENTICATED_HEAD = 16 << 10;

  private static final int MAX_DISCOVERY_CONNECTIONS = 1024;
  private static final int MAX_CHUNK = 64 << 10;

  private static final int KEEP_IDLE_SECONDS = 30;
  private static final int KEEP_INTERVAL_SECONDS = 10;
  private static final int KEEP_PROBES = 3;

  private final Settings settings;
  private final ApiVersions versions;
  private final RouteTable routes = new RouteTable();
  private final BodyBudget bodies = new BodyBudget(Runtime.getRuntime().maxMemory());
  private final MultiThreadIoEventLoopGroup loops =
      EventLoopGuard.newGroup(
          "the API",
          2,
          new DefaultThreadFactory("meshd-http", true),
          HalfCloseIoHandler.newFactory());

  /** Loops with channels; the others have no thread yet. */
  private final Set<EventLoop> usedLoops = ConcurrentHashMap.newKeySet();

  private final LongAdder refusedUsers = new LongAdder();

  /** Runs signatures and key agreements, which would delay other connections on the event loops. */
  private final ExecutorService tlsTasks =
      Executors.newFixedThreadPool(2, new DefaultThreadFactory("meshd-tls", true));

  /** The same for the API over TCP, where a flood must not delay the nodes' handshakes. */
  private final ExecutorService clientTlsTasks =
      Executors.newSingleThreadExecutor(new DefaultThreadFactory("meshd-api-tls", true));

  private final RefusalLog clientRefusals = new RefusalLog("api");
  private final RefusalLog controlRefusals = new RefusalLog("control");
  private final RefusalLog healthRefusals = new RefusalLog("health");
  private final MemberAddresses members = new MemberAddresses();
  private @Nullable Listener unix;
  private @Nullable UnixSocketFile socketFile;
  private final Map<Path, Listener> lasting = new HashMap<>();
  private volatile @Nullable Listener tls;
  private @Nullable Listener plain;
  private @Nullable Listener clients;
  private boolean unixHeld;

  /**
   * How a listener treats its connections.
   *
   * @param forUsers whether the peers are {@link Caller.Local}
   * @param engines make the TLS side of a connection; null without TLS
   * @param protocols other protocols than HTTP by ALPN name, with the code that takes over
   * @param limiter null on the unix socket
   * @param peers identifies the peer of a connection
   * @param refusal the error for every request of a connection, or null to serve them
   * @param discovery see {@link SocketScope#DISCOVERY}
   */
  private record ListenerOptions(
      boolean forUsers,
      @Nullable Supplier<SSLEngine> engines,
      Map<String, Consumer<Channel>> protocols,
      @Nullable ConnectionLimiter limiter,
      Function<Channel, Caller> peers,
      Function<Channel, RequestReader.@Nullable Malformed> refusal,
      boolean discovery) {}

  private record Listener(
      Channel channel, ChannelGroup connections, @Nullable ConnectionLimiter limiter) {
    void close() {
      channel.close().awaitUninterruptibly();
      connections.close().awaitUninterruptibly();
    }
  }

  public ApiServer(Settings settings) {
    this.settings = settings;
    this.versions = new ApiVersions(settings.oldestVersion(), settings.newestVersion());
  }

  public Routes routes() {
    return routes;
  }

  /**
   * Listens on a unix socket, for root and the group {@code meshd} (mode 0660, or 0600 where there
   * is no such group). Replaces a socket file that no process serves.
   *
   * @throws IOException with a sentence when another process serves it or it cannot be created
   */
  public void openUnix(Path path) throws IOException {
    openUnix(path, UnixSocketFile.GROUP);
  }

  /** Unix sockets that are opened from now on accept no connection until {@link #acceptUnix}. */
  public synchronized void holdUnix() {
    unixHeld = true;
  }

  /** Ends {@link #holdUnix}, and serves the clients that have waited in the kernel's queue. */
  public synchronized void acceptUnix() {
    unixHeld = false;
    Stream.concat(Stream.ofNullable(unix), lasting.values().stream())
        .forEach(listener -> listener.channel().config().setAutoRead(true));
  }

  /** Listens on a unix socket for root and the given group. */
  public synchronized void openUnix(Path path, String group) throws IOException {
    if (unix != null) {
      throw new IllegalStateException("the unix socket is already open");
    }
    UnixSocketFile file = new UnixSocketFile(path, group);
    unix = bind(file, SocketScope.FULL);
    socketFile = file;
  }

  /**
   * Listens on another unix socket, whose file stays when this server closes. It works again as
   * soon as the next process listens on the same socket, so it can be mounted into containers.
   *
   * @param group whose processes may use it besides root
   * @param earlier descriptor of the socket that is bound to the path already; empty for a new one
   * @return the listening descriptor, which this server closes; the caller keeps a copy of it
   */
  public synchronized int openLasting(
      Path path, String group, OptionalInt earlier, SocketScope scope) throws IOException {
    if (lasting.containsKey(path)) {
      throw new IllegalStateException("the persistent unix socket is already open");
    }
    UnixSocketFile file = new UnixSocketFile(path, group);
    Listener listener =
        earlier.isPresent() ? adopt(file, earlier.getAsInt(), scope) : bind(file, scope);
    lasting.put(path, listener);
    return ((UnixChannel) listener.channel()).fd().intValue();
  }

  private Listener bind(UnixSocketFile file, SocketScope scope) throws IOException {
    file.prepare();
    AtomicReference<@Nullable SocketUsers> users = new AtomicReference<>();
    Listener listener =
        open(
            server ->
                server
                    .channel(EpollServerDomainSocketChannel.class)
                    .option(ChannelOption.AUTO_READ, !unixHeld)
                    .bind(new DomainSocketAddress(file.bindPath().toFile())),
            file.toString(),
            local(users, scope));
    users.set(new SocketUsers(file.path(), file.restrict(), refusedUsers));
    file.publish();
    return listener;
  }

  /** Accepts on a socket that an earlier process has bound to the file. */
  private Listener adopt(UnixSocketFile file, int descriptor, SocketScope scope)
      throws IOException {
    SocketUsers users = new SocketUsers(file.path(), file.group(), refusedUsers);
    return open(
        server ->
            server
                .channelFactory(() -> new EpollServerDomainSocketChannel(descriptor, true))
                .option(ChannelOption.AUTO_READ, !unixHeld)
                .register(),
        file.toString(),
        local(new AtomicReference<>(users), scope));
  }

  private static ListenerOptions local(
      AtomicReference<@Nullable SocketUsers> users, SocketScope scope) {
    return new ListenerOptions(
        true,
        null,
        Map.of(),
        null,
        channel -> CallerIdentity.local(channel, scope != SocketScope.FULL),
        channel -> refusal(users, channel),
        scope == SocketScope.DISCOVERY);
  }

  /** The refusal, or null. {@code users} is set before the socket gets its public name. */
  private static RequestReader.@Nullable Malformed refusal(
      AtomicReference<@Nullable SocketUsers> users, Channel channel) {
    SocketUsers known = users.get();
    return known == null
        ? new RequestReader.Malformed(403, "this socket is not open yet")
        : known.refusal(channel);
  }

  /** The event loops, one thread each. */
  public List<Executor> loops() {
    List<Executor> all = new ArrayList<>();
    loops.forEach(all::add);
    return all;
  }

  /**
   * The refused connections {@code api.socket.refused}, {@code api.refused.REASON} (TCP), {@code
   * control.refused.REASON} (:2377) and {@code health.refused.REASON} (without TLS), and {@code
   * control.strangers}, the connections on :2377 that are not authenticated yet.
   */
  public synchronized Map<String, Long> counters() {
    Map<String, Long> counters = new TreeMap<>(controlRefusals.counters());
    counters.putAll(healthRefusals.counters());
    counters.putAll(clientRefusals.counters());
    counters.put("api.socket.refused", refusedUsers.sum());
    ConnectionLimiter limiter = tls == null ? null : tls.limiter();
    if (limiter != null) {
      counters.put("control.strangers", (long) limiter.unauthenticated());
    }
    return counters;
  }

  /**
   * Listens with TLS for the cluster's nodes, and serves other protocols besides HTTP.
   *
   * @param engines request client certificates but do not require them: a joining node has none
   * @param authorizer decides which certificates are accepted
   * @param protocols ALPN name to the code that takes over a channel whose client chose it. It runs
   *     on the channel's event loop after the handshake, with only TLS in the pipeline, and must
   *     check the peer's identity itself
   * @return the bound address, with the port that was chosen for port 0
   * @throws IOException with a complete sentence when the address is in use or not this host's
   */
  public InetSocketAddress openTls(
      InetSocketAddress address,
      Supplier<SSLEngine> engines,
      PeerAuthorizer authorizer,
      Map<String, Consumer<Channel>> protocols)
      throws IOException {
    return openTls(address, engines, authorizer, protocols, ConnectionLimits.ORDINARY);
  }

  /** Listens with TLS and with the given connection limits. */
  public synchronized InetSocketAddress openTls(
      InetSocketAddress address,
      Supplier<SSLEngine> engines,
      PeerAuthorizer authorizer,
      Map<String, Consumer<Channel>> protocols,
      ConnectionLimits limits)
      throws IOException {
    if (tls != null) {
      throw new IllegalStateException("the TLS listener is already open");
    }
    String name = address.getHostString() + ":" + address.getPort();
    ConnectionLimiter limiter = new ConnectionLimiter(controlRefusals, limits, authorizer, members);
    Listener listener =
        open(
            server -> bindTcp(server.option(SmallSegments.OPTION, SmallSegments.MSS), address),
            name,
            new ListenerOptions(
                false, engines, protocols, limiter, limiter::peer, _ -> null, false));
    tls = listener;
    return (InetSocketAddress) listener.channel().localAddress();
  }

  /**
   * Listens with TLS for users, who get the routes of the socket that tasks mount.
   *
   * @param engines must require a client certificate, and verify it
   * @throws IOException with a sentence when the address is in use or not this host's
   */
  public synchronized void openForClients(InetSocketAddress address, Supplier<SSLEngine> engines)
      throws IOException {
    if (clients != null) {
      throw new IllegalStateException("the listener for clients is already open");
    }
    ConnectionLimiter limiter =
        new ConnectionLimiter(
            clientRefusals,
            ConnectionLimits.CLIENTS,
            PeerAuthorizer::anyUser,
            new MemberAddresses());
    Function<Channel, Caller> peers =
        channel -> {
          if (limiter.peer(channel) instanceof Caller.Certified client) {
            return client;
          }
          throw new ApiException(403, "this port requires a client certificate");
        };
    clients =
        open(
            server -> bindTcp(server, address),
            address.getHostString() + ":" + address.getPort(),
            new ListenerOptions(true, engines, Map.of(), limiter, peers, _ -> null, false));
  }

  /** Closes the connections of {@link #openForClients}, with their streams. */
  public synchronized void disconnectClients() {
    if (clients != null) {
      // After close() the group would close all later connections too.
      clients.connections().disconnect().awaitUninterruptibly();
    }
  }

  /** Closes the listener of {@link #openForClients} and its connections; it can be opened again. */
  public synchronized void closeForClients() {
    if (clients != null) {
      clients.close();
      clients = null;
    }
  }

  /**
   * Listens without TLS. Peers have no certificate, so only routes open to {@link
   * Routes.Access#ANYONE} are served.
   *
   * @throws IOException with a sentence when the address is in use or not this host's
   */
  public synchronized InetSocketAddress openPlain(InetSocketAddress address) throws IOException {
    if (plain != null) {
      throw new IllegalStateException("the plain listener is already open");
    }
    String name = address.getHostString() + ":" + address.getPort();
    Listener listener =
        open(
            server -> bindTcp(server, address),
            name,
            new ListenerOptions(
                false,
                null,
                Map.of(),
                new ConnectionLimiter(
                    healthRefusals, ConnectionLimits.PLAIN, null, new MemberAddresses()),
                CallerIdentity::anyone,
                _ -> null,
                false));
    plain = listener;
    return (InetSocketAddress) listener.channel().localAddress();
  }

  /** The kernel closes connections whose peer is gone, as after a power failure. */
  private static ChannelFuture bindTcp(ServerBootstrap server, InetSocketAddress address) {
    return server
        .channel(EpollServerSocketChannel.class)
        .childOption(ChannelOption.SO_KEEPALIVE, true)
        .childOption(EpollChannelOption.TCP_KEEPIDLE, KEEP_IDLE_SECONDS)
        .childOption(EpollChannelOption.TCP_KEEPINTVL, KEEP_INTERVAL_SECONDS)
        .childOption(EpollChannelOption.TCP_KEEPCNT, KEEP_PROBES)
        .bind(address);
  }

  /**
   * Closes the connections, with their streams, of nodes that were removed or changed their role.
   */
  public void recheck() {
    Listener listener = tls;
    if (listener != null && listener.limiter() != null) {
      listener.limiter().recheck(listener.connections());
    }
  }

  /** Sets the nodes' addresses by node ID. Each has its own share of the TLS listener's limits. */
  public void setMembers(Map<String, Set<InetAddress>> addresses) {
    members.set(addresses);
  }

  /** Closes the TLS listener and its connections; it can be opened again. */
  public synchronized void closeTls() {
    if (tls != null) {
      tls.close();
      tls = null;
    }
  }

  /**
   * @param start binds or registers the server channel
   */
  private Listener open(
      Function<ServerBootstrap, ChannelFuture> start, String name, ListenerOptions options)
      throws IOException {
    ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    ContainerConnections containers = new ContainerConnections();
    ServerBootstrap server =
        new ServerBootstrap()
            .group(loops)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childOption(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(64 << 10, 256 << 10))
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    use(channel.eventLoop());
                    ConnectionLimiter limiter = options.limiter();
                    if (options.discovery()
                        && (connections.size() >= MAX_DISCOVERY_CONNECTIONS
                            || !containers.admit(channel))) {
                      refusedUsers.increment();
                      var _ = channel.close();
                    } else if (limiter == null || limiter.admit(channel)) {
                      connections.add(channel);
                      prepare(channel, options);
                    }
                  }
                });
    ChannelFuture bound = start.apply(server).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException("cannot listen on %s: %s".formatted(name, reason(bound.cause())));
    }
    use(bound.channel().eventLoop());
    return new Listener(bound.channel(), connections, options.limiter());
  }

  private void use(EventLoop loop) {
    if (usedLoops.add(loop)) {
      IdleLoops.letSleep(loop);
    }
  }

  private void prepare(Channel channel, ListenerOptions options) {
    Supplier<SSLEngine> engines = options.engines();
    ConnectionLimiter limiter = options.limiter();
    ChannelPipeline pipeline = channel.pipeline();
    if (channel instanceof EpollSocketChannel tcp) {
      VanishedPeerWatch.start(tcp);
    }
    if (engines != null && limiter != null) {
      HandshakeTasks tasks =
          new HandshakeTasks(channel, options.forUsers() ? clientTlsTasks : tlsTasks);
      SslHandler handler = new SslHandler(engines.get(), tasks);
      handler.setHandshakeTimeoutMillis(0); // HandshakeWatch has the limit
      pipeline.addLast(tasks, handler, new HandshakeWatch(limiter));
      if (options.forUsers()) {
        pipeline.addFirst(new LingeringClose(handler.handshakeFuture()));
        pipeline.addLast(new TlsHalfClose());
      }
    }
    RequestDeadline deadline = limiter == null ? null : new RequestDeadline(limiter);
    boolean oneRequest = engines != null;
    List<ChannelHandler> http = new ArrayList<>();
    if (deadline != null) {
      http.add(deadline);
    }
    boolean discovery = options.discovery();
    http.add(codec(limiter == null && !discovery));
    http.add(
        new RequestReader(
            options.refusal().apply(channel),
            deadline,
            () ->
                discovery || (oneRequest && limiter != null && limiter.isUnauthenticated(channel)),
            options.forUsers() && !discovery ? this::isForFallback : (_, _) -> false,
            limiter == null ? this::isRestore : _ -> false));
    http.add(new IdleStateHandler(0, 0, settings.idle().toMillis(), TimeUnit.MILLISECONDS));
    http.add(
        new HttpConnection(channel, settings, routes, bodies, options.peers(), limiter, discovery));
    if (!options.protocols().isEmpty()) {
      pipeline.addLast(new ProtocolSwitch(options.protocols(), http));
    }
    pipeline.addLast(http.toArray(ChannelHandler[]::new));
  }

  /**
   * @param known whether the peer is a user of the node or an authenticated node
   */
  static HttpServerCodec codec(boolean known) {
    int head = known ? MAX_HEAD : MAX_UNAUTHENTICATED_HEAD;
    return new HttpServerCodec(
        new HttpDecoderConfig()
            .setMaxInitialLineLength(head)
            .setMaxHeaderSize(head)
            .setMaxChunkSize(MAX_CHUNK));
  }

  /** Whether the fallback handler gets the request, which reads the body itself. */
  private boolean isForFallback(String method, String target) {
    try {
      return routes.fallback(method, path(target)) != null;
    } catch (ApiException _) {
      return false; // bad version or escape: refused after the body was read
    }
  }

  private boolean isRestore(String target) {
    try {
      return path(target).equals(Paths.RESTORE);
    } catch (ApiException _) {
      return false; // bad version
    }
  }

  /** The target's path, without the API's version. */
  private String path(String target) {
    int question = target.indexOf('?');
    return versions.split(question < 0 ? target : target.substring(0, question)).path();
  }

  /** Netty prefixes the system's words: bind(..) failed with error(-98): Address already in use. */
  private static String reason(@Nullable Throwable cause) {
    String text = cause == null ? "" : String.valueOf(cause.getMessage());
    return text.substring(text.lastIndexOf(": ") + 1).strip();
  }

  /** Closes all listeners and connections, and removes the file of {@link #openUnix}. */
  @Override
  public synchronized void close() throws IOException {
    closeTls();
    closeForClients();
    if (plain != null) {
      plain.close();
      plain = null;
    }
    if (unix != null) {
      unix.close();
      unix = null;
    }
    lasting.values().forEach(Listener::close);
    lasting.clear();
    if (socketFile != null) {
      socketFile.remove();
      socketFile = null;
    }
    tlsTasks.shutdownNow();
    clientTlsTasks.shutdownNow();
    loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(3, TimeUnit.SECONDS);
  }
}
