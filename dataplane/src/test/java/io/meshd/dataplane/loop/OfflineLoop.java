package io.meshd.dataplane.loop;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.DataKey;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.ForwardingSpec.LocalPort;
import io.meshd.dataplane.ForwardingSpec.Network;
import io.meshd.dataplane.ForwardingSpec.NodeSlice;
import io.meshd.dataplane.ForwardingSpec.Preserved;
import io.meshd.dataplane.ForwardingSpec.PreservedTarget;
import io.meshd.dataplane.ForwardingSpec.RemoteEndpoint;
import io.meshd.dataplane.ForwardingSpec.VipBackend;
import io.meshd.dataplane.ForwardingSpec.VirtualService;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.NetworkPolicy.Group;
import io.meshd.dataplane.NetworkPolicy.Mode;
import io.meshd.dataplane.PortSlice;
import io.meshd.dataplane.RoutedSubnets;
import io.meshd.dataplane.TestSpecs;
import io.meshd.dataplane.Underlay;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.seal.Opener;
import io.meshd.dataplane.seal.ReplayWindowStore;
import io.meshd.dataplane.seal.SealTable;
import io.meshd.dataplane.seal.Sealer;
import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.ForwardingTables;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.PolicyState;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.switching.VirtualSwitch;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.tap.TapDevice;
import io.meshd.dataplane.underlay.SocketlessUnderlay;
import io.meshd.dataplane.underlay.UnderlayReceiver;
import io.meshd.dataplane.vxlan.PathTable;
import io.meshd.dataplane.wire.SealedHeader;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A loop's {@link FramesOut} and {@link FramesIn} without devices and sockets. Frames of tasks come
 * through a pipe, datagrams are put where the kernel would put them, and all output is counted.
 *
 * <p>It has two equal networks, 10.0.1.0/24 and fd00:1::/64, one of them encrypted. In each, .3 to
 * .5 are local tasks, of which .4 is protected by a policy and .5 routes 192.168.7.0/24. The tasks
 * .6 and .7 are on other nodes, .8 is a virtual IP, .9 one without backends, and .10 and .11 are
 * the addresses of this node and of {@link #PEER}.
 */
final class OfflineLoop implements AutoCloseable {
  static final int PLAIN = 4096;
  static final int ENCRYPTED = 4097;

  /** Slots of one network: three tasks, then the node port. The encrypted one's follow. */
  static final int SLOTS = 4;

  /** The node of the task .6, behind a path with a small MTU. */
  static final Ipv4Address PEER = Ipv4Address.parse("192.0.2.2");

  /** The node of the task .7, whose path is not known. */
  static final Ipv4Address NEW_PEER = Ipv4Address.parse("192.0.2.3");

  private static final Ipv4Address SELF = Ipv4Address.parse("192.0.2.1");
  private static final List<DataKey> KEYS = List.of(new DataKey(new byte[DataKey.LENGTH]));
  private static final int F_SETPIPE_SZ = 1031;

  private final LoopCounters counters = new LoopCounters();
  private final MemorySegment scratch = Arena.ofAuto().allocate(1 << 17, 8);
  private final PolicyState policies = new PolicyState(null);
  private final Opener opener = new Opener(ReplayWindowStore.anonymous());
  private final Sealer peerSealer = new Sealer();
  private final LoadBalancer balancer;
  private final UnderlayReceiver receiver;
  private final SealedFrames sealed;
  private final FramesOut out;
  private final FramesIn in;
  private final TapDevice pipeOut;
  private final TapDevice pipeIn;
  private final Method forward;
  private long nanos;

  OfflineLoop() throws IOException, ReflectiveOperationException {
    balancer = LoadBalancer.open(null, 1024, () -> nanos);
    ForwardingSpec spec =
        new ForwardingSpec(List.of(network(PLAIN, 0), network(ENCRYPTED, SLOTS)), KEYS);
    VirtualSwitch virtualSwitch =
        new VirtualSwitch(
            ForwardingTables.EMPTY.next(spec, Integer::parseInt, balancer, policies),
            balancer,
            counters);
    Underlay link = new Underlay(SELF, 1500);
    SocketlessUnderlay underlay = SocketlessUnderlay.of(link, counters);
    underlay.prober().use(List.of(PEER, NEW_PEER), System.nanoTime());
    receiver = underlay.receiver();
    PathTable paths =
        new PathTable(
            new int[] {PEER.vtepKey()}, new int[] {1280}, new boolean[] {true}, new int[0], link);
    PortWriter ports = new PortWriter(null, counters);
    @Nullable TapDevice[] taps = new TapDevice[2 * SLOTS];
    Arrays.fill(taps, tap(-1));
    ports.use(taps);
    SealTable seals = new SealTable.Compiler(SELF).compile(spec);
    sealed = new SealedFrames(underlay.sender(), counters);
    sealed.use(seals);
    opener.use(seals);
    peerSealer.use(new SealTable.Compiler(PEER).compile(peerSpec()));
    out = new FramesOut(virtualSwitch, ports, underlay.sender(), paths, sealed, counters);
    EarlyDatagrams early = new EarlyDatagrams(Duration.ZERO);
    in =
        new FramesIn(
            receiver, virtualSwitch, ports, out, opener, underlay.prober(), early, paths, counters);
    forward =
        FramesIn.class.getDeclaredMethod("forward", int.class, long.class, long.class, int.class);
    forward.setAccessible(true);

    Errno.check(Libc.pipe2(scratch.address(), Libc.O_NONBLOCK | Libc.O_CLOEXEC), "no pipe");
    pipeOut = tap(scratch.getAtIndex(ValueLayout.JAVA_INT, 0));
    pipeIn = tap(scratch.getAtIndex(ValueLayout.JAVA_INT, 1));
    Errno.check(Libc.fcntl(pipeIn.fd(), F_SETPIPE_SZ, 1 << 17), "no large pipe");
  }

  private static TapDevice tap(int fd) throws ReflectiveOperationException {
    Constructor<TapDevice> constructor =
        TapDevice.class.getDeclaredConstructor(String.class, int.class, boolean.class);
    constructor.setAccessible(true);
    return constructor.newInstance("tap", fd, true);
  }

  static int ip(int last) {
    return 0x0a000100 | last;
  }

  static long mac(int last) {
    return 0x0242_0000_0000L | ip(last);
  }

  static String ipv6(int last) {
    return "fd00:1::" + last;
  }

  private static Ipv4Address ipv4(int last) {
    return new Ipv4Address(ip(last));
  }

  private static Address address(int last) {
    return new Address(ipv4(last), new MacAddress(mac(last)), Ipv6Address.parse(ipv6(last)));
  }

  private static Network network(int vni, int slot) {
    return new Network(
        "net" + vni,
        "net" + vni,
        vni,
        ipv4(1),
        TestSpecs.nodePort(Integer.toString(slot + 3), new MacAddress(mac(1)), address(10)),
        IntStream.range(0, 3)
            .mapToObj(i -> new LocalPort(Integer.toString(slot + i), address(3 + i)))
            .toList(),
        List.of(
            TestSpecs.remote(address(6), PEER),
            TestSpecs.remote(address(7), NEW_PEER),
            new RemoteEndpoint(address(11), PEER, true)),
        List.of(PEER, NEW_PEER),
        false,
        List.of(service(8, 3, 4, 6), service(9)),
        new Preserved(
            List.of(new PreservedTarget(ipv4(3), 6, 80), new PreservedTarget(ipv4(6), 6, 80)),
            List.of(
                new NodeSlice(ipv4(10), new PortSlice(0)),
                new NodeSlice(ipv4(11), new PortSlice(PortSlice.numberOf(40_000)))),
            Map.of(Ipv4Address.parse("240.0.0.1"), ipv4(10))),
        vni == ENCRYPTED,
        new NetworkPolicy(
            List.of(new Group("db", Mode.ENFORCE, "label", List.of(ipv4(4)))),
            NetworkPolicy.NONE.unlisted(),
            List.of(new NetworkPolicy.Rule("web", NetworkPolicy.Rule.EVERYBODY, "db", 6, 80, 80))),
        new RoutedSubnets(
            List.of(new RoutedSubnets.Route(ipv4(5), RoutedSubnets.Subnet.parse("192.168.7.0/24"))),
            List.of(RoutedSubnets.Subnet.parse("10.0.1.0/24"))));
  }

  private static VirtualService service(int vip, int... backends) {
    return new VirtualService(
        "s" + vip,
        "s" + vip,
        address(vip),
        ForwardingSpec.Balancing.DEFAULT,
        IntStream.of(backends)
            .mapToObj(i -> new VipBackend("t" + i, ipv4(i), 100, false, 0))
            .toList(),
        backends.length > 0);
  }

  private static ForwardingSpec peerSpec() {
    Network network =
        new Network(
            "n",
            "n",
            ENCRYPTED,
            ipv4(1),
            null,
            List.of(),
            List.of(),
            List.of(SELF),
            false,
            List.of(),
            Preserved.NONE,
            true);
    return new ForwardingSpec(List.of(network), KEYS);
  }

  /** Forwards a frame, which has a virtio header, from a port. */
  void fromPort(int slot, byte[] frame) {
    MemorySegment.copy(frame, 0, scratch, JAVA_BYTE, 0, frame.length);
    assertEquals(frame.length, pipeIn.write(scratch.address(), frame.length));
    assertEquals(frame.length, out.read(pipeOut, slot));
    out.flush();
  }

  /** Forwards a message of datagrams with {@code size} bytes. To read behind its end throws. */
  void fromUnderlay(IpAddress sender, int ecn, byte[] message, int size)
      throws ReflectiveOperationException {
    long at = receiver.at(0);
    long end = at + message.length;
    MemorySegment.copy(message, 0, receiver.memory(), JAVA_BYTE, at, message.length);
    set("memory", receiver.memory().asSlice(0, end));
    set("ecn", ecn);
    set("openedAt", -1L);
    try {
      while (at < end) {
        at = (long) forward.invoke(in, sender.vtepKey(), at, end, size);
      }
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
    in.retryHeld();
  }

  private void set(String name, Object value) throws ReflectiveOperationException {
    Field field = FramesIn.class.getDeclaredField(name);
    field.setAccessible(true);
    field.set(in, value);
  }

  /** The datagram that {@link #PEER} sends for a frame of the encrypted network. */
  byte[] seal(byte[] frame) {
    MemorySegment.copy(frame, 0, scratch, JAVA_BYTE, SealedHeader.LENGTH, frame.length);
    int length = peerSealer.seal(ENCRYPTED, SELF.vtepKey(), scratch, 0, frame.length);
    return scratch.asSlice(0, length).toArray(JAVA_BYTE);
  }

  void passSecond() {
    nanos += 1_000_000_000L;
    balancer.tick();
    policies.tick();
  }

  /** The frames and datagrams that have left so far. */
  long sent() {
    return counters.dropped(DropReason.PORT_DOWN) + counters.dropped(DropReason.UNDERLAY_ERROR);
  }

  /** The sealed datagrams that have been accepted so far. */
  long opened() {
    return counters.counted(TrafficCounter.OPENED);
  }

  @Override
  public void close() {
    pipeIn.close();
    pipeOut.close();
    sealed.close();
    opener.close();
    peerSealer.close();
    balancer.close();
  }
}
