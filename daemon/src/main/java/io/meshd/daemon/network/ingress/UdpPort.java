package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.dataplane.sys.socket.DualUdpSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One published UDP port on this node. It stays bound, but receives only while there is a ready
 * backend; else the kernel tells clients that the port is unreachable. All methods are called by
 * the host thread only.
 */
final class UdpPort extends PublishedPort {
  /** Prefix of the socket's name in the keeper; VXLAN's socket is named by address and port. */
  private static final String PREFIX = "port\t";

  private final ConnectionShares limiter;
  private final HandoverReader handover;
  private final PortAddresses<Held> addresses = new PortAddresses<>(Held::new, this::bind);

  UdpPort(
      IngressPort desired,
      ProxyLoops loops,
      ConnectionShares limiter,
      SocketKeeper keeper,
      InetAddress main,
      HandoverReader handover) {
    super(desired, loops, keeper, main);
    this.limiter = limiter;
    this.handover = handover;
  }

  /** The name under which the keeper holds the socket for all addresses. */
  static String socketName(IngressPort port) {
    return PREFIX + BindError.portLabel(port);
  }

  /** The port on one address of this node, or on all. */
  private final class Held implements PortAddresses.Sockets {
    private final String name;
    private final DualUdpSocket socket;
    private final UdpServer server;

    Held(@Nullable String address, String suffix) throws IOException {
      name = socketName(desired) + suffix;
      socket = new DualUdpSocket(keeper.takeOr(name, () -> bind(address, desired.publishedPort())));
      server = serve();
    }

    private UdpServer serve() {
      try {
        UdpServer made =
            UdpServer.open(
                loops.nextForHandles(),
                socket,
                pool,
                health.shortage(),
                allowList,
                loops.counters(),
                preservation,
                limiter,
                loops.sourcePorts());
        made.start(handover, name, desired.backends());
        return made;
      } catch (RuntimeException | Error e) {
        keeper.drop(name); // else nobody would close the socket, and the port stay taken
        socket.close();
        throw e;
      }
    }

    /** The keeper's process may hold the socket longer: clients must hear that nobody answers. */
    @Override
    public void unpublish() {
      try {
        socket.deaf(true);
      } catch (IOException e) {
        log.warn(
            "cannot stop receiving on unpublished port {}; its datagrams may be dropped"
                + " without an ICMP error: {}",
            BindError.portLabel(desired),
            e.getMessage());
      }
      keeper.drop(name);
      server.shutDown();
    }
  }

  @Override
  PortAddresses<?> addresses() {
    return addresses;
  }

  @Override
  void update() throws IOException {
    boolean preserved = preservation.isEnabled();
    preservation.apply(desired);
    int version = pool.version();
    boolean givesUpSource = pool.givesUpSource(desired.backends());
    pool.replace(desired.backends(), desired.balancing());
    if (version != pool.version()) {
      addresses.sockets().forEach(held -> held.server.keepOnly(desired.backends()));
    }
    if (preserved != preservation.isEnabled() || givesUpSource) {
      addresses.sockets().forEach(held -> held.server.restart());
    }
    addresses.hold(desired, main);
    for (Held held : addresses.sockets()) {
      held.socket.deaf(pool.size() == 0);
    }
  }

  @Override
  void endUnlisted() {
    addresses.sockets().forEach(held -> held.server.endUnlisted());
  }

  private int bind(@Nullable String ip, int port) throws IOException {
    byte[] address = ip == null ? null : InetAddress.ofLiteral(ip).getAddress();
    return DualUdpSocket.bind(address, port, desired.floating()).fd();
  }

  @Override
  long hash(InetAddress client) {
    return Client.hash(client);
  }

  @Override
  PortStatus.Usage usage() {
    return addresses.sockets().stream()
        .map(held -> held.server.usage())
        .reduce(new PortStatus.Usage(0, 0, 0, 0), PortStatus.Usage::plus);
  }

  @Override
  void forEachSession(Consumer<ConnectionInfo> visitor) {
    for (Held held : addresses.sockets()) {
      held.server.forEachSession(BindError.portLabel(desired), desired.serviceName(), visitor);
    }
  }

  /** Sessions stay, to relay the answers to earlier datagrams. */
  @Override
  void pause() {
    addresses.sockets().forEach(held -> held.server.pause());
  }

  @Override
  void handOver(HandoverWriter to) {
    addresses.sockets().forEach(held -> held.server.handOver(to, held.name));
  }

  @Override
  void release() {
    addresses.sockets().forEach(held -> held.server.shutDown());
    addresses.forget();
  }

  @Override
  void unpublish() {
    preservation.end();
    addresses.unpublish();
  }
}
