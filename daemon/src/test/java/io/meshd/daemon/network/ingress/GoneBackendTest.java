package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Open connections whose task has ended, and will never send anything again. */
@Timeout(300)
@Tag("root")
class GoneBackendTest {
  /** More than the client's receive buffer takes. */
  private static final int RESPONSE = 32 * 1024;

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final List<IngressPort> ports = new ArrayList<>();
  private TwoNamespaces namespaces;
  private Ingress ingress;

  private record Ends(Socket client, Socket server) {
    int read() throws IOException {
      return client.getInputStream().read();
    }
  }

  @BeforeEach
  void open() throws Exception {
    namespaces = keep(new TwoNamespaces());
    ingress = keep(namespaces.open());
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : opened.reversed()) {
      resource.close();
    }
  }

  @Test
  void connectionEndsOnceItsClientHasAllThatTheTaskSent() throws Exception {
    Ends idle = connect("idle");
    Ends alive = connect("alive");
    Ends closed = connect("closed");
    Ends unclosed = connect("unclosed");
    closed.server.getOutputStream().write(new byte[RESPONSE]);
    closed.server.shutdownOutput();
    unclosed.server.getOutputStream().write(new byte[RESPONSE]);

    ingress.endConnectionsTo(task -> !task.equals("alive"));

    assertThrows(IOException.class, idle::read);
    assertEquals(3, ingress.connections(10, _ -> true).size());
    assertEquals(RESPONSE, closed.client.getInputStream().readAllBytes().length);
    assertEquals(RESPONSE, unclosed.client.getInputStream().readNBytes(RESPONSE).length);
    assertThrows(IOException.class, unclosed::read);
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> ingress.connections(10, _ -> true).size() == 1);
    assertEquals(2, ingress.counters().get(IngressCounter.FAILED_TASK_GONE.label()));
    alive.server.getOutputStream().write(7);
    assertEquals(7, alive.read());
  }

  @Test
  void completeResponseOutlastsItsNode() throws Exception {
    Ends closed = connect("closed");
    closed.server.shutdownOutput();
    assertEquals(-1, closed.read());

    ingress.apply(ports, Set.of("closed"));

    assertEquals(1, ingress.connections(10, _ -> true).size());
  }

  /** Publishes another port for this task, and connects a client with a small buffer to it. */
  private Ends connect(String task) throws Exception {
    ServerSocketChannel listener = keep(namespaces.listenInNode());
    int port = 8080 + ports.size();
    ports.add(
        TestPorts.port(
            port,
            task,
            List.of(TestPorts.backend(task, "127.0.0.1", listener.socket().getLocalPort()))));
    ingress.apply(ports);
    Socket client =
        keep(
            namespaces.inHost(
                () -> {
                  Socket socket = new Socket();
                  socket.setReceiveBufferSize(4096);
                  socket.connect(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port));
                  return socket;
                }));
    Ends ends = new Ends(client, keep(listener.accept()).socket());
    ends.server.getOutputStream().write(1);
    assertEquals(1, ends.read());
    return ends;
  }

  private <T extends AutoCloseable> T keep(T resource) {
    opened.add(resource);
    return resource;
  }
}
