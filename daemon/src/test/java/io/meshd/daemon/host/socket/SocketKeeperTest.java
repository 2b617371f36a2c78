package io.meshd.daemon.host.socket;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(300)
class SocketKeeperTest {
  /** The earlier and the next daemon may be of different versions. */
  @Test
  void fileFormatIsStableAndIgnoresAddedFields(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("sockets.json");
    SocketKeeper before = SocketKeeper.open(file);
    before.keep("8080/tcp", Errno.check(Libc.eventfd(0, 0), "eventfd"));
    before.settle();
    String written = Files.readString(file);
    assertEquals(
        "{\"Pid\":0,\n\"Started\":0,\"Sockets\":[\"8080/tcp\"]}",
        written.replaceAll(":[0-9]+", ":0"));
    Files.writeString(file, written.replaceFirst("\\{", "{\"Later\":[1],"));
    SocketKeeper next = SocketKeeper.open(file);
    try {
      assertTrue(next.take("8080/tcp").isPresent());
    } finally {
      next.release();
    }
  }

  /**
   * {@code secondsAway}: how long ago the earlier daemon ended; {@code followed}: whether it
   * announced the next one.
   */
  @ParameterizedTest
  @CsvSource({"1, false, true", "1000, false, false", "1000, true, true"})
  void continuesEarlierDaemonWithinGrace(
      int secondsAway, boolean followed, boolean successor, @TempDir Path folder) throws Exception {
    Path file = folder.resolve("sockets.json");
    SocketKeeper before = SocketKeeper.open(file);
    before.keep("8080/tcp", Errno.check(Libc.eventfd(0, 0), "eventfd"));
    before.settle();
    double now = Double.parseDouble(Files.readString(Path.of("/proc/uptime")).split(" ", 2)[0]);
    Files.writeString(folder.resolve("ended"), (now - secondsAway) + "\n");
    if (followed) {
      before.announceSuccessor();
    }
    SocketKeeper next = SocketKeeper.open(file);
    try {
      assertEquals(successor, next.isSuccessor(Duration.ofMinutes(5)));
      assertTrue(next.take("8080/tcp").isPresent());
    } finally {
      next.release();
    }
  }

  /** As when meshd is killed after it has started a holder, and before it has written the file. */
  @ParameterizedTest
  @CsvSource({"true", "false"})
  void onlyTheHolderThatTheFileNamesOutlivesMeshd(boolean named, @TempDir Path folder)
      throws Exception {
    Path file = folder.resolve("sockets.json");
    SocketKeeper keeper = SocketKeeper.openLasting(file);
    keeper.keep("8080/tcp", Errno.check(Libc.eventfd(0, 0), "eventfd"));
    keeper.settle();
    int holder = Json.MAPPER.readTree(file.toFile()).path("Pid").asInt();
    if (!named) {
      Files.writeString(file, Files.readString(file).replace(":" + holder, ":" + holder + "0"));
    }
    try {
      closePipeOf(holder);
      Path ended = folder.resolve("ended");
      await().until(() -> Files.exists(ended) || hasExited(holder));
      assertEquals(named, Files.exists(ended));
      assertEquals(named, !hasExited(holder));
    } finally {
      Libc.kill(-holder, Libc.SIGKILL);
      Libc.waitpid(holder);
    }
  }

  /** Closes this process's end of a holder's pipe, as the end of meshd does. */
  private static void closePipeOf(int holder) throws IOException {
    Path pipe = Path.of("/proc/" + holder + "/fd/3");
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors) {
        try {
          if (Files.isSameFile(descriptor, pipe)) {
            Libc.close(Integer.parseInt(descriptor.getFileName().toString()));
            return;
          }
        } catch (NoSuchFileException _) {
          // another thread has closed it
        }
      }
    }
    throw new AssertionError("this process does not have " + pipe);
  }

  private static boolean hasExited(int child) throws IOException {
    return Files.readString(Path.of("/proc/" + child + "/stat")).contains(") Z ");
  }

  /** As the kernel does when memory is short. */
  @Test
  void endedHolderIsReplaced(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("sockets.json");
    SocketKeeper before = SocketKeeper.open(file);
    before.keep("8080/tcp", Errno.check(Libc.eventfd(0, 0), "eventfd"));
    before.settle();
    int holder = Json.MAPPER.readTree(file.toFile()).path("Pid").asInt();
    Errno.check(Libc.kill(-holder, Libc.SIGKILL), "kill");
    await()
        .until(
            () -> {
              before.settle();
              return Json.MAPPER.readTree(file.toFile()).path("Pid").asInt() != holder;
            });
    assertFalse(Files.exists(Path.of("/proc/" + holder)), "the ended holder is left as a zombie");
    SocketKeeper next = SocketKeeper.open(file);
    try {
      assertTrue(next.take("8080/tcp").isPresent());
    } finally {
      next.release();
    }
  }
}
