package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Connections that leave the first of two proxy loops. */
@Timeout(300)
@Tag("root")
class MovedConnectionsTest {
  private static final int PORT = 8080;

  private final List<SocketChannel> clients = new ArrayList<>();
  private final ExecutorService writers = Executors.newVirtualThreadPerTaskExecutor();
  private final Random random = new Random(1);
  private TwoNamespaces namespaces;
  private Ingress ingress;
  private TestBackend backend;
  private ProxyLoop first;

  @BeforeEach
  void open() throws Exception {
    namespaces = new TwoNamespaces();
    ingress = namespaces.open();
    first = namespaces.loops().first();
    backend = TestBackend.echo("a", namespaces);
    ingress.apply(List.of(TestPorts.port(PORT, "web", List.of(backend.backend()))));
  }

  @AfterEach
  void close() throws Exception {
    for (SocketChannel client : clients) {
      client.close();
    }
    writers.close();
    backend.close();
    ingress.close();
    namespaces.close();
  }

  private SocketChannel connect() throws Exception {
    SocketChannel client = namespaces.connect("127.0.0.1", PORT);
    clients.add(client);
    echo(client, 1);
    return client;
  }

  private void echo(SocketChannel client, int length) throws Exception {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    Future<?> written = writers.submit(() -> write(client, bytes));
    assertArrayEquals(bytes, client.socket().getInputStream().readNBytes(length));
    written.get();
  }

  private static boolean write(SocketChannel client, byte[] bytes) throws IOException {
    client.socket().getOutputStream().write(bytes);
    return true;
  }

  @Test
  void bulkConnectionLeavesTheLoopOfRequests() throws Exception {
    SocketChannel bulk = connect();
    await()
        .until(
            () -> {
              echo(bulk, 8 << 20);
              return first.size() == 0;
            });
    echo(bulk, 8 << 20);
    bulk.shutdownOutput();
    assertEquals(-1, bulk.socket().getInputStream().read());
  }

  @Test
  void connectionsThatLeaveASaturatedLoopStayOpenAndAreAllVisited() throws Exception {
    for (int i = 0; i < 12; i++) {
      var _ = connect();
    }
    await()
        .until(
            () -> {
              first.executor().submit(() -> first.load(100)).sync();
              for (SocketChannel client : clients) {
                echo(client, 100);
              }
              return first.size() <= 1;
            });
    List<ProxiedConnection> visited = new ArrayList<>();
    namespaces.loops().onEach(loop -> loop.forEach(visited::add));
    assertEquals(clients.size(), visited.size());
  }
}
