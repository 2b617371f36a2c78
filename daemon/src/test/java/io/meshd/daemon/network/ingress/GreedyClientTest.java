package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.linux.Sysctls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * One client opens ten times as many connections as the node can carry and reads nothing; another
 * client still gets its answers.
 */
@Timeout(300)
@Tag("root")
class GreedyClientTest {
  private static final int PORT = 8080;
  private static final int CONNECTIONS = 160;
  private static final int WANTED = 10 * CONNECTIONS;
  private static final int REQUESTS = 200;

  /** Buffers for each loop: one to read into, one spare, and two that slow readers can hold. */
  private static final int BUFFERS = 4;

  private final byte[] answer = new byte[300_000];
  private final List<SocketChannel> greedy = new ArrayList<>();
  private TwoNamespaces namespaces;
  private Ingress ingress;
  private TestBackend backend;

  @BeforeEach
  void open() throws Exception {
    new Random(5).nextBytes(answer);
    namespaces = new TwoNamespaces();
    // The kernel must not buffer a whole answer for a client that does not read.
    Sysctls.apply(namespaces.host(), Map.of("ipv4/tcp_wmem", "4096 16384 65536"));
    ingress = namespaces.open(CONNECTIONS, BUFFERS);
    backend =
        new TestBackend(
            "a",
            namespaces,
            connection -> {
              if (connection.read(ByteBuffer.allocate(16)) > 0) {
                ByteBuffer all = ByteBuffer.wrap(answer);
                while (all.hasRemaining()) {
                  connection.write(all);
                }
              }
            });
    ingress.apply(List.of(TestPorts.port(PORT, "web", List.of(backend.backend()))));
  }

  @AfterEach
  void close() throws Exception {
    for (SocketChannel each : greedy) {
      each.close();
    }
    backend.close();
    ingress.close();
    namespaces.close();
  }

  @Test
  void greedyClientIsLimitedAndOthersAreAnswered() throws Exception {
    for (int i = 0; i < WANTED; i++) {
      greedy.add(ask("127.0.0.1"));
      if (i % (WANTED / REQUESTS) == 0) {
        assertNeighbourIsAnswered();
      }
    }
    await().until(() -> counter(IngressCounter.ACCEPTED) == WANTED + REQUESTS);
    assertEquals(0, counter(IngressCounter.FAILED_LIMIT));
    assertTrue(counter(IngressCounter.BUFFERS_SHORT) > 0);

    // The accepted connections are served at their client's pace, with and without a buffer.
    int served = 0;
    for (SocketChannel each : greedy) {
      byte[] received = readAll(each);
      if (received.length > 0) {
        assertArrayEquals(answer, received);
        served++;
      }
    }
    // A refusal is counted before its client hears of it, but after the connection.
    long refused = counter(IngressCounter.FAILED_SHARE);
    assertTrue(refused >= WANTED - CONNECTIONS, "only " + refused + " were refused");
    assertEquals(WANTED - refused, served);
  }

  private void assertNeighbourIsAnswered() throws Exception {
    try (SocketChannel neighbour = ask("127.0.0.2")) {
      assertArrayEquals(answer, readAll(neighbour));
    }
  }

  private SocketChannel ask(String client) throws Exception {
    return namespaces.inHost(
        () -> {
          SocketChannel connection = SocketChannel.open();
          connection.setOption(StandardSocketOptions.SO_RCVBUF, 4096);
          connection.bind(new InetSocketAddress(InetAddress.ofLiteral(client), 0));
          try {
            connection.connect(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), PORT));
            connection.write(ByteBuffer.allocate(1));
          } catch (IOException e) {
            connection.close(); // The connection was refused already.
          }
          return connection;
        });
  }

  /** Reads until the end or a reset. */
  private byte[] readAll(SocketChannel connection) {
    byte[] bytes = new byte[answer.length];
    ByteBuffer received = ByteBuffer.wrap(bytes);
    try {
      while (received.hasRemaining() && connection.read(received) >= 0) {}
    } catch (IOException e) {
      // The connection was refused.
    }
    return Arrays.copyOf(bytes, received.position());
  }

  private long counter(IngressCounter counter) {
    return ingress.counters().getOrDefault(counter.label(), -1L);
  }
}
