package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.socket.SocketKeeper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How many bytes the proxy takes from a sender ahead of the receiver. */
@Timeout(300)
@Tag("root")
class SlowReceiverTest {
  private static final int PORT = 8080;
  private static final int OWN_BUFFERS = 64 * 1024;

  /** With the test's own buffers. Without a limit, a send buffer on loopback alone has 2.5 MiB. */
  private static final int LIMITED = 2 << 20;

  private final ByteBuffer bytes = ByteBuffer.allocateDirect(64 * 1024);
  @TempDir private Path directory;
  private TwoNamespaces namespaces;
  private ServerSocketChannel task;
  private Ingress ingress;

  /** Bytes that were written and not read yet. */
  private long ahead;

  @BeforeEach
  void open() throws Exception {
    namespaces = new TwoNamespaces();
    task = namespaces.listenInNode();
    task.setOption(StandardSocketOptions.SO_RCVBUF, OWN_BUFFERS);
    startProxy();
  }

  @AfterEach
  void close() throws Exception {
    ingress.close();
    SocketKeeper.open(directory.resolve("sockets.json")).release();
    task.close();
    namespaces.close();
  }

  private void startProxy() throws Exception {
    ingress = namespaces.open(directory.resolve("sockets.json"));
    IngressPort.Backend backend = TestPorts.backend("a", "127.0.0.1", task.socket().getLocalPort());
    ingress.apply(List.of(TestPorts.port(PORT, "web", List.of(backend))));
  }

  @ParameterizedTest
  @CsvSource({"download, false", "upload, false", "download, true"})
  void buffersAreSmallOnlyWhileReceiverIsSlow(String direction, boolean restart) throws Exception {
    try (SocketChannel client = namespaces.inHost(SlowReceiverTest::connect);
        SocketChannel server = task.accept()) {
      SocketChannel sender = direction.equals("upload") ? client : server;
      SocketChannel receiver = direction.equals("upload") ? server : client;
      sender.setOption(StandardSocketOptions.SO_SNDBUF, OWN_BUFFERS).configureBlocking(false);
      receiver.configureBlocking(false);

      fill(sender);
      if (restart) {
        ingress.handOver();
        ingress.close();
        startProxy();
        fill(sender);
      }
      assertTrue(ahead < LIMITED, ahead + " bytes");

      await("large buffers for a fast receiver")
          .atMost(Duration.ofMinutes(2))
          .until(() -> burst(sender, receiver) > LIMITED);
    }
  }

  private static SocketChannel connect() throws IOException {
    SocketChannel client = SocketChannel.open();
    client.setOption(StandardSocketOptions.SO_RCVBUF, OWN_BUFFERS);
    client.connect(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), PORT));
    return client;
  }

  /** Writes until the sender stays blocked. */
  private void fill(SocketChannel sender) {
    await()
        .pollInterval(Duration.ofMillis(5))
        .during(Duration.ofMillis(300))
        .atMost(Duration.ofMinutes(1))
        .until(() -> !write(sender));
  }

  private boolean write(SocketChannel sender) throws IOException {
    long before = ahead;
    for (int n; (n = sender.write(bytes.clear())) > 0; ) {
      ahead += n;
    }
    return ahead > before;
  }

  /** Reads 16 MiB as fast as they come, and returns how far the sender gets ahead afterwards. */
  private long burst(SocketChannel sender, SocketChannel receiver) throws IOException {
    for (long read = 0; read < 16 << 20; ) {
      write(sender);
      int n = receiver.read(bytes.clear());
      assertTrue(n >= 0);
      ahead -= n;
      read += n;
    }
    fill(sender);
    return ahead;
  }
}
