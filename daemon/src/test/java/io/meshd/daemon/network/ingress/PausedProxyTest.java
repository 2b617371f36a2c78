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
import java.net.SocketTimeoutException;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A pause of the proxy's loops costs the tasks nothing. */
@Timeout(300)
@Tag("root")
class PausedProxyTest {
  private static final InetSocketAddress TASK =
      new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 80);

  private final Semaphore resumed = new Semaphore(0);
  private TwoNamespaces namespaces;
  private Ingress ingress;
  private ServerSocketChannel server;

  @BeforeEach
  void open() throws Exception {
    namespaces = new TwoNamespaces();
    server = namespaces.listenInNode(TASK.getPort());
    ingress = namespaces.open();
  }

  @AfterEach
  void close() throws Exception {
    resume();
    ingress.close();
    server.close();
    namespaces.close();
  }

  private void resume() {
    resumed.release(namespaces.loops().executors().size());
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
                  var started = SynProbe.start(loop, List.of(TASK));
                  loop.executor().execute(resumed::acquireUninterruptibly);
                  return List.of(started);
                })
            .get()
            .getFirst();
    assertNoConnectionFor(500);
    resume();
    assertEquals(TASK, probe.get());
  }

  /** Without the count, each probe of a working server would run into its timeout. */
  @Test
  void kernelCountsTheResponseToAProbe() throws Exception {
    SocketAddress target = new SocketAddress(TASK.getAddress(), TASK.getPort());
    int fd =
        Netns.call(
            namespaces.node(),
            () -> BackendSocket.connect(BackendSocket.Kind.TCP_PROBE, target).fd());
    try {
      await().until(() -> SocketOverruns.hasDropped(fd));
    } finally {
      Libc.close(fd);
    }
  }
}
