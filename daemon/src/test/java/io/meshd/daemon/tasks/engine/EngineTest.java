package io.meshd.daemon.tasks.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Spawn;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("root")
class EngineTest {
  private static final Map<String, String> VERSION =
      Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12");

  /** Room for the address of a connection that is accepted. */
  private static final int ADDRESS_SIZE = 26;

  /** Callers must not wait for the limit one after the other. */
  @Test
  void hungEngineIsLeftAloneUntilItIsStartedAgain(@TempDir Path folder) throws IOException {
    Path socket = folder.resolve("docker.sock");
    Engine engine =
        new Engine(socket, folder.resolve("own"), Duration.ofSeconds(3), DockerdSocket.CHILDREN);
    AtomicInteger questions = new AtomicInteger();
    CountDownLatch end = new CountDownLatch(1);
    try (ApiServer hung = server()) {
      hung.routes()
          .add(
              Access.LOCAL,
              "GET",
              "/version",
              exchange -> {
                questions.incrementAndGet();
                end.await();
                exchange.respond(200, VERSION);
              });
      hung.openUnix(socket);
      for (int i = 0; i < 3; i++) {
        IOException e = assertThrows(IOException.class, engine::version);
        assertEquals("the Docker Engine did not respond in time", e.getMessage());
      }
      await().until(() -> questions.get() > 0); // a busy server reads it after the limit
      end.countDown();
    }
    assertEquals(1, questions.get());
    assertThrows(NoEngineException.class, engine::version);
    try (ApiServer next = server()) {
      next.routes().add(Access.LOCAL, "GET", "/version", e -> e.respond(200, VERSION));
      next.openUnix(socket);
      // The limit of this test is short: a busy machine may need more than one attempt.
      await()
          .atMost(Duration.ofMinutes(4))
          .ignoreExceptions()
          .until(() -> engine.version().newest().equals("1.41"));
    }
  }

  /** As a pull does, whose length depends on the image and the network. */
  @Test
  void callTakesLongerThanItsLimitWhileEngineAnswers(@TempDir Path folder) throws IOException {
    Path socket = folder.resolve("docker.sock");
    try (ApiServer server = server()) {
      server.routes().add(Access.LOCAL, "GET", "/version", e -> e.respond(200, VERSION));
      server
          .routes()
          .add(
              Access.LOCAL,
              "POST",
              "/images/create",
              exchange -> {
                long millis = Long.parseLong(String.valueOf(exchange.query("millis")));
                long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
                try (OutputStream out = exchange.stream(200, "application/json")) {
                  while (System.nanoTime() < end) {
                    out.write('.');
                    out.flush();
                    Thread.sleep(10); // the answer is to take longer than its limit
                  }
                  out.write('!');
                }
              });
      server.openUnix(socket);
      Engine engine = new Engine(socket, folder.resolve("own"));
      // On a busy machine an answer may pause for longer than a short limit.
      assertTrue(IntStream.of(4, 15, 60).anyMatch(seconds -> isWhole(engine, seconds)));
    }
  }

  /** Whether an answer arrives whole that takes a quarter longer than the limit. */
  private static boolean isWhole(Engine engine, int limitSeconds) {
    String path = "/images/create?millis=" + 1250 * limitSeconds;
    Duration limit = Duration.ofSeconds(limitSeconds);
    try (EngineAnswer answer = engine.ask("POST", path, null, Map.of(), limit)) {
      return new String(answer.body().readAllBytes(), US_ASCII).contains("!");
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void engineThatLeftItsSocketIsDown(@TempDir Path folder) throws IOException {
    Path socket = folder.resolve("docker.sock");
    Engine engine = new Engine(socket, folder.resolve("own"));
    assertFalse(engine.isDown());
    try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
      assertFalse(engine.isDown());
    }
    assertTrue(engine.isDown());
    // Nodes without an Engine may have a link to meshd's socket there.
    assertFalse(new Engine(socket, socket).isDown());
  }

  /** This process stands for systemd, which starts dockerd for every connection to its socket. */
  @Test
  void stoppedDockerdIsNotStartedAgain(@TempDir Path folder) throws IOException {
    Path socket = folder.resolve("docker.sock");
    // A process has the name by which its program was started.
    Path program = Files.createSymbolicLink(folder.resolve("dockerd"), Path.of("/bin/sleep"));
    Path children = Path.of("/proc/thread-self/children");
    Engine engine = new Engine(socket, folder.resolve("own"), Duration.ofSeconds(3), children);
    Epoll.ensureAvailability();
    Socket systemd = Socket.newSocketDomain();
    try {
      systemd.bind(new DomainSocketAddress(socket.toFile()));
      systemd.listen(8);
      assertTrue(engine.answers(), "the first use starts dockerd");
      assertTrue(isAskedFor(systemd));
      int dockerd = startDockerd(systemd, program);
      assertTrue(engine.answers());
      assertTrue(isAskedFor(systemd));
      kill(dockerd);
      assertFalse(engine.hasSocket());
      assertFalse(engine.answers());
      assertFalse(isAskedFor(systemd));
      int next = startDockerd(systemd, program);
      assertTrue(engine.answers());
      kill(next);
      Files.delete(socket);
      try (ServerSocketChannel other = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
        other.bind(UnixDomainSocketAddress.of(socket));
        assertTrue(engine.answers(), "another engine listens there now");
      }
    } finally {
      systemd.close();
    }
  }

  /** Starts a process that has the listening socket, as dockerd has it from systemd. */
  private static int startDockerd(Socket systemd, Path program) throws IOException {
    int[] inherited = {systemd.intValue()};
    int pid =
        Errno.check(Spawn.child(inherited, program.toString(), "300"), "cannot start a process");
    Path name = Path.of("/proc", Integer.toString(pid), "comm");
    await().until(() -> Files.readString(name).equals("dockerd\n"));
    return pid;
  }

  private static void kill(int process) throws IOException {
    Errno.check(Libc.kill(process, Libc.SIGKILL), "kill");
    Errno.check(Libc.waitpid(process), "waitpid");
  }

  /** Takes a waiting connection; false if there is none. */
  private static boolean isAskedFor(Socket listening) throws IOException {
    int connection = listening.accept(new byte[ADDRESS_SIZE]);
    if (connection < 0) {
      return false;
    }
    Libc.close(connection);
    return true;
  }

  private static ApiServer server() {
    return new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));
  }
}
