package io.meshd.daemon.network.peers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SilentNodesTest {
  @Test
  void machineWithoutDaemonIsUnattendedUntilItsLeaseEnds() throws IOException {
    InetSocketAddress closed;
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      closed = new InetSocketAddress(server.getInetAddress(), server.getLocalPort());
    }
    try (SilentNodes nodes = new SilentNodes(() -> {})) {
      nodes.suspected("n2", closed, Duration.ofSeconds(3));
      assertEquals(Set.of("n2"), nodes.unattended());
      await().until(() -> nodes.unattended().isEmpty());
    }
  }

  @Test
  void leaseIsReadFromTagsOfAnyVersion() {
    assertEquals(Duration.ZERO, KernelLease.of(Map.of()));
    assertEquals(Duration.ZERO, KernelLease.of(Map.of(KernelLease.TAG, "soon")));
    assertEquals(Duration.ofSeconds(30), KernelLease.of(Map.of(KernelLease.TAG, "30")));
    assertEquals(Duration.ofMinutes(1), KernelLease.of(Map.of(KernelLease.TAG, "999999999999")));
  }
}
