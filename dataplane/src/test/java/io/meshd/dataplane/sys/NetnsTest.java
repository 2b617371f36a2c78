package io.meshd.dataplane.sys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.TestNamespaces;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("root")
class NetnsTest {
  private static final Path HERE = Path.of("/proc/thread-self/ns/net");
  private static final Path MISSING = Path.of("/run/netns/no-such-namespace");

  @Test
  void onlyThreadsOfNamespaceSeeItsAddress() throws Exception {
    try (TestNamespaces namespaces = new TestNamespaces()) {
      String ns = namespaces.add("ns");
      TestNamespaces.in(ns, "ip", "addr", "add", "10.213.7.1/32", "dev", "lo");

      assertTrue(Netns.call(TestNamespaces.path(ns), NetnsTest::canBind));
      try (ExecutorService executor =
          Executors.newFixedThreadPool(2, Netns.threadFactory(TestNamespaces.path(ns)))) {
        assertTrue(executor.submit(NetnsTest::canBind).get());
      }

      assertFalse(canBind());
    }
  }

  /** Whether the calling thread's namespace has the address. */
  private static boolean canBind() throws IOException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress("10.213.7.1", 0));
      return true;
    } catch (BindException e) {
      return false;
    }
  }

  @Test
  void makingNamespaceDoesNotMoveCaller(@TempDir Path folder) throws Exception {
    Path own = Files.readSymbolicLink(HERE);
    Path file = Files.createFile(folder.resolve("made"));
    Netns.make(file);
    try {
      Path inside = Netns.call(file, () -> Files.readSymbolicLink(HERE));
      assertNotEquals(own, inside);
      assertEquals(inside, Netns.call(file, () -> Files.readSymbolicLink(HERE)));
      assertEquals(own, Files.readSymbolicLink(HERE));
    } finally {
      Netns.remove(file);
    }
    IOException gone = assertThrows(IOException.class, () -> Netns.remove(file));
    assertEquals(
        "cannot remove network namespace " + file + ": Invalid argument", gone.getMessage());
    Path missing = folder.resolve("missing");
    IOException e = assertThrows(IOException.class, () -> Netns.make(missing));
    assertEquals(
        "cannot create network namespace " + missing + ": No such file or directory",
        e.getMessage());
  }

  @Test
  void errorNamesMissingNamespace() {
    IOException call = assertThrows(IOException.class, () -> Netns.call(MISSING, () -> 1));
    assertEquals(
        "cannot open network namespace /run/netns/no-such-namespace: No such file or directory",
        call.getMessage());
    assertThrows(
        UncheckedIOException.class, () -> Netns.threadFactory(MISSING).newThread(() -> {}));
  }

  @Test
  void threadThatNeverStartsHoldsNoDescriptor() throws Exception {
    try (TestNamespaces namespaces = new TestNamespaces()) {
      Path ns = TestNamespaces.path(namespaces.add("ns"));
      Path inside = Netns.call(ns, () -> Files.readSymbolicLink(HERE));
      Thread unstarted = Netns.threadFactory(ns).newThread(() -> {});
      assertEquals(Thread.State.NEW, unstarted.getState());
      assertFalse(openFiles().contains(inside));
    }
  }

  private static List<Path> openFiles() throws IOException {
    List<Path> open = new ArrayList<>();
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors) {
        try {
          open.add(Files.readSymbolicLink(descriptor));
        } catch (NoSuchFileException _) {
          // closed meanwhile
        }
      }
    }
    return open;
  }

  @Test
  void errorNamesFileThatIsNoNamespace() {
    IOException e =
        assertThrows(IOException.class, () -> Netns.call(Path.of("/dev/null"), () -> 1));
    assertEquals("cannot enter network namespace /dev/null: Invalid argument", e.getMessage());
  }

  @Test
  void taskExceptionIsRethrown() throws Exception {
    try (TestNamespaces namespaces = new TestNamespaces()) {
      Path ns = TestNamespaces.path(namespaces.add("ns"));
      assertThrows(
          ExecutionException.class,
          () ->
              Netns.call(
                  ns,
                  () -> {
                    throw new ExecutionException("as it was", null);
                  }));
    }
  }
}
