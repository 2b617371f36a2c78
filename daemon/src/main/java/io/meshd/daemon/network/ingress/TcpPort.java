package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.net.InetAddress;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A published TCP port. Without a ready backend it does not listen, so the kernel refuses. After
 * the last backend has left it listens a little longer, because another one may be on its way. Nor
 * does it listen while the {@link ServerWatch} finds no server in the tasks.
 */
final class TcpPort extends PublishedPort {
  // Suffixes of the names under which the keeper holds the port's sockets.
  private static final String RESERVED = " reserved";
  private static final String LISTENING = " listening";

  private final PortContext context;

  /** By service name: another service may take the port over. */
  private final Function<String, ServerWatch> watches;

  private boolean lacksServer;
  private final PortAddresses<Held> addresses =
      new PortAddresses<>(
          Held::new, (address, port) -> HostSockets.reserve(address, port, desired.floating()));

  TcpPort(
      IngressPort desired,
      ProxyLoops loops,
      ConnectionShares limiter,
      SocketKeeper keeper,
      InetAddress main,
      Function<String, ServerWatch> watches) {
    super(desired, loops, keeper, main);
    this.watches = watches;
    context =
        new PortContext(limiter, pool, allowList, preservation, loops.limits(), health.shortage());
  }

  /** The port on one address of this node, or on all. */
  private final class Held implements PortAddresses.Sockets {
    private final @Nullable String address;
    private final String name;
    private final int reservation;
    private @Nullable Listener listener;

    Held(@Nullable String address, String suffix) throws IOException {
      this.address = address;
      name = BindError.portLabel(desired) + suffix;
      reservation =
          keeper.takeOr(
              name + RESERVED,
              () -> HostSockets.reserve(address, desired.publishedPort(), desired.floating()));
    }

    void listen() throws IOException {
      if (listener == null) {
        int listening =
            keeper.takeOr(
                name + LISTENING,
                () -> HostSockets.listen(address, desired.publishedPort(), desired.floating()));
        listener = serve(listening);
        loops.counters().count(IngressCounter.LISTEN_OPENED);
      }
    }

    private Listener serve(int listening) {
      try {
        return Listener.open(listening, context, loops);
      } catch (RuntimeException | Error e) {
        // Else nobody would close the socket, and the port stay taken.
        keeper.drop(name + LISTENING);
        Libc.close(listening);
        throw e;
      }
    }

    void stopListening() {
      if (listener != null) {
        keeper.drop(name + LISTENING);
        listener.close();
        listener = null;
        loops.counters().count(IngressCounter.LISTEN_CLOSED);
      }
    }

    void refuse() {
      if (listener != null && !listener.refuse()) {
        stopListening();
      }
    }

    void pause() {
      if (listener != null) {
        listener.pause();
      }
    }

    void release() {
      if (listener != null) {
        listener.release();
      }
      Libc.close(reservation);
    }

    @Override
    public void unpublish() {
      stopListening();
      keeper.drop(name + RESERVED);
      Libc.close(reservation);
    }
  }

  PortContext context() {
    return context;
  }

  @Override
  PortAddresses<?> addresses() {
    return addresses;
  }

  @Override
  void update() throws IOException {
    boolean preserved = preservation.isEnabled();
    ServerWatch watch = watches.apply(desired.serviceName());
    lacksServer = watch.findsNoServer(isListening());
    context.use(desired, watch::doubt);
    if (preserved && !preservation.isEnabled()) {
      resetPreserved();
    }
    addresses.hold(desired, main);
    if (lacksServer && watch.mayClose()) {
      stopListening();
    } else if (pool.size() > 0) {
      for (Held held : addresses.sockets()) {
        held.listen();
      }
    } else if (!context.expectsBackend()) {
      stopListening();
    }
  }

  /** By name, to include connections from an earlier publication of this port. */
  @Override
  void endUnlisted() {
    String name = BindError.portLabel(desired);
    loops.onEach(_ -> {}); // a client that the old list admitted may be on its way to another loop
    loops.onEach(loop -> loop.forEach(connection -> connection.resetUnlisted(name, allowList)));
  }

  @Override
  boolean isWaiting() {
    return pool.size() == 0 && isListening();
  }

  boolean isListening() {
    return addresses.sockets().stream().anyMatch(held -> held.listener != null);
  }

  /** The name under which the keeper holds the listening socket for all addresses. */
  static String listenerName(IngressPort port) {
    return BindError.portLabel(port) + LISTENING;
  }

  @Override
  boolean lacksServer() {
    return lacksServer;
  }

  /** Opens or closes the port if its {@link ServerWatch} has another result by now. */
  void followServer() {
    if (lacksServer != watches.apply(desired.serviceName()).findsNoServer(isListening())) {
      apply(desired);
    }
  }

  @Override
  long hash(InetAddress client) {
    return Client.hash(client);
  }

  @Override
  PortStatus.Usage usage() {
    return context.usage();
  }

  @Override
  void unpublish() {
    stopListening();
    preservation.end();
    addresses.unpublish();
  }

  /** Resets connections with their client's address: their replies are no longer routed here. */
  void resetPreserved() {
    loops.onEach(loop -> loop.resetPreserved(context));
  }

  @Override
  void pause() {
    addresses.sockets().forEach(Held::pause);
  }

  @Override
  void release() {
    addresses.sockets().forEach(Held::release);
    addresses.forget();
  }

  @Override
  void refuse() {
    addresses.sockets().forEach(Held::refuse);
  }

  private void stopListening() {
    addresses.sockets().forEach(Held::stopListening);
  }
}
