package io.meshd.daemon.network.ingress;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A proxy in a process of its own, which a test kills and starts again. */
final class CrashingProxy implements AutoCloseable {
  static final int PORT = 8080;
  static final int PROXY_PROTOCOL_PORT = 8081;

  private final TwoNamespaces namespaces = new TwoNamespaces();
  private final ServerSocketChannel task = namespaces.listenInNode();
  private final List<Socket> opened = new ArrayList<>();
  private final Path directory;
  private @Nullable Process process;

  record Pair(Socket client, Socket task) {}

  CrashingProxy(Path directory) throws Exception {
    this.directory = directory;
  }

  /** Arguments: node namespace, directory, task's port, buffers for each loop, allow-list. */
  public static void main(String[] args) throws IOException {
    SocketKeeper listeners = SocketKeeper.openIn(Path.of(args[1]));
    SocketKeeper connections = SocketKeeper.openIn(Path.of(args[1], "connections"));
    ProxyLoops loops =
        new ProxyLoops(
            2,
            Integer.parseInt(args[3]),
            Netns.threadFactory(Path.of(args[0])),
            new IngressCounters());
    List<Backend> backends =
        List.of(TestPorts.backend("a", "127.0.0.1", Integer.parseInt(args[2])));
    try (Ingress ingress =
        new Ingress(loops, new ConnectionShares(800), listeners, connections, TwoNamespaces.MAIN)) {
      System.out.println("> resuming");
      ingress.apply(
          List.of(
              TestPorts.port(PORT, "web", backends).withAllow(List.of(args[4].split(",", -1))),
              TestPorts.port(
                  IngressPort.Protocol.TCP,
                  PROXY_PROTOCOL_PORT,
                  null,
                  "web",
                  IngressPort.ClientAddress.PROXY_V2,
                  PreservationConfig.NONE,
                  IngressPort.Balancing.DEFAULT,
                  backends,
                  true)));
      Map<String, Long> counters = ingress.counters();
      System.out.printf(
          "> %d resumed, %d lost%n",
          counters.get("ingress.resumed"), counters.get("ingress.failed.crash"));
      var _ = System.in.read();
      ingress.handOver();
    }
  }

  /** Returns the counts of the start. */
  String start() throws IOException {
    return start("0.0.0.0/0,::/0");
  }

  String start(String allowed) throws IOException {
    launch(64, allowed);
    return nextReport();
  }

  /** Returns when the proxy is about to resume the connections. */
  void launch(int buffers, String allowed) throws IOException {
    process =
        new ProcessBuilder(
                "nsenter",
                "--net=" + namespaces.host(),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                CrashingProxy.class.getName(),
                namespaces.node().toString(),
                directory.toString(),
                Integer.toString(task.socket().getLocalPort()),
                Integer.toString(buffers),
                allowed)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    assertEquals("resuming", nextReport());
  }

  String nextReport() {
    return Objects.requireNonNull(process)
        .inputReader(StandardCharsets.UTF_8)
        .lines()
        .filter(line -> line.startsWith("> "))
        .findFirst()
        .orElseThrow()
        .substring(2);
  }

  /** Kills the proxy. Its holder waits longer than usual, because this JVM starts slowly. */
  void kill() throws IOException {
    Files.write(directory.resolve("connections/followed"), new byte[0]);
    killForGood();
  }

  void killForGood() {
    Objects.requireNonNull(process).destroyForcibly().onExit().join();
  }

  void handOver() throws IOException {
    Files.write(directory.resolve("followed"), new byte[0]);
    Objects.requireNonNull(process).getOutputStream().close();
    assertEquals(0, process.onExit().join().exitValue());
  }

  Pair connect(String own, int port) throws Exception {
    InetAddress address = InetAddress.ofLiteral(own);
    Pair pair =
        new Pair(
            namespaces.inHost(() -> new Socket(address, port, address, 0)), task.accept().socket());
    opened.addAll(List.of(pair.client, pair.task));
    if (port == PROXY_PROTOCOL_PORT) {
      InputStream in = pair.task.getInputStream();
      in.skipNBytes(in.readNBytes(16)[15]);
    }
    return pair;
  }

  /** The number of connections in the holder. */
  int held() throws IOException {
    try {
      return Json.MAPPER
              .readTree(Files.readString(directory.resolve("connections/sockets.json")))
              .path("Sockets")
              .size()
          / 2;
    } catch (NoSuchFileException _) {
      return 0;
    }
  }

  @Override
  public void close() throws IOException {
    try (namespaces;
        task) {
      killForGood();
      SocketKeeper.openIn(directory).release();
      SocketKeeper.openIn(directory.resolve("connections")).release();
      for (Socket socket : opened) {
        socket.close();
      }
    }
  }
}
