package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;

import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.ForwardingSpec.Balancing;
import io.meshd.dataplane.ForwardingSpec.VipBackend;
import io.meshd.dataplane.loop.LoopDataplane;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A node in a test: a namespace with its underlay address, a data plane whose sockets are in it,
 * and namespaces of tasks. All are on one network, 10.0.1.0/24 with VNI 4097.
 */
final class TestNode implements AutoCloseable {
  static final int VNI = 4097;
  static final int PORT = 4789;
  static final Ipv4Address GATEWAY = Ipv4Address.parse("10.0.1.1");

  /** Whether the kernels of new nodes carry frames, as with {@code flow-cache: kernel}. */
  static boolean flowCache = Boolean.getBoolean("meshd.flowCache");

  final String namespace;
  final IpAddress vtep;
  private final TestNamespaces namespaces;
  private final List<ForwardingSpec.LocalPort> ports = new ArrayList<>();
  private final List<ForwardingSpec.RemoteEndpoint> remotes = new ArrayList<>();
  private final List<IpAddress> vteps = new ArrayList<>();
  private final List<ForwardingSpec.VirtualService> services = new ArrayList<>();
  private ForwardingSpec.@Nullable NodePort nodePort;
  private @Nullable List<DataKey> ring;
  private boolean ipv6;
  private boolean nodeFlowsOnly;
  private NetworkPolicy policy = NetworkPolicy.NONE;
  private RoutedSubnets routed = RoutedSubnets.NONE;
  private ForwardingSpec.Preserved preserved = ForwardingSpec.Preserved.NONE;
  private final Path flowTable;
  private final PathTiming timing;
  private Duration lease;
  private int loops = 2;
  private boolean udpOffload = true;
  private Duration hold = DataplaneConfig.HOLD;
  private DescriptorKeeper keeper = DescriptorKeeper.NONE;
  private Dataplane dataplane;

  TestNode(TestNamespaces namespaces, String namespace, String vtep) throws Exception {
    this(namespaces, namespace, vtep, PathTiming.DEFAULT);
  }

  TestNode(TestNamespaces namespaces, String namespace, String vtep, PathTiming timing)
      throws Exception {
    this(
        namespaces,
        namespace,
        vtep,
        timing,
        flowCache ? DataplaneConfig.FLOW_CACHE_LEASE : Duration.ZERO);
  }

  /** A node that carries all frames itself, for tests of its loops. */
  static TestNode withoutFlowCache(TestNamespaces namespaces, String namespace, String vtep)
      throws Exception {
    return new TestNode(namespaces, namespace, vtep, PathTiming.DEFAULT, Duration.ZERO);
  }

  /** A node whose kernel carries frames of tasks, unless the lease is zero. */
  TestNode(
      TestNamespaces namespaces, String namespace, String vtep, PathTiming timing, Duration lease)
      throws Exception {
    this.lease = lease;
    this.timing = timing;
    this.namespaces = namespaces;
    this.namespace = namespace;
    this.vtep = IpAddress.parse(vtep);
    flowTable = Files.createTempFile("flows", namespace);
    dataplane = open();
  }

  private Dataplane open() throws Exception {
    return Netns.call(
        TestNamespaces.path(namespace),
        () ->
            LoopDataplane.open(
                new DataplaneConfig(
                    vtep,
                    vtep,
                    PORT,
                    loops,
                    flowTable,
                    1 << 14,
                    timing,
                    keeper,
                    lease,
                    hold,
                    udpOffload)));
  }

  /** Joins two namespaces by a veth pair, u0 in each, over IPv4 or IPv6. */
  static void join(String a, String addressA, String b, String addressB) {
    TestNamespaces.run(
        "ip", "link", "add", "u0", "netns", a, "type", "veth", "peer", "u0", "netns", b);
    address(a, addressA);
    address(b, addressB);
  }

  private static void address(String namespace, String address) {
    String prefix = address.indexOf(':') < 0 ? "/24" : "/64 nodad";
    TestNamespaces.ip(namespace, List.of("addr add dev u0 " + address + prefix, "link set u0 up"));
  }

  /** The MAC that Swarm gives an endpoint: 02:42 and its IPv4 address. */
  static MacAddress mac(Ipv4Address ip) {
    return new MacAddress(0x0242_0000_0000L | (ip.bits() & 0xffffffffL));
  }

  static Address addressOf(String ip) {
    Ipv4Address address = Ipv4Address.parse(ip);
    return new Address(address, mac(address));
  }

  /** Sends a datagram from a task to the discard port, so that the path has traffic. */
  static void sendDatagram(String task, String to) throws Exception {
    try (DatagramSocket socket = Netns.call(TestNamespaces.path(task), DatagramSocket::new)) {
      socket.send(new DatagramPacket(new byte[1], 1, new InetSocketAddress(to, 9)));
    }
  }

  /** Gives the node a NAT rule, as every real node has for its tasks' egress. */
  void masquerade() {
    TestNamespaces.in(
        namespace,
        "nft",
        "table ip egress { chain out { type nat hook postrouting priority srcnat;"
            + " ip saddr 172.18.0.0/16 masquerade; }; }");
  }

  /** Whether a socket without a process is bound to VXLAN's port. */
  boolean kernelHasPort() {
    return TestNamespaces.in(namespace, "ss", "-Hulnp", "sport = :" + PORT)
        .lines()
        .anyMatch(line -> !line.contains("users:"));
  }

  /** Gives endpoints an IPv6 address too, from now on. */
  void dualStack() {
    ipv6 = true;
  }

  /** Lets endpoints talk only to nodes, as on the ingress network, from the next apply on. */
  void allowNodeFlowsOnly() {
    nodeFlowsOnly = true;
  }

  /** Sets the network's policy, from the next apply on. */
  void policy(NetworkPolicy policy) {
    this.policy = policy;
  }

  /** Sets the subnets behind endpoints, from the next apply on. */
  void routed(RoutedSubnets routed) {
    this.routed = routed;
  }

  /** Sets the ports that accept clients' addresses, from the next apply on. */
  void preserve(ForwardingSpec.Preserved preserved) {
    this.preserved = preserved;
  }

  /** The IPv6 address fd00:1::N for an IPv4 address 10.0.1.N. */
  static String ipv6(String ip) {
    return "fd00:1::" + ip.substring(ip.lastIndexOf('.') + 1);
  }

  private Address endpoint(String ip) {
    Address addressOf = addressOf(ip);
    return ipv6
        ? new Address(addressOf.ip(), addressOf.mac(), Ipv6Address.parse(ipv6(ip)))
        : addressOf;
  }

  /** Creates a task's namespace with eth0 on the network; returns its name. */
  String task(String name, String ip) throws Exception {
    String task = namespaces.add(name);
    attach(name, task, ip);
    int mtu = (ring == null ? 1450 : 1424) - (vtep instanceof Ipv6Address ? 20 : 0);
    List<String> lines = new ArrayList<>(ipCommands(ip, mtu));
    if (ipv6) {
      lines.add("addr add " + ipv6(ip) + "/64 dev eth0 nodad");
    }
    TestNamespaces.ip(task, lines);
    return task;
  }

  void attach(String port, String task, String ip) throws Exception {
    dataplane.attachEndpoint(new TapAttachment(port, TestNamespaces.path(task), "eth0"));
    ports.add(new ForwardingSpec.LocalPort(port, endpoint(ip)));
  }

  static void configure(String task, String ip) {
    TestNamespaces.ip(task, ipCommands(ip, 1450));
  }

  private static List<String> ipCommands(String ip, int mtu) {
    return List.of(
        "link set eth0 address " + mac(Ipv4Address.parse(ip)) + " mtu " + mtu + " up",
        "addr add " + ip + "/24 dev eth0");
  }

  /**
   * Creates the node namespace with the network's TAP, which has the gateway's address and perhaps
   * the node's own.
   */
  String nodePort(String name, @Nullable String ip) throws Exception {
    String ns = namespaces.add(name);
    attachNodePort(ns, ip);
    return ns;
  }

  /** Attaches the node's port, and returns whether its device is new. */
  boolean attachNodePort(String ns, @Nullable String ip) throws Exception {
    if (!dataplane.attachNodePort(
        new TapAttachment("node", TestNamespaces.path(ns), "eth0"), false)) {
      return false;
    }
    configureNodePort(ns, ip);
    return true;
  }

  void configureNodePort(String ns, @Nullable String ip) {
    nodePort = TestSpecs.nodePort("node", mac(GATEWAY), ip == null ? null : endpoint(ip));
    List<String> lines = new ArrayList<>();
    lines.add("link set eth0 address " + mac(GATEWAY) + " mtu 1450 up");
    // Unbound sockets use the first address.
    if (ip != null) {
      lines.add("addr add " + ip + "/24 dev eth0");
      if (ipv6) {
        lines.add("addr add " + ipv6(ip) + "/64 dev eth0 nodad");
      }
    }
    lines.add("addr add " + GATEWAY + "/24 dev eth0");
    TestNamespaces.ip(ns, lines);
    TestNamespaces.in(
        ns, "sysctl", "-qw", "net.ipv4.conf.all.arp_ignore=1", "net.ipv4.conf.all.arp_announce=2");
  }

  void remote(String ip, String vtep, boolean node) {
    IpAddress behind = IpAddress.parse(vtep);
    remotes.add(new ForwardingSpec.RemoteEndpoint(endpoint(ip), behind, node));
    if (!vteps.contains(behind)) {
      vteps.add(behind);
    }
  }

  /** Adds a virtual IP with its backends, or replaces it. */
  void service(String vip, Balancing balancing, VipBackend... backends) {
    services.removeIf(service -> service.name().equals(vip));
    services.add(
        new ForwardingSpec.VirtualService(
            "s" + vip, vip, endpoint(vip), balancing, List.of(backends), false));
  }

  /** A backend with Swarm's defaults. */
  static VipBackend backend(String ip) {
    return new VipBackend("t" + ip, Ipv4Address.parse(ip), 100, false, 0);
  }

  /** Encrypts the network with this ring of keys, which may be empty, from the next apply on. */
  void encrypt(DataKey... keys) {
    ring = List.of(keys);
  }

  /** A test key, different for each number. */
  static DataKey key(int number) {
    byte[] secret = new byte[DataKey.LENGTH];
    Arrays.fill(secret, (byte) number);
    return new DataKey(secret);
  }

  /** Removes the endpoint at an address from the network. */
  void forget(String ip) {
    Ipv4Address gone = Ipv4Address.parse(ip);
    ports.removeIf(port -> port.address().ip().equals(gone));
    remotes.removeIf(remote -> remote.address().ip().equals(gone));
  }

  /** Applies the network beside a second one, which is encrypted. */
  void applyBeside(ForwardingSpec.Network encrypted) {
    dataplane.apply(new ForwardingSpec(List.of(network(), encrypted), List.of(key(1))));
  }

  /** The network's current configuration. */
  ForwardingSpec.Network network() {
    return new ForwardingSpec.Network(
        "n1",
        "net",
        VNI,
        GATEWAY,
        nodePort,
        List.copyOf(ports),
        List.copyOf(remotes),
        List.copyOf(vteps),
        nodeFlowsOnly,
        List.copyOf(services),
        preserved,
        ring != null,
        policy,
        routed);
  }

  void apply() {
    dataplane.apply(new ForwardingSpec(List.of(network()), ring == null ? List.of() : ring));
  }

  /**
   * Waits until two nodes with a flow cache use the fast path to each other. While only one does, a
   * veth delivers a whole write to the other as one datagram.
   */
  void awaitProbes(TestNode peer) {
    await()
        .until(
            () -> {
              dataplane.confirmPaths();
              peer.dataplane.confirmPaths();
              return hasIntactPeer() && peer.hasIntactPeer();
            });
  }

  /** Whether an offload probe has arrived intact, and the tables follow that result. */
  private boolean hasIntactPeer() {
    Dataplane locked = dataplane;
    synchronized (locked) {
      return Files.exists(intactPeers());
    }
  }

  private Path intactPeers() {
    return flowTable.resolveSibling(flowTable.getFileName() + ".peers");
  }

  Dataplane dataplane() {
    return dataplane;
  }

  long counter(String name) {
    Long value = dataplane.counters().get(name);
    if (value == null) {
      throw new AssertionError("no counter " + name);
    }
    return value;
  }

  @Override
  public void close() {
    dataplane.close();
    try {
      Files.deleteIfExists(flowTable);
      Files.deleteIfExists(flowTable.resolveSibling(flowTable.getFileName() + ".replay"));
      Files.deleteIfExists(intactPeers());
      Path policies = flowTable.resolveSibling(flowTable.getFileName() + ".policy");
      if (Files.exists(policies)) {
        TestNamespaces.run("rm", "-r", policies.toString());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Closes the data plane and opens a new one with the same TAPs, as after a crash. */
  void restart() throws Exception {
    restart(() -> null);
  }

  /** Restarts the data plane and runs something while it is down. */
  void restart(Callable<?> meanwhile) throws Exception {
    dataplane.close();
    var _ = meanwhile.call();
    dataplane = open();
  }

  /** Sets how long the kernel carries frames without a data plane, from the next restart on. */
  void lease(Duration time) {
    lease = time;
  }

  /** Sets the number of data loops, from the next restart on. */
  void loops(int count) {
    loops = count;
  }

  /** Sets how long frames of unknown senders wait, from the next restart on. */
  void hold(Duration time) {
    hold = time;
  }

  /** Turns batches of datagrams off, from the next restart on. */
  void withoutUdpOffload() {
    udpOffload = false;
  }

  /** Keeps open descriptors over restarts, from the next one on. */
  void keepBy(DescriptorKeeper by) {
    keeper = by;
  }
}
