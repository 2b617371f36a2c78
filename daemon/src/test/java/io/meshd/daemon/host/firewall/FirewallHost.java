package io.meshd.daemon.host.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.dataplane.sys.Netns;
import java.io.Closeable;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A host with meshd's bridges and firewall, in namespaces. Its interface up0 (198.51.100.1,
 * 2001:db8::1) leads to a neighbour (.2, ::2) that uses it as its default router.
 */
final class FirewallHost implements AutoCloseable {
  static final String IPV4 = "198.51.100.1";
  static final String IPV6 = "[2001:db8::1]";

  /** Only a wait for something that must not answer takes this long. */
  private static final int SILENCE_MILLIS = 150;

  private static final int ANSWER_MILLIS = 30_000;

  final ScratchNamespaces scratch = new ScratchNamespaces();
  final Path host = scratch.make("host");
  final Path neighbour = scratch.make("neighbour");
  private final String iptables;
  private final List<Closeable> servers = new ArrayList<>();

  /** {@code iptables}: the host's default program. */
  FirewallHost(String iptables) throws IOException {
    this.iptables = iptables;
    Sysctls.apply(host, Map.of("ipv4/ip_forward", "0")); // inherited from the machine
    ScratchNamespaces.ip(
        host,
        "link add name up0 type veth peer name eth0 netns " + neighbour,
        "address add 198.51.100.1/24 dev up0",
        "address add 2001:db8::1/64 dev up0 nodad",
        "link set dev up0 up");
    ScratchNamespaces.ip(
        neighbour,
        "address add 198.51.100.2/24 dev eth0",
        "address add 2001:db8::2/64 dev eth0 nodad",
        "link set dev eth0 up",
        "route add default via 198.51.100.1");
  }

  /** Does what a start of the daemon does. */
  FilteredBridges start(boolean noDrop) throws IOException {
    Path folder = scratch.folder();
    FilteredBridges bridges =
        new FilteredBridges(
            host,
            folder.resolve("bridges.json"),
            new IpForwarding(host, folder.resolve("ip-forward"), noDrop),
            folder.resolve("docker-bridges"),
            iptables);
    bridges.ensure();
    return bridges;
  }

  /** A machine with the address SUBNET.2 behind the host's interface or bridge {@code device}. */
  Path behind(String device, String subnet) throws IOException {
    Path machine = scratch.make(device);
    ScratchNamespaces.ip(
        host,
        "link add name %s type veth peer name eth0 netns %s".formatted(device, machine),
        "address add %s.1/24 dev %s".formatted(subnet, device),
        "link set dev %s up".formatted(device));
    configure(machine, subnet + ".2/24", subnet + ".1");
    return machine;
  }

  /** A machine on one of the host's bridges. */
  Path onBridge(String name, String bridge, String address, String gateway) throws IOException {
    Path machine = scratch.make(name);
    ScratchNamespaces.ip(
        host,
        "link add name %s type veth peer name eth0 netns %s".formatted(name, machine),
        "link set dev %s master %s up".formatted(name, bridge));
    configure(machine, address, gateway);
    return machine;
  }

  private static void configure(Path machine, String address, String gateway) throws IOException {
    ScratchNamespaces.ip(
        machine,
        "address add " + address + " dev eth0",
        "link set dev eth0 up",
        "route add default via " + gateway);
  }

  /** Runs a script on the host, in which iptables and ip6tables are those of the backend. */
  String sh(String script) throws IOException {
    String functions =
        "iptables() { command %s \"$@\"; }; ip6tables() { command %s \"$@\"; }; "
            .formatted(iptables, iptables.replace("iptables", "ip6tables"));
    ToolRun run =
        ScratchNamespaces.in(host, "/bin/sh", "-ec", "PATH=/usr/sbin:$PATH; " + functions + script);
    assertEquals(0, run.exit(), run.err());
    return run.out();
  }

  /** Listens on TCP ports, and echoes on the same UDP ports. */
  void serve(Path netns, int... ports) throws Exception {
    for (int port : ports) {
      servers.add(Netns.call(netns, () -> new ServerSocket(port, 1000)));
      DatagramSocket socket = Netns.call(netns, () -> new DatagramSocket(port));
      servers.add(socket);
      Thread.ofPlatform().daemon().start(() -> echo(socket));
    }
  }

  private static void echo(DatagramSocket socket) {
    while (!socket.isClosed()) {
      try {
        DatagramPacket packet = new DatagramPacket(new byte[1], 1);
        socket.receive(packet);
        socket.send(packet);
      } catch (IOException _) {
        // closed, or the firewall refused the reply
      }
    }
  }

  /** Asserts that each target, such as 10.0.0.1:80, answers over TCP and UDP. */
  static void assertOpen(Path client, String... targets) throws Exception {
    assertEquals("", probe(client, true, targets), "no answer");
  }

  /** Asserts that no target answers over TCP or UDP. */
  static void assertClosed(Path client, String... targets) throws Exception {
    assertEquals("", probe(client, false, targets), "open");
  }

  /** Returns the targets that are not as expected. */
  private static String probe(Path client, boolean open, String... targets) throws Exception {
    int millis = open ? ANSWER_MILLIS : SILENCE_MILLIS;
    List<FutureTask<String>> probes = new ArrayList<>();
    for (String target : targets) {
      int colon = target.lastIndexOf(':');
      InetSocketAddress to =
          new InetSocketAddress(
              InetAddress.ofLiteral(target.substring(0, colon)),
              Integer.parseInt(target.substring(colon + 1)));
      probes.add(in(client, () -> tcp(to, millis) == open ? "" : target + "/tcp"));
      probes.add(in(client, () -> udp(to, millis) == open ? "" : target + "/udp"));
    }
    Stream.Builder<String> wrong = Stream.builder();
    for (FutureTask<String> probe : probes) {
      wrong.add(probe.get());
    }
    return wrong.build().filter(text -> !text.isEmpty()).collect(Collectors.joining(" "));
  }

  private static FutureTask<String> in(Path netns, Callable<String> probe) {
    FutureTask<String> task = new FutureTask<>(() -> Netns.call(netns, probe));
    Thread.ofPlatform().daemon().start(task);
    return task;
  }

  private static boolean tcp(InetSocketAddress to, int millis) {
    try (Socket socket = new Socket()) {
      socket.connect(to, millis);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static boolean udp(InetSocketAddress to, int millis) throws IOException {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(SILENCE_MILLIS);
      for (int waited = 0; waited < millis; waited += SILENCE_MILLIS) {
        try {
          socket.send(new DatagramPacket(new byte[1], 1, to));
          socket.receive(new DatagramPacket(new byte[1], 1));
          return true;
        } catch (IOException _) {
          // a new interface can lose the first packets
        }
      }
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    for (Closeable server : servers) {
      server.close();
    }
    scratch.close();
  }
}
