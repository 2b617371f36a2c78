package io.meshd.daemon.raft;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.disk.DataKeys;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Managers take, send and restore a snapshot that is larger than the heap of all of them. */
@Timeout(600)
@Tag("slow")
final class LargeSnapshotTest {
  private static final int MEBIBYTES = Boolean.getBoolean("meshd.long") ? 256 : 56;

  @Test
  void snapshotLargerThanHeapIsTakenSentAndRestored(@TempDir Path root) throws Exception {
    List<String> command =
        ProposingProcess.java(
            LargeSnapshotTest.class, root.toString(), Integer.toString(MEBIBYTES));
    // With the compiler that uses the CPU's instructions for AES.
    command.remove("-XX:TieredStopAtLevel=1");
    command.addAll(command.indexOf("-cp"), List.of("-Xmx48m", "-XX:+ExitOnOutOfMemoryError"));
    Path output = root.resolve("output");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(process.waitFor(500, TimeUnit.SECONDS), Files.readString(output));
      assertEquals(0, process.exitValue(), Files.readString(output));
      Files.readAllLines(output).stream()
          .filter(line -> line.startsWith("after "))
          .forEach(System.out::println);
    } finally {
      process.destroyForcibly();
    }
  }

  /** Counts entries. Its snapshot is that number in each of many blocks. */
  private static final class Counter implements ReplicatedLog.Machine {
    private static final int BLOCK_BYTES = 1 << 16;
    private final int blocks;
    private volatile boolean restored;
    private final AtomicInteger entries = new AtomicInteger();

    Counter(int mebibytes) {
      blocks = mebibytes * 16;
    }

    @Override
    public byte[] apply(byte[] entry) {
      entries.incrementAndGet();
      return new byte[0];
    }

    private static byte[] block(int count, int number) {
      return ByteBuffer.allocate(BLOCK_BYTES).putInt(count).putInt(BLOCK_BYTES - 4, number).array();
    }

    @Override
    public ReplicatedLog.Image image() {
      int count = entries.get();
      return out -> {
        for (int i = 0; i < blocks; i++) {
          out.write(block(count, i));
        }
      };
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
      int count = ByteBuffer.wrap(snapshot.readNBytes(BLOCK_BYTES)).getInt();
      for (int i = 1; i < blocks; i++) {
        assertArrayEquals(block(count, i), snapshot.readNBytes(BLOCK_BYTES));
      }
      assertEquals(-1, snapshot.read());
      entries.set(count);
      restored = true;
    }
  }

  /** Arguments: a directory, and the snapshot's size in MiB. */
  public static void main(String[] args) {
    try {
      run(Path.of(args[0]), Integer.parseInt(args[1]));
      System.exit(0);
    } catch (Exception | AssertionError e) {
      e.printStackTrace(System.out);
      System.exit(1);
    }
  }

  private static void run(Path root, int mebibytes) throws Exception {
    long began = System.nanoTime();
    DataKeys keys = DataKeys.drawn();
    TestNetwork network = new TestNetwork();
    AtomixLog first =
        AtomixLog.open(
            AtomixLog.Settings.of(root.resolve("n1"), keys),
            network.node("n1"),
            new Counter(mebibytes));
    int entries = 0;
    for (; entries < 12 || Files.exists(root.resolve("n1/meshd-1.log")); entries++) {
      first.propose(new byte[entries < 12 ? 100_000 : 1]).get();
      Thread.sleep(20); // the pace of the changes that go on meanwhile
    }
    report(began, "the snapshot", first);
    AtomixLog.Settings settings = AtomixLog.Settings.of(root.resolve("n2"), keys);
    for (AtomixLog.Start start :
        List.of(new AtomixLog.Start.Join(first.members()), new AtomixLog.Start.Again())) {
      Counter counter = new Counter(mebibytes);
      try (AtomixLog second = AtomixLog.open(settings, network.node("n2"), counter, start)) {
        int expected = entries;
        await().atMost(Duration.ofMinutes(3)).until(() -> counter.entries.get() == expected);
        assertTrue(counter.restored);
        report(began, start.getClass().getSimpleName(), second);
      }
    }
  }

  private static void report(long began, String step, AtomixLog log) {
    System.out.printf(
        "after %s: %d ms, term %d%n",
        step, (System.nanoTime() - began) / 1_000_000, log.status().term());
  }
}
