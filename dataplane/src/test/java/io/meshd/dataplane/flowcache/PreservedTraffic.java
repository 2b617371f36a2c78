package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.ForwardingSpec.Balancing;
import io.meshd.dataplane.ForwardingSpec.LocalPort;
import io.meshd.dataplane.ForwardingSpec.NodePort;
import io.meshd.dataplane.ForwardingSpec.NodeSlice;
import io.meshd.dataplane.ForwardingSpec.Preserved;
import io.meshd.dataplane.ForwardingSpec.PreservedTarget;
import io.meshd.dataplane.ForwardingSpec.RemoteEndpoint;
import io.meshd.dataplane.ForwardingSpec.VirtualService;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.PortSlice;
import io.meshd.dataplane.RoutedSubnets;
import io.meshd.dataplane.wire.TestFrames;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * A random network with ports that preserve the client's address, and random frames for one of its
 * nodes. Addresses are known by their last byte, which is also the name of a local port. Node 2 is
 * this one, with the tasks 10 to 19; the tasks 20 to 29 are on node 3, and the others on node 4.
 */
final class PreservedTraffic {
  static final int OWN = 2;

  private static final int GATEWAY = 1;
  private static final int VIRTUAL = 100;
  private static final int DNS = 254;
  private static final List<Integer> NODES = List.of(OWN, 3, 4);
  private static final List<Integer> TASKS = List.of(10, 11, 20, 30);
  private static final List<Integer> ROUTERS = List.of(12, 22);

  /** Comes and goes, so that its address is a possible client's in between. */
  private static final int PASSING = 31;

  private static final List<Integer> ALL =
      List.of(GATEWAY, OWN, 3, 4, 10, 11, 12, 20, 22, 30, PASSING, 77, VIRTUAL, DNS);

  /** IPv4 and IPv6 addresses of clients: public, a client's stand-in, and behind a router. */
  private static final List<List<String>> CLIENTS =
      List.of(
          List.of("198.51.100.7", "2001:db8::7"),
          List.of("240.1.2.3", "2001:db8:1::a00:10a"),
          List.of("192.168.7.9", "fd07::9"));

  private static final List<List<String>> ODD_ADDRESSES =
      List.of(
          List.of("0.0.0.0", "::"),
          List.of("127.0.0.1", "::a00:10a"),
          List.of("169.254.0.1", "fe80::42:aff:fe00:10a"),
          List.of("255.255.255.255", "fe80::1"),
          List.of("224.0.0.1", "ff02::1"),
          List.of("248.0.0.2", "fe80:1::1"),
          List.of("248.0.0.3", "::1"),
          List.of("248.0.0.4", "::c633:6407"));

  private static final int SYN = 0x02;
  private static final int ACK = 0x10;

  private final SplittableRandom random;
  private final List<PreservedTarget> targets = new ArrayList<>();
  private final Map<Integer, PortSlice> slices = new HashMap<>();
  final ForwardingSpec.Network network;

  /** The local port that sends. */
  final int slot;

  /** One end of a frame. */
  private static final class End {
    long mac;
    List<String> ips = List.of();
    int port;
  }

  /** A frame that is being made. */
  final class Frame {
    private final End from = new End();
    private final End to = new End();
    private final boolean ipv6 = random.nextBoolean();
    private int protocol;
    private int flags;
    private int fragment;

    /** The sending node's VTEP; 0 if the frame comes from {@link #slot}. */
    int vtep;

    /** Its direction, path, family and protocol before anything was forged. */
    String kind = "";

    /** Changes one thing, which mostly makes the frame invalid. */
    void forge() {
      End end = random.nextBoolean() ? from : to;
      switch (random.nextInt(10)) {
        case 0 -> end.mac = random.nextInt(8) == 0 ? 0x3333_0000_0001L : mac(pick(ALL));
        case 1, 2 -> end.ips = ips(pick(ALL));
        case 3 -> end.ips = pick(random.nextInt(4) == 0 ? CLIENTS : ODD_ADDRESSES);
        case 4 -> end.port = pick(List.of(0, 53, 80, 81, 80 << 8, 1023));
        case 5 -> end.port = (clientPort(pick(NODES)) + random.nextInt(-1, 2)) & 0xffff;
        case 6 -> protocol = pick(List.of(1, 6, 17, 47, 58));
        case 7 -> flags = pick(List.of(SYN, SYN, SYN | 0x01, SYN | 0xc0, 0x04, 0));
        case 8 -> fragment = pick(List.of(0x2000, 0x0001));
        default -> { // another sender or receiver altogether
          int other = pick(ALL);
          end.mac = mac(other);
          end.ips = random.nextBoolean() ? end.ips : ips(other);
          vtep = random.nextBoolean() ? vtep : pick(List.of(0, vtep(3), vtep(4), vtep(5)));
        }
      }
    }

    byte[] bytes() {
      ByteBuffer transport = ByteBuffer.allocate(32);
      if (ipv6 && fragment != 0) {
        transport.put((byte) protocol).put((byte) 0);
        transport.putShort((short) (fragment == 1 ? 8 : 1)).putInt(7);
      }
      transport.putShort((short) from.port).putShort((short) to.port).putInt(32 << 16).putInt(0);
      transport.putShort((short) (0x6000 | flags)).putShort((short) 0).putInt(0);
      transport.putInt(0x0204_0500); // MSS
      if (ipv6) {
        int next = fragment == 0 ? protocol : 44;
        byte[] frame = TestFrames.ipv6(from.mac, to.mac, "::1", "::1", next, transport.array());
        return ByteBuffer.wrap(frame)
            .put(22, Ipv6Address.parse(from.ips.getLast()).bytes())
            .put(38, Ipv6Address.parse(to.ips.getLast()).bytes())
            .array();
      }
      int source = Ipv4Address.parse(from.ips.getFirst()).bits();
      int destination = Ipv4Address.parse(to.ips.getFirst()).bits();
      return ByteBuffer.wrap(TestFrames.udp(from.mac, to.mac, source, destination, 24))
          .putShort(20, (short) fragment)
          .put(23, (byte) protocol)
          .put(34, transport.array())
          .array();
    }
  }

  PreservedTraffic(SplittableRandom random) {
    this.random = random;
    slot = pick(List.of(OWN, OWN, 10, 11));
    List<Integer> numbers = new ArrayList<>(List.of(0, 1, 2, PortSlice.COUNT - 1));
    Collections.shuffle(numbers, random);
    NODES.forEach(node -> slices.put(node, new PortSlice(numbers.removeLast())));
    List<Integer> tasks = new ArrayList<>(TASKS);
    tasks.addAll(ROUTERS);
    if (random.nextBoolean()) {
      tasks.add(PASSING);
    }
    List<LocalPort> ports = new ArrayList<>();
    List<RemoteEndpoint> remotes = new ArrayList<>();
    for (int task : tasks) {
      if (nodeOf(task) == OWN) {
        ports.add(new LocalPort(String.valueOf(task), address(task)));
      } else {
        remotes.add(new RemoteEndpoint(address(task), new Ipv4Address(vtep(nodeOf(task))), false));
      }
      for (int protocol : List.of(6, 17)) {
        targets.add(new PreservedTarget(address(task).ip(), protocol, pick(List.of(53, 80))));
      }
    }
    List<IpAddress> vteps = new ArrayList<>();
    for (int node : NODES.subList(1, NODES.size())) {
      vteps.add(new Ipv4Address(vtep(node)));
      remotes.add(new RemoteEndpoint(address(node), vteps.getLast(), true));
    }
    network =
        new ForwardingSpec.Network(
            "n",
            "net",
            OfflineNode.VNI,
            address(GATEWAY).ip(),
            new NodePort(
                String.valueOf(OWN),
                address(GATEWAY).mac(),
                address(OWN),
                List.of(address(DNS).ip())),
            ports,
            remotes,
            vteps,
            random.nextInt(3) == 0,
            List.of(
                new VirtualService(
                    "s", "s", address(VIRTUAL), Balancing.DEFAULT, List.of(), false)),
            random.nextInt(12) == 0 ? Preserved.NONE : preserved(),
            random.nextInt(20) == 0,
            random.nextInt(4) == 0 ? closed() : NetworkPolicy.NONE,
            routed());
  }

  /** The network with further endpoints, which have the addresses of the clients. */
  ForwardingSpec.Network withClients() {
    List<RemoteEndpoint> remotes = new ArrayList<>(network.remotes());
    for (List<String> client : CLIENTS) {
      Address address =
          new Address(
              Ipv4Address.parse(client.getFirst()),
              new MacAddress(mac(200 + remotes.size())),
              Ipv6Address.parse(client.getLast()));
      remotes.add(new RemoteEndpoint(address, network.vteps().getFirst(), false));
    }
    return new ForwardingSpec.Network(
        network.id(),
        network.name(),
        network.vni(),
        network.gateway(),
        network.nodePort(),
        network.ports(),
        remotes,
        network.vteps(),
        network.nodeFlowsOnly(),
        network.services(),
        network.preserved(),
        network.encrypted());
  }

  private Preserved preserved() {
    List<NodeSlice> all = new ArrayList<>();
    Map<Ipv4Address, Ipv4Address> standIns = new HashMap<>();
    for (int node : NODES) {
      // Now and then a slice is given to an address that is no node's.
      int owner = random.nextInt(20) == 0 ? pick(TASKS) : node;
      all.add(new NodeSlice(address(owner).ip(), slice(node)));
      standIns.put(Ipv4Address.parse("248.0.0." + node), address(node).ip());
    }
    return new Preserved(random.nextInt(6) == 0 ? List.of() : targets, all, standIns);
  }

  private static NetworkPolicy closed() {
    return new NetworkPolicy(
        List.of(),
        new NetworkPolicy.Group("unlisted", NetworkPolicy.Mode.ENFORCE, "test", List.of()),
        List.of());
  }

  private static RoutedSubnets routed() {
    List<RoutedSubnets.Route> routes = new ArrayList<>();
    for (int router : ROUTERS) {
      Stream.of("192.168.7.0/24", "fd07::/64")
          .map(RoutedSubnets.Subnet::parse)
          .forEach(subnet -> routes.add(new RoutedSubnets.Route(address(router).ip(), subnet)));
    }
    return new RoutedSubnets(routes, List.of());
  }

  /** A request or reply as a node or task would send it, from {@link #slot} or another node. */
  Frame frame() {
    boolean fromPort = random.nextInt(3) > 0;
    boolean request = fromPort ? slot == OWN : random.nextBoolean();
    int node;
    int task;
    if (request) {
      node = fromPort ? OWN : pick(List.of(3, 4));
      task = random.nextInt(12) == 0 ? pick(ROUTERS) : pick(fromPort ? TASKS : List.of(10, 11));
    } else {
      node = fromPort ? pick(NODES) : OWN;
      task = fromPort ? slot : pick(List.of(20, 20, 20, 30, 30, 30, 22));
    }
    PreservedTarget target =
        pick(targets.stream().filter(each -> each.ip().equals(address(task).ip())).toList());
    Frame frame = new Frame();
    End client = request ? frame.from : frame.to;
    End server = request ? frame.to : frame.from;
    client.mac = mac(fromPort ? GATEWAY : node);
    client.ips = pick(CLIENTS);
    if (!frame.ipv6 && random.nextInt(3) == 0) {
      client.ips = List.of("248.0.0." + node);
    }
    client.port = clientPort(node);
    server.mac = mac(task);
    server.ips = ips(task);
    server.port = target.port();
    frame.protocol = target.protocol();
    frame.flags = pick(List.of(request ? SYN : SYN | ACK, ACK, ACK | 0x08, ACK | 0x01));
    frame.vtep = fromPort ? 0 : vtep(request ? node : nodeOf(task));
    String path = nodeOf(task) == node ? "local" : "sent";
    frame.kind =
        String.join(
            " ",
            fromPort ? path : "received",
            frame.ipv6 ? "IPv6" : "IPv4",
            frame.protocol == 6 ? "TCP" : "UDP",
            request ? "request" : "reply");
    return frame;
  }

  private int clientPort(int node) {
    PortSlice slice = slice(node);
    return pick(List.of(slice.first(), slice.last(), random.nextInt(slice.first(), slice.last())));
  }

  private PortSlice slice(int node) {
    return Objects.requireNonNull(slices.get(node));
  }

  private static int nodeOf(int task) {
    return task / 10 + 1;
  }

  static int vtep(int node) {
    return 0x0a630000 + node;
  }

  private static List<String> ips(int last) {
    return List.of("10.0.1." + last, "fd00::" + last);
  }

  private static long mac(int last) {
    return 0x0242_0a00_0100L + last;
  }

  private static Address address(int last) {
    return new Address(
        Ipv4Address.parse(ips(last).getFirst()),
        new MacAddress(mac(last)),
        Ipv6Address.parse(ips(last).getLast()));
  }

  private <T> T pick(List<T> from) {
    return from.get(random.nextInt(from.size()));
  }
}
