package io.meshd.dataplane.underlay;

import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.LightTraffic;
import io.meshd.dataplane.PathTiming;
import io.meshd.dataplane.Underlay;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.sys.bpf.VxlanSocketFilter;
import io.meshd.dataplane.sys.socket.SocketChoice;
import io.meshd.dataplane.sys.socket.UdpSocket;
import io.meshd.dataplane.underlay.SendingPorts.Use;
import io.meshd.dataplane.vxlan.PathTable;
import io.meshd.dataplane.vxlan.TrafficMarks;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sockets of a VTEP: each loop has one to receive on the node's address and VXLAN's port, and a
 * few to send; the light loop has one. Only the first loop's receiving socket outlives the process,
 * and then gets all datagrams. A sending socket is chosen by the hash of the inner flow, so that
 * routers and receive queues spread flows by its source port (RFC 7348 section 5). All sockets are
 * in the network namespace of the thread that opened them. Outer DF is not set, as in the kernel's
 * VXLAN.
 */
public final class UdpUnderlay implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(UdpUnderlay.class);

  /** The MTU if no device shows the address, as with most loopback addresses. */
  private static final int DEFAULT_MTU = 1500;

  private static final int MIN_PORTS = 2;

  /** With 16 loops, these are as many epochs as a receiving loop keeps ciphers for. */
  private static final int MAX_PORTS = 4;

  /**
   * The sending sockets take the highest free ports. The kernel would choose ports from 32768 to
   * 60999 by default, which services may publish. A service cannot publish a port that has been
   * taken here until the daemon ends.
   */
  private static final int HIGHEST_SOURCE_PORT = 65_535;

  /** For probes, and as many for frames. Even a path that loses half of all ports leaves one. */
  private static final int SPARE_PORTS = 6;

  private static final long PAUSE_NANOS = 20_000_000;

  private static final int RECEIVE_BUFFER = 4 << 20;
  private static final int SEND_BUFFER = 4 << 20;

  /** Receive buffer of a sending socket, which nobody reads: it must take little memory. */
  private static final int UNREAD_BUFFER = 4096;

  /**
   * How long to wait for VXLAN's port at a start. The kernel needs some time to remove the device
   * that had it when the process before was killed.
   */
  private static final Duration UNTIL_PORT_IS_FREE = Duration.ofSeconds(5);

  /**
   * How long to wait otherwise. A program that this process is starting has copies of all its
   * sockets until the exec, also of one that was closed since.
   */
  private static final Duration UNTIL_COPIES_CLOSE = Duration.ofSeconds(1);

  /** Begins the name of the receiving socket while it has another port. */
  private static final String BESIDE = "beside ";

  private final List<UdpSocket> sockets = new ArrayList<>();
  private final SendingPorts sourcePorts = new SendingPorts();
  private final DescriptorKeeper keeper;
  private final UdpSocket receiving;

  /** The receiving sockets of the other loops; not bound unless they {@link #share} the work. */
  private final List<UdpSocket> others = new ArrayList<>();

  private final IpAddress local;
  private final int port;
  private final Underlay link;
  private final OuterAddresses addresses;
  private final boolean acceptsPadding;
  private final boolean offload;
  private int nextSourcePort = HIGHEST_SOURCE_PORT;
  private boolean joining;
  private boolean hasLightLoop;

  /** Whether the receiving socket has another port than VXLAN's. */
  private boolean beside;

  /** The socket that is to receive after {@link #exchange}, for the other kind of port. */
  private @Nullable UdpSocket next;

  private UdpUnderlay(
      UdpSocket receiving,
      IpAddress local,
      int port,
      DescriptorKeeper keeper,
      int mtu,
      boolean join,
      boolean offload) {
    this.keeper = keeper;
    this.offload = offload;
    joining = join && offload;
    acceptsPadding = join;
    this.receiving = receiving;
    this.local = local;
    this.port = port;
    link = new Underlay(local, mtu);
    addresses = new OuterAddresses(receiving.ipv6());
    sockets.add(receiving);
  }

  /**
   * Opens the receiving socket, or takes over the one that the process before left.
   *
   * @param keeper holds the receiving socket over a restart, so that datagrams wait in it
   * @param join whether the node has no eBPF fast path: it then accepts padded frames, and begins
   *     with {@link #joinDatagrams}
   * @param offload whether to use UDP_SEGMENT and UDP_GRO at all
   * @throws IOException with a message for users: address not in this namespace, port taken
   */
  public static UdpUnderlay open(
      IpAddress local, int port, DescriptorKeeper keeper, boolean join, boolean offload)
      throws IOException {
    InetAddress address = local.toInetAddress();
    String name = name(local, port);
    Integer kept = keeper.takeAll(name).get(name);
    Integer keptBeside = keeper.takeAll(BESIDE + name).get(BESIDE + name);
    UdpSocket bound =
        kept == null
            ? bindWhenFree(address, port, name, !join || keptBeside != null)
            : UdpSocket.of(kept, address);
    UdpSocket receiving = keptBeside == null ? bound : UdpSocket.of(keptBeside, address);
    try {
      prepare(bound, join && offload);
      if (kept == null && keptBeside == null) {
        keeper.keep(name, bound.fd());
      }
      UdpUnderlay underlay =
          new UdpUnderlay(receiving, local, port, keeper, mtu(address), join, offload);
      if (keptBeside != null) {
        underlay.beside = true;
        underlay.next = bound;
        receiving.joinDatagrams(underlay.joins());
      }
      return underlay;
    } catch (IOException e) {
      receiving.close();
      if (receiving != bound) {
        bound.close();
      }
      throw e;
    }
  }

  private static String name(IpAddress local, int port) {
    String host = local instanceof Ipv6Address ? "[" + local + "]" : local.toString();
    return host + ":" + port + "/udp";
  }

  /**
   * Binds the receiving socket.
   *
   * @param wait whether the process before may have left the port to the kernel: this process has a
   *     flow cache, and so joins no datagrams, or that one has left a socket beside the port
   */
  private static UdpSocket bindWhenFree(InetAddress address, int port, String name, boolean wait)
      throws IOException {
    long until = System.nanoTime() + (wait ? UNTIL_PORT_IS_FREE : UNTIL_COPIES_CLOSE).toNanos();
    while (true) {
      try {
        return UdpSocket.bind(address, port, name);
      } catch (IOException e) {
        if (System.nanoTime() - until >= 0) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  private static void prepare(UdpSocket receiving, boolean join) throws IOException {
    receiving.receiveBuffer(RECEIVE_BUFFER);
    receiving.joinDatagrams(join);
    receiving.reportEcn();
    receiving.acceptNoChecksum();
  }

  private static int mtu(InetAddress address) throws IOException {
    NetworkInterface device = NetworkInterface.getByInetAddress(address);
    return device == null || device.isLoopback() ? DEFAULT_MTU : device.getMTU();
  }

  /**
   * Sets whether the kernel joins datagrams of one flow before it hands them out. The flow cache
   * needs them one by one, as its program sees them after they were joined.
   */
  public void joinDatagrams(boolean wanted) {
    boolean join = wanted && offload;
    if (joining != join) {
      joining = join;
      receiving.joinDatagrams(joins());
      others.forEach(other -> other.joinDatagrams(joins()));
    }
  }

  /**
   * Beside VXLAN's port the sockets always join. No network card coalesces for them, but they take
   * a batch that a virtual link delivers whole.
   */
  private boolean joins() {
    return joining || (offload && beside);
  }

  /** Whether the socket that receives has another port than VXLAN's. */
  public boolean isBeside() {
    return beside;
  }

  /**
   * Opens a socket for {@link #exchange}: on another port if the receiving one has VXLAN's, and on
   * VXLAN's if not. It takes datagrams from now on. Does nothing if there is one already. To be
   * called in the namespace of {@link #open}.
   *
   * @return its port
   */
  public int openNext() throws IOException {
    UdpSocket opened = next;
    if (opened == null) {
      nextSourcePort = HIGHEST_SOURCE_PORT; // an earlier exchange has freed its port
      opened =
          beside
              ? UdpSocket.bind(local.toInetAddress(), port, name(local, port))
              : onHighPort(local.toInetAddress(), /* receives= */ true);
      next = opened;
      prepare(opened, joining);
    }
    return opened.port();
  }

  /** Closes what {@link #openNext} has opened. */
  public void closeNext() {
    if (next != null) {
      next.close();
      next = null;
    }
  }

  /**
   * Has the socket of {@link #openNext} receive, by the old one's descriptor. What still waits in
   * the old one is lost.
   *
   * @param unread runs the exchange while nobody reads from the descriptor
   */
  public void exchange(Consumer<Runnable> unread) {
    keeper.drop(receivingName());
    unread.accept(this::replaceReceiving);
    receiving.joinDatagrams(joins());
    keeper.keep(receivingName(), receiving.fd());
  }

  private String receivingName() {
    String name = name(local, port);
    return beside ? BESIDE + name : name;
  }

  private void replaceReceiving() {
    UdpSocket opened = next;
    if (opened == null) {
      throw new IllegalStateException("no socket was opened");
    }
    next = null;
    receiving.become(opened);
    beside = !beside;
  }

  /**
   * Opens the sending sockets of one loop; to be called in the namespace of {@link #open}. Each
   * port splits the batches, so there are few. The ports of all loops are consecutive, and so reach
   * all loops of a receiver that has up to twice as many.
   *
   * @param loops the number of this node's loops
   */
  public UnderlaySender sender(int loops, LoopCounters counters) throws IOException {
    int[] descriptors = new int[Math.clamp(loops, MIN_PORTS, MAX_PORTS)];
    for (int i = 0; i < descriptors.length; i++) {
      descriptors[i] = sending(socket(), Use.FRAMES, /* spare= */ false);
    }
    return new UnderlaySender(descriptors, sourcePorts, port, offload, addresses, counters);
  }

  /**
   * Opens the one sending socket of the light loop. If another program has its port, receivers give
   * this node's light traffic to a main loop.
   */
  public UnderlaySender lightSender(LoopCounters counters) throws IOException {
    UdpSocket socket;
    try {
      socket =
          UdpSocket.bind(
              local.toInetAddress(),
              LightTraffic.SOURCE_PORT,
              name(local, LightTraffic.SOURCE_PORT));
      sockets.add(socket);
    } catch (IOException e) {
      socket = socket();
      LOG.info(
          "{}; sending requests from port {}, so they can wait behind bulk transfers on other nodes",
          e.getMessage(),
          socket.port());
    }
    int[] descriptors = {sending(socket, Use.LIGHT, /* spare= */ false)};
    return new UnderlaySender(descriptors, sourcePorts, port, offload, addresses, counters);
  }

  /**
   * Opens the sockets for paths that lose the usual ports; to be called after the prober and all
   * senders are created, in the namespace of {@link #open}.
   */
  public void openSparePorts() throws IOException {
    for (int i = 0; i < 2 * SPARE_PORTS; i++) {
      var _ = sending(socket(), i < SPARE_PORTS ? Use.FRAMES : Use.PROBES, /* spare= */ true);
    }
  }

  private int sending(UdpSocket socket, Use use, boolean spare) throws IOException {
    if (use == Use.PROBES) {
      socket.probing();
    } else {
      socket.allowFragments();
    }
    sourcePorts.add(socket, socket.port(), use, spare);
    socket.sendBuffer(SEND_BUFFER);
    socket.receiveBuffer(UNREAD_BUFFER);
    return socket.fd();
  }

  /** Opens a socket to send from. */
  private UdpSocket socket() throws IOException {
    UdpSocket socket = onHighPort(local.toInetAddress(), /* receives= */ false);
    sockets.add(socket);
    return socket;
  }

  /** {@code receives}: whether VXLAN will be redirected to the socket. */
  private UdpSocket onHighPort(InetAddress address, boolean receives) throws IOException {
    UdpSocket socket = UdpSocket.unbound(address);
    try {
      if (receives) {
        VxlanSocketFilter.attach(socket.fd(), port); // first: the port is easy to guess
      }
      bindToSourcePort(socket, address);
      if (receives) {
        socket.acceptAssigned(); // last: such a socket could bind to a missing address
      }
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private void bindToSourcePort(UdpSocket socket, InetAddress address) throws IOException {
    String name = address.getHostAddress() + "/udp";
    while (nextSourcePort >= DataplaneConfig.LOWEST_SOURCE_PORT) {
      try {
        socket.bindTo(address, nextSourcePort--, name);
        return;
      } catch (IOException _) {
        // Another program has this port: try the next one.
      }
    }
    socket.bindTo(address, 0, name);
  }

  /** Creates the receiver of a loop, for each in turn; in the namespace of {@link #open}. */
  public UnderlayReceiver receiver(int loop) throws IOException {
    UdpSocket socket = receiving;
    if (loop > 0) {
      socket = UdpSocket.unbound(local.toInetAddress());
      others.add(socket);
      sockets.add(socket);
    }
    return new UnderlayReceiver(socket, port, addresses);
  }

  /** Creates the light loop's receiver, after all others. */
  public UnderlayReceiver lightReceiver() throws IOException {
    hasLightLoop = true;
    return receiver(1 + others.size());
  }

  /**
   * Gives the other loops sockets that can receive; to be called in the namespace of {@link #open}.
   * They get nothing before {@link #steer}. If {@link #isBeside}, they are on loopback, where only
   * a BPF program can send them datagrams from other nodes. A port of their own works on any
   * kernel; bpf_sk_assign accepts SO_REUSEPORT sockets only since Linux 6.6.
   *
   * @param unread runs an exchange while the loop with this number does not read
   * @return the sockets' ports
   */
  public List<Integer> share(ObjIntConsumer<Runnable> unread) throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int i = 0; i < others.size(); i++) {
      UdpSocket opened =
          beside
              ? onHighPort(InetAddress.ofLiteral("127.0.0.1"), /* receives= */ true)
              : receiving.share(local.toInetAddress());
      try {
        if (!beside) {
          receiving.steer(SocketChoice.FIRST);
        }
        prepare(opened, joins());
        ports.add(opened.port());
      } catch (IOException e) {
        opened.close();
        throw e;
      }
      replace(i, opened, unread);
    }
    return ports;
  }

  /** Ends {@link #share}: the other loops read what they have, and close their sockets. */
  public void unshare(ObjIntConsumer<Runnable> unread) throws IOException {
    steer(SocketChoice.FIRST);
    for (int i = 0; i < others.size(); i++) {
      replace(i, UdpSocket.unbound(local.toInetAddress()), unread);
    }
  }

  /** The choice among all receiving sockets, with this share for the light loop's. */
  public SocketChoice choice(int lightBuckets) {
    return hasLightLoop
        ? new SocketChoice(others.size(), lightBuckets)
        : new SocketChoice(1 + others.size(), 0);
  }

  /** Spreads the datagrams over the sockets, if they have VXLAN's port. */
  public void steer(SocketChoice choice) throws IOException {
    if (!beside && !others.isEmpty()) {
      receiving.steer(choice);
    }
  }

  private void replace(int other, UdpSocket by, ObjIntConsumer<Runnable> unread) {
    unread.accept(() -> others.get(other).become(by), 1 + other);
  }

  /** Adds VTEPs that may be sent to; to be called before forwarding tables contain them. */
  public void add(Collection<IpAddress> vteps) {
    addresses.add(vteps);
  }

  /**
   * Creates the prober of path MTUs; to be called before {@link #sender}, in the namespace of
   * {@link #open}.
   *
   * @param changed called with each new path table, on the thread that uses the prober
   * @param kernelTraffic the marks of the eBPF fast path; null while there is none
   */
  public PathProber prober(
      PathTiming timing,
      Consumer<PathTable> changed,
      PathProber.FastPath fastPath,
      Supplier<@Nullable TrafficMarks> kernelTraffic,
      LoopCounters counters)
      throws IOException {
    var _ = sending(socket(), Use.PROBES, /* spare= */ false);
    return new PathProber(
        sourcePorts,
        port,
        link,
        addresses,
        acceptsPadding,
        offload,
        timing,
        changed,
        fastPath,
        kernelTraffic,
        counters);
  }

  /** The underlay's interface as it was at the start. */
  public Underlay link() {
    return link;
  }

  @Override
  public void close() {
    closeNext();
    sockets.forEach(UdpSocket::close);
  }
}
