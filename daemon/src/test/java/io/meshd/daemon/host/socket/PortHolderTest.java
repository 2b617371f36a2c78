package io.meshd.daemon.host.socket;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Spawn;
import io.meshd.dataplane.sys.socket.DualUdpSocket;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("root")
final class PortHolderTest {
  private static final InetAddress ADDRESS = InetAddress.ofLiteral("127.0.0.1");
  private static final long SELF = ProcessHandle.current().pid();

  private int port;

  @BeforeEach
  void choosePort() throws IOException {
    try (DatagramSocket free = new DatagramSocket(0, ADDRESS)) {
      port = free.getLocalPort();
    }
  }

  /** As when a port is published again right after its service was removed. */
  @Test
  void socketHolderCountsAsThisProcess(@TempDir Path directory) throws IOException {
    SocketKeeper keeper = SocketKeeper.open(directory.resolve("sockets.json"));
    try {
      try (DualUdpSocket socket = DualUdpSocket.bind(ADDRESS.getAddress(), port)) {
        keeper.keep("port", socket.fd());
        keeper.settle();
        keeper.drop("port");
      }
      // The kernel may name the new process only after posix_spawn has returned.
      await().untilAsserted(() -> assertEquals(SELF, holder()));
    } finally {
      keeper.release();
    }
  }

  @Test
  void otherChildIsReportedUnderItsOwnPid() throws IOException {
    int child;
    try (DualUdpSocket socket = DualUdpSocket.bind(ADDRESS.getAddress(), port)) {
      child = Errno.check(Spawn.child(new int[] {socket.fd()}, "/bin/sleep", "300"), "sleep");
    }
    try {
      assertEquals(child, holder());
    } finally {
      Libc.kill(child, Libc.SIGKILL);
      Libc.waitpid(child);
    }
  }

  private long holder() {
    return PortHolder.serving("udp", ADDRESS.getHostAddress(), port).orElseThrow().pid();
  }
}
