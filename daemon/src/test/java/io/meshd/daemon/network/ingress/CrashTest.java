package io.meshd.daemon.network.ingress;

import static io.meshd.daemon.network.ingress.CrashingProxy.PORT;
import static io.meshd.daemon.network.ingress.CrashingProxy.PROXY_PROTOCOL_PORT;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.network.ingress.CrashingProxy.Pair;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What becomes of open connections when the proxy gets SIGKILL. */
@Timeout(300)
@Tag("root")
class CrashTest {
  @TempDir private Path directory;
  private CrashingProxy proxy;

  @BeforeEach
  void start() throws Exception {
    proxy = new CrashingProxy(directory);
    proxy.start();
  }

  @AfterEach
  void stop() throws IOException {
    proxy.close();
  }

  private void awaitHeld(int connections) {
    await().until(() -> proxy.held() == connections);
  }

  private static void assertWorks(Pair pair) throws IOException {
    pair.client().getOutputStream().write(7);
    assertEquals(7, pair.task().getInputStream().read());
    pair.task().getOutputStream().write(8);
    assertEquals(8, pair.client().getInputStream().read());
  }

  private static void assertReset(Socket socket) {
    assertThrows(SocketException.class, () -> socket.getInputStream().readAllBytes());
  }

  private static void reset(Socket socket) throws IOException {
    socket.setSoLinger(true, 0);
    socket.close();
  }

  @Test
  void intactAndAllowedConnectionsOutlastCrashesAndRestarts() throws Exception {
    List<Pair> pairs =
        List.of(
            proxy.connect("127.0.0.1", PORT),
            proxy.connect("::1", PORT),
            proxy.connect("::1", PROXY_PROTOCOL_PORT));
    Pair unlisted = proxy.connect("127.0.1.1", PORT);
    Pair aborted = proxy.connect("127.0.0.1", PORT);
    Pair ended = proxy.connect("127.0.0.1", PORT);
    awaitHeld(6);
    reset(ended.client());
    assertReset(ended.task());
    for (Pair pair : pairs) {
      assertWorks(pair);
    }

    proxy.kill();
    reset(aborted.task());
    pairs.getFirst().client().getOutputStream().write(9);
    assertEquals("3 resumed, 1 lost", proxy.start("127.0.0.1,::1"));

    assertEquals(9, pairs.getFirst().task().getInputStream().read());
    assertReset(aborted.client());
    assertReset(unlisted.client());
    assertReset(unlisted.task());
    proxy.handOver();
    assertEquals("3 resumed, 0 lost", proxy.start());
    awaitHeld(3);
    proxy.kill();
    assertEquals("3 resumed, 0 lost", proxy.start());
    for (Pair pair : pairs) {
      assertWorks(pair);
      pair.client().close();
      pair.task().close();
    }
    awaitHeld(0);
  }

  @Test
  void closesAndResetsArriveWhileHolderHasTheSockets() throws Exception {
    Pair closed = proxy.connect("127.0.0.1", PORT);
    Pair aborted = proxy.connect("127.0.0.1", PORT);
    awaitHeld(2);
    // Copies that no pass takes away.
    SocketKeeper copies = SocketKeeper.openIn(directory.resolve("connections"));
    try {
      reset(aborted.task());
      assertReset(aborted.client());
      closed.client().shutdownOutput();
      assertEquals(-1, closed.task().getInputStream().read());
      closed.task().getOutputStream().write(new byte[50_000]);
      closed.task().close();
      assertEquals(50_000, closed.client().getInputStream().readAllBytes().length);
    } finally {
      copies.takeAll("").values().forEach(Libc::close);
    }
  }

  @Test
  void connectionsBeyondTheLimitWorkAndAllAreResetWithoutSuccessor() throws Exception {
    List<Pair> pairs = new ArrayList<>();
    for (int i = 0; i < 110; i++) {
      pairs.add(proxy.connect("127.0.0.1", PORT));
    }
    awaitHeld(100);
    for (Pair pair : pairs) {
      assertWorks(pair);
    }

    proxy.killForGood();

    for (Pair pair : pairs) {
      assertReset(pair.client());
      assertReset(pair.task());
    }
  }
}
