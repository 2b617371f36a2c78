package io.meshd.daemon.network.ingress;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.daemon.network.ingress.IngressPort.ClientAddress;
import io.meshd.daemon.network.ingress.IngressPort.Protocol;
import io.meshd.daemon.network.ingress.PortProblem.Cause;
import java.lang.management.ManagementFactory;
import java.net.ConnectException;
import java.net.SocketException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The health of a ready task's published ports, by what real connections meet. */
@Timeout(300)
@Tag("root")
class PortFailuresTest {
  private static final Duration HANG = Duration.ofSeconds(60);

  private TwoNamespaces namespaces;
  private Ingress ingress;

  @BeforeEach
  void open() throws Exception {
    namespaces = new TwoNamespaces();
    ingress = namespaces.open(BackendLimits.ORDINARY);
  }

  @AfterEach
  void close() throws Exception {
    ingress.close();
    namespaces.close();
  }

  @Test
  void portRefusesUntilServerListensAndServerSeesNoProbe() throws Exception {
    publish(Balancing.DEFAULT, 80);
    await().atMost(HANG).until(() -> cause() == Cause.NO_SERVER);
    assertFalse(accepts(80));

    try (ServerSocketChannel server = namespaces.listenInNode(80)) {
      await().atMost(HANG).until(() -> cause() == null);
      server.configureBlocking(false);
      assertNull(server.accept());
      assertTrue(accepts(80));
    }
  }

  @Test
  void portClosesWhenItsServerHasGone() throws Exception {
    try (ServerSocketChannel _ = namespaces.listenInNode(80)) {
      publish(Balancing.DEFAULT, 80);
    }
    assertTrue(accepts(80));
    assertNull(cause());

    await().atMost(HANG).until(() -> cause() == Cause.NO_SERVER);
    assertFalse(accepts(80));
  }

  /** As FTP's passive ports, which the server opens for one transfer. */
  @Test
  void oneServerKeepsAllPortsOpen() throws Exception {
    try (ServerSocketChannel _ = namespaces.listenInNode(21)) {
      publish(Balancing.DEFAULT, 20, 21);
      await().during(Duration.ofSeconds(4)).atMost(HANG).until(() -> accepts(20));
      try (ServerSocketChannel passive = namespaces.listenInNode(20);
          SocketChannel _ = namespaces.connect("127.0.0.1", 20);
          SocketChannel transfer = passive.accept()) {
        assertNotNull(transfer);
      }
    }
  }

  @Test
  void portStaysOpenWithoutEjection() throws Exception {
    publish(new Balancing(false, false, 0, false), 80);

    assertTrue(accepts(80));
    assertNull(cause());
  }

  @Test
  void portFailsWhileNodeHasNoSourcePorts() throws Exception {
    try (ServerSocketChannel _ = namespaces.listenInNode(80)) {
      publish(Balancing.DEFAULT, 80);
      // After the probe, whose port the server remembers for a second.
      namespaces.limitSourcePorts(1);
      try (SocketChannel _ = namespaces.connect("127.0.0.1", 80)) {
        await().atMost(HANG).until(() -> accepts(80) && cause() == Cause.EXHAUSTED);
      }
    }
  }

  @Test
  void portFailsWhileItsOnlyTaskLetsConnectionsHang() throws Exception {
    namespaces.addDeafLink();
    ingress.apply(
        List.of(TestPorts.port(80, "web", List.of(TestPorts.backend("a", "10.77.0.2", 80)))));

    await().atMost(HANG).until(() -> accepts(80) && cause() == Cause.UNREACHABLE);
  }

  /** A table of 256 KiB for each port would not fit into a small node's heap. */
  @Test
  void portsWithAffinityShareOneTable() throws Exception {
    long before = heap();
    publish(new Balancing(true, true, 0, false), IntStream.range(10_000, 10_200).toArray());

    assertEquals(200, ingress.health("web").size());
    assertTrue(heap() - before < 10 << 20, "more than 10 MB are held");
  }

  private static long heap() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  private void publish(Balancing balancing, int... ports) {
    ingress.apply(
        Arrays.stream(ports)
            .mapToObj(
                port ->
                    TestPorts.port(
                        Protocol.TCP,
                        port,
                        null,
                        "web",
                        ClientAddress.SNAT,
                        PreservationConfig.NONE,
                        balancing,
                        List.of(TestPorts.backend("a", "127.0.0.1", port, 100, true, 0)),
                        true))
            .toList());
  }

  private @Nullable Cause cause() {
    PortProblem problem = ingress.health("web").getFirst().problem();
    return problem == null ? null : problem.cause();
  }

  private boolean accepts(int port) throws Exception {
    try {
      namespaces.connect("127.0.0.1", port).close();
      return true;
    } catch (ConnectException _) {
      return false;
    } catch (SocketException _) {
      return true; // and has reset it already
    }
  }
}
