package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A host namespace for clients and a node namespace for backends; only the proxy under test
 * connects them.
 */
public final class TwoNamespaces implements AutoCloseable {
  /** The address that the host advertises; {@link #addHostAddress} adds it. */
  static final InetAddress MAIN = InetAddress.ofLiteral("10.78.0.1");

  /** Limits for tests of other things: only a hang reaches them. */
  private static final BackendLimits PATIENT =
      new BackendLimits(
          TimeUnit.MINUTES.toNanos(1), TimeUnit.MINUTES.toNanos(10), TimeUnit.MINUTES.toNanos(10));

  private static final AtomicInteger COUNT = new AtomicInteger();
  private final String name =
      "mt" + Long.toHexString(ProcessHandle.current().pid()) + "i" + COUNT.incrementAndGet();

  private @Nullable ProxyLoops loops;

  public TwoNamespaces() throws IOException {
    for (String side : new String[] {"h", "n"}) {
      ip("netns", "add", name + side);
      ip("-n", name + side, "link", "set", "lo", "up");
    }
  }

  Path host() {
    return Path.of("/run/netns", name + "h");
  }

  Path node() {
    return Path.of("/run/netns", name + "n");
  }

  /** Adds a link in the node namespace on which 10.77.0.2 takes packets and never answers. */
  void addDeafLink() throws IOException {
    ip("-n", name + "n", "link", "add", "deaf", "type", "veth", "peer", "name", "deafer");
    ip("-n", name + "n", "addr", "add", "10.77.0.1/24", "dev", "deaf");
    ip("-n", name + "n", "link", "set", "deaf", "up");
    ip("-n", name + "n", "link", "set", "deafer", "up");
    // Without it ARP would fail after 3 s, and the kernel refuse the connection.
    ip("-n", name + "n", "neigh", "add", "10.77.0.2", "lladdr", "02:00:00:00:00:02", "dev", "deaf");
  }

  /**
   * @param address with prefix length
   */
  void addHostAddress(String address) throws IOException {
    ip("-n", name + "h", "addr", "add", address, "dev", "lo");
  }

  public void nftInHost(String commands) throws IOException {
    ip("netns", "exec", name + "h", "nft", commands);
  }

  void nftInNode(String commands) throws IOException {
    ip("netns", "exec", name + "n", "nft", commands);
  }

  void limitSourcePorts(int count) throws IOException {
    ip(
        "netns",
        "exec",
        name + "n",
        "sh",
        "-c",
        "echo 40000 %d >/proc/sys/net/ipv4/ip_local_port_range".formatted(39_999 + count));
  }

  public Ingress open() throws Exception {
    return open(PATIENT);
  }

  /** {@code limits}: for tests of backends that do not answer. */
  Ingress open(BackendLimits limits) throws Exception {
    return inHost(
        () -> ingress(ConnectionShares.limitOfThisProcess(), BufferPool.share(2), limits, null));
  }

  /**
   * @param connections limit for open connections
   */
  Ingress open(int connections) throws Exception {
    return open(connections, BufferPool.share(2));
  }

  /**
   * @param buffersOfALoop limit for each loop; with 1, a loop can read but relays hold nothing
   */
  Ingress open(int connections, int buffersOfALoop) throws Exception {
    return inHost(() -> ingress(connections, buffersOfALoop, PATIENT, null));
  }

  /**
   * @param sockets file of the keeper, which takes over the sockets of the previous ingress
   */
  Ingress open(Path sockets) throws Exception {
    return inHost(
        () ->
            ingress(ConnectionShares.limitOfThisProcess(), BufferPool.share(2), PATIENT, sockets));
  }

  /** To be called in the host namespace. */
  private Ingress ingress(
      int connections, int buffersOfALoop, BackendLimits limits, @Nullable Path sockets) {
    loops =
        new ProxyLoops(
            2, buffersOfALoop, Netns.threadFactory(node()), new IngressCounters(), limits);
    return new Ingress(
        loops,
        new ConnectionShares(connections),
        sockets == null ? SocketKeeper.none() : SocketKeeper.open(sockets),
        sockets == null
            ? SocketKeeper.none()
            : SocketKeeper.openIn(sockets.resolveSibling("connections")),
        MAIN);
  }

  /** Of the ingress that was opened last. */
  ProxyLoops loops() {
    return Objects.requireNonNull(loops);
  }

  public <T> T inHost(Callable<T> task) throws Exception {
    return Netns.call(host(), task);
  }

  SocketChannel connect(String address, int port) throws Exception {
    return inHost(
        () -> SocketChannel.open(new InetSocketAddress(InetAddress.ofLiteral(address), port)));
  }

  /** A listening socket on 127.0.0.1 of the node namespace, at a port of the kernel's choice. */
  ServerSocketChannel listenInNode() throws Exception {
    return listenInNode(0);
  }

  ServerSocketChannel listenInNode(int port) throws Exception {
    return Netns.call(
        node(),
        () ->
            ServerSocketChannel.open()
                .bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port), 1024));
  }

  @Override
  public void close() throws IOException {
    ip("netns", "del", name + "h");
    ip("netns", "del", name + "n");
  }

  private static void ip(String... arguments) throws IOException {
    String[] command = new String[arguments.length + 1];
    command[0] = "ip";
    System.arraycopy(arguments, 0, command, 1, arguments.length);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    // The output has ended, so the process is about to exit.
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(String.join(" ", command) + ": " + output);
    }
  }
}
