package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.socket.SocketAddress;
import io.meshd.dataplane.sys.socket.SocketOverruns;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A pause of the proxy's loops costs the tasks nothing. */
@Timeout(300)
@Tag("root")
class PausedProxyTest {
  private static final int CONNECT_MILLIS = 3000;
  private static final InetSocketAddress TASK =
      new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 80);
  private static final SynProbe.Target TARGET = new SynProbe.Target("127.0.0.1", 80, null);

  private CompletableFuture<Void> resumed = new CompletableFuture<>();
  private TwoNamespaces namespaces;
  private Ingress ingress;
  private ServerSocketChannel server;

  @BeforeEach
  void open() throws Exception {
    namespaces = new TwoNamespaces();
    server = namespaces.listenInNode(TASK.getPort());
    long limit = TimeUnit.MILLISECONDS.toNanos(CONNECT_MILLIS);
    ingress = namespaces.open(new BackendLimits(limit, limit, 0));
  }

  @AfterEach
  void close() throws Exception {
    resume();
    ingress.close();
    server.close();
    namespaces.close();
  }

  /** A task that blocks its loop until the next {@link #resume}. */
  private Runnable pause() {
    return resumed::join;
  }

  private void resume() {
    resumed.complete(null);
    resumed = new CompletableFuture<>();
  }

  private void assertNoConnectionFor(int millis) throws Exception {
    server.socket().setSoTimeout(millis);
    assertThrows(SocketTimeoutException.class, server.socket()::accept);
  }

  /** The kernel would send a delayed ACK after 200 ms. */
  @Test
  void serverSeesNoProbe() throws Exception {
    ProxyLoop loop = namespaces.loops().first();
    var probe =
        loop.executor()
            .submit(
                () -> {
                  var started = SynProbe.start(loop, List.of(TARGET));
                  loop.executor().execute(pause());
                  return List.of(started);
                })
            .get()
            .getFirst();
    assertNoConnectionFor(500);
    resume();
    assertEquals(TARGET, probe.get());
  }

  /** Without the count, each probe of a working server would run into its timeout. */
  @Test
  void kernelCountsTheResponseToAProbe() throws Exception {
    SocketAddress target = new SocketAddress(TASK.getAddress(), TASK.getPort());
    int fd =
        Netns.call(
            namespaces.node(),
            () -> BackendSocket.connect(BackendSocket.Kind.TCP_PROBE, null, target, null).fd());
    try {
      await().until(() -> SocketOverruns.hasDropped(fd));
    } finally {
      Libc.close(fd);
    }
  }

  /** The rule stands for the switch, which forwards nothing while the daemon is paused. */
  @Test
  void pauseDoesNotCountTowardsConnectTimeout() throws Exception {
    ingress.apply(
        List.of(TestPorts.port(80, "web", List.of(TestPorts.backend("a", "127.0.0.1", 80)))));
    namespaces.nftInNode(
        "add table inet t; add chain inet t c { type filter hook input priority 0; policy drop; }");
    try (SocketChannel client = namespaces.connect("127.0.0.1", 80)) {
      await().until(() -> ingress.connections(1, _ -> true).size() == 1);
      namespaces.loops().executors().forEach(loop -> loop.execute(pause()));
      assertNoConnectionFor(CONNECT_MILLIS);
      resume();
      // The overdue tick runs before the loops pause again.
      namespaces
          .loops()
          .onEach(
              loop -> {
                var _ = loop.executor().schedule(pause(), 0, TimeUnit.SECONDS);
              });
      namespaces.nftInNode("delete table inet t");
      server.socket().setSoTimeout(60_000);
      try (Socket accepted = server.socket().accept()) {
        accepted.getOutputStream().write(7);
        resume();
        assertEquals(7, client.socket().getInputStream().read());
      }
    }
  }
}
