package io.meshd.dataplane.sys.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.TestNamespaces;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs in a JVM of its own, because this one has created its carriers already. */
@Tag("root")
class CarrierThreadsTest {
  private static final int COUNT = 6;

  @Test
  void virtualThreadsAndPeriodicChecksStayOutOfStartersNamespace() throws Exception {
    try (TestNamespaces namespaces = new TestNamespaces()) {
      Process process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin/java").toString(),
                  "--enable-native-access=ALL-UNNAMED",
                  "-XX:TieredStopAtLevel=1",
                  "-Djdk.virtualThreadScheduler.parallelism=" + COUNT,
                  "-cp",
                  System.getProperty("java.class.path"),
                  NamespacePrinter.class.getName(),
                  TestNamespaces.path(namespaces.add("ns")).toString())
              .redirectErrorStream(true)
              .start();
      String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertEquals("[" + here() + "]", printed.strip());
    }
  }

  private static String here() {
    try {
      return Files.readSymbolicLink(Path.of("/proc/thread-self/ns/net")).toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Prints the namespaces of what a thread in another namespace started. */
  static final class NamespacePrinter {
    private NamespacePrinter() {}

    public static void main(String[] arguments) throws Exception {
      CarrierThreads.makeAll();
      Set<String> seen = new ConcurrentSkipListSet<>();
      CountDownLatch all = new CountDownLatch(COUNT);
      Netns.call(
          Path.of(arguments[0]),
          () -> {
            for (int i = 0; i < COUNT; i++) {
              Thread.ofVirtual()
                  .start(
                      () -> {
                        seen.add(here());
                        all.countDown();
                        while (all.getCount() > 0) {
                          Thread.onSpinWait(); // so that each has a carrier of its own
                        }
                      });
            }
            return COUNT;
          });
      all.await();
      seen.add(
          Netns.call(
              Path.of(arguments[0]),
              () -> {
                CompletableFuture<String> check = new CompletableFuture<>();
                var _ = PeriodicCheck.start(() -> check.complete(here()));
                return check.get();
              }));
      System.out.println(seen);
    }
  }
}
