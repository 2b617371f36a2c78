package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Clients and tasks that vanish without a FIN or RST. The short form does not wait for the three
 * minutes of silence; {@code -Dmeshd.long=true} does.
 */
@Timeout(900)
@Tag("root")
class VanishedPeerTest {
  private static final boolean REAL_TIME = Boolean.getBoolean("meshd.long");
  private static final int PORT = 8080;

  private final List<AutoCloseable> opened = new ArrayList<>();
  private TwoNamespaces namespaces;
  private ServerSocketChannel task;
  private Ingress ingress;

  private record Ends(SocketChannel client, SocketChannel server) {}

  @BeforeEach
  void open() throws Exception {
    namespaces = keep(new TwoNamespaces());
    task = keep(namespaces.listenInNode());
    ingress = keep(namespaces.open());
    IngressPort.Backend backend = TestPorts.backend("a", "127.0.0.1", task.socket().getLocalPort());
    ingress.apply(List.of(TestPorts.port(PORT, "db", List.of(backend))));
    String table = "add table ip t; add chain ip t in { type filter hook input priority 0; }";
    namespaces.nftInHost(table);
    namespaces.nftInNode(table);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : opened.reversed()) {
      resource.close();
    }
  }

  @Test
  void vanishedPeersAreCutAndPausedOnesAreNot() throws Exception {
    Ends pausedClient = connect();
    Ends pausedTask = connect();
    int download = fill(pausedClient.server);
    int upload = fill(pausedTask.client);
    Ends answered = connect();
    Ends asked = connect();
    Ends closing = connect();
    Ends blocked = connect();
    fill(blocked.client);

    cutClient(answered);
    cutClient(closing);
    cutClient(blocked);
    cutTask(asked);
    answered.server.write(ByteBuffer.allocate(1));
    closing.server.shutdownOutput();
    fill(blocked.server);
    asked.client.write(ByteBuffer.allocate(1));

    awaitOpenConnections(2);
    assertReset(answered.server);
    assertReset(closing.server);
    assertReset(blocked.server);
    assertReset(asked.client);
    assertEquals(
        download, pausedClient.client.socket().getInputStream().readNBytes(download).length);
    assertEquals(upload, pausedTask.server.socket().getInputStream().readNBytes(upload).length);
  }

  /** The kernel's first four retransmissions take three seconds, and the first one 200 ms. */
  @Test
  void peerIsNotCutBeforeSeveralAttemptsHaveFailed() throws Exception {
    Ends ends = connect();
    cutClient(ends);
    long begun = System.nanoTime();
    ends.server.write(ByteBuffer.allocate(1));

    awaitOpenConnections(0);

    Duration taken = Duration.ofNanos(System.nanoTime() - begun);
    assertTrue(taken.toMillis() >= 2500, taken::toString);
  }

  /** No read shows the error of a socket after its FIN. In real time, keep-alive causes it. */
  @Test
  void connectionEndsWhenPeerIsLostAfterItsFin() throws Exception {
    Ends clientEnded = connect();
    Ends taskEnded = connect();
    clientEnded.client.shutdownOutput();
    taskEnded.server.shutdownOutput();
    assertEquals(-1, clientEnded.server.read(ByteBuffer.allocate(1)));
    assertEquals(-1, taskEnded.client.read(ByteBuffer.allocate(1)));

    if (REAL_TIME) {
      cutClient(clientEnded);
      cutTask(taskEnded);
    } else {
      reset(clientEnded.client.socket());
      reset(taskEnded.server.socket());
    }

    awaitOpenConnections(0);
    assertEquals(1, ingress.counters().get(IngressCounter.COMPLETED.label()));
  }

  private void awaitOpenConnections(int count) {
    await()
        .atMost(Duration.ofMinutes(5)) // the kernel alone takes 15
        .until(
            () -> {
              if (!REAL_TIME) {
                namespaces.loops().onEach(loop -> loop.forEach(c -> c.checkPeers(Duration.ZERO)));
              }
              return ingress.connections(10, _ -> true).size() <= count;
            });
  }

  private Ends connect() throws Exception {
    Ends ends = new Ends(keep(namespaces.connect("127.0.0.1", PORT)), keep(task.accept()));
    ends.server.write(ByteBuffer.allocate(1));
    assertEquals(1, ends.client.read(ByteBuffer.allocate(1)));
    return ends;
  }

  private void cutClient(Ends ends) throws IOException {
    namespaces.nftInHost(drop(ends.client.socket().getLocalPort()));
  }

  private void cutTask(Ends ends) throws IOException {
    namespaces.nftInNode(drop(ends.server.socket().getPort()));
  }

  /** In both directions: a peer whose retransmissions still arrive has not vanished. */
  private static String drop(int port) {
    return "add rule ip t in tcp sport %d drop; add rule ip t in tcp dport %d drop"
        .formatted(port, port);
  }

  /** Writes until the buffers are full, and returns the number of bytes. */
  private static int fill(SocketChannel sender) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocateDirect(32 << 20);
    sender.configureBlocking(false);
    while (sender.write(bytes) > 0) {}
    sender.configureBlocking(true);
    return bytes.position();
  }

  private static void reset(Socket socket) throws IOException {
    socket.setSoLinger(true, 0);
    socket.close();
  }

  private static void assertReset(SocketChannel socket) {
    assertThrows(IOException.class, () -> socket.socket().getInputStream().readAllBytes());
  }

  private <T extends AutoCloseable> T keep(T resource) {
    opened.add(resource);
    return resource;
  }
}
