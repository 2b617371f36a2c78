package io.meshd.daemon.node.role;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.api.NodeRole;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.node.config.ClusterPorts;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeKeys;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.security.KeyPair;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class ControlListenerTest {
  /** No client connects from this address, so none takes the port while the listener is closed. */
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.ofLiteral("127.23.77.1"), 0);

  private final ApiServer server =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.24", "1.47", Duration.ofMinutes(1)));
  private final ControlListener listener = new ControlListener(server, Optional::empty);
  private final NodeCredentials credentials = credentials();

  @AfterEach
  void closeServer() throws IOException {
    server.close();
  }

  /** Until its exec, each program has copies of this process's sockets. */
  @Test
  void opensAgainWhileProgramsStart() throws Exception {
    InetSocketAddress address;
    try (ServerSocketChannel free = ServerSocketChannel.open().bind(ANY_PORT)) {
      address = (InetSocketAddress) free.getLocalAddress();
    }
    AtomicBoolean done = new AtomicBoolean();
    try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
      Future<?> programs = executor.submit(() -> startProgramsUntil(done));
      try {
        for (int round = 0; round < 50; round++) {
          ClusterPorts.requireFree(address);
          listener.open(address, credentials);
          listener.close();
        }
      } finally {
        done.set(true);
      }
      programs.get();
    }
  }

  @Test
  void errorNamesHolderOfPort() throws Exception {
    try (ServerSocketChannel holder = ServerSocketChannel.open().bind(ANY_PORT)) {
      InetSocketAddress taken = (InetSocketAddress) holder.getLocalAddress();
      String expected =
          ("port %d/tcp is already in use by java (PID %d): stop it, or choose another port with"
                  + " listen-addr or gossip-port in meshd.yaml (address already in use)")
              .formatted(taken.getPort(), ProcessHandle.current().pid());
      assertEquals(expected, errorOf(() -> ClusterPorts.requireFree(taken)));
      assertEquals(expected, errorOf(() -> listener.open(taken, credentials)));
    }
  }

  private static String errorOf(Executable bind) {
    return String.valueOf(assertThrows(IOException.class, bind).getMessage());
  }

  private static int startProgramsUntil(AtomicBoolean done) throws Exception {
    int started = 0;
    for (; !done.get(); started++) {
      assertEquals(0, new ProcessBuilder("true").start().waitFor());
    }
    return started;
  }

  private static NodeCredentials credentials() {
    ClusterCa ca = ClusterCa.create();
    KeyPair keys = NodeKeys.generate();
    return new NodeCredentials(
        NodeIdentity.of(
            "n1",
            "cluster",
            NodeRole.MANAGER,
            keys.getPrivate(),
            ca.issue(keys.getPublic(), "n1", NodeRole.MANAGER, "cluster", Duration.ofDays(1)),
            ca.root(),
            List.of()));
  }
}
