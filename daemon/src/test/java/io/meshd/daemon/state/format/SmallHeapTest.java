package io.meshd.daemon.state.format;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a state machine in a JVM with a heap of 48 MiB. */
@Timeout(300)
@Tag("slow")
final class SmallHeapTest {
  private static final PayloadPart PART = PayloadPart.split(new byte[96 << 10]).getFirst();

  @TempDir Path directory;

  private static Command config(int number) {
    String name = "c" + number;
    return new Command.CreatePayload(
        TestCluster.AT, name, PayloadKind.CONFIG, name, Map.of(), null, 1, PART);
  }

  private Path snapshot(int mebibytes) throws IOException {
    StateMachine machine = TestCluster.of(1).machine();
    for (int i = 0; i < mebibytes * 8; i++) {
      var _ = machine.apply(config(i));
    }
    Path file = directory.resolve(mebibytes + ".snapshot");
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      machine.image().writeTo(out);
    }
    return file;
  }

  @Test
  void streamsStateThatFitsAndHaltsWithRemedyOnOneThatDoesNot() throws Exception {
    Path fits = snapshot(24);
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx48m",
                "-Xmn4m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError",
                "-cp",
                System.getProperty("java.class.path"),
                SmallManager.class.getName(),
                snapshot(56).toString(),
                fits.toString())
            .redirectErrorStream(true)
            .start();
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), out);
    assertTrue(
        out.matches(
            "(?s).*restore: the Java heap of [0-9.]+ MiB is too small for the cluster state:"
                + " give this machine more memory or set a larger -Xmx in MESHD_OPTS, and"
                + " restart meshd\nwrote "
                + Files.size(fits)
                + "\napply: the Java heap of .* too small for a cluster state of more than .*"),
        out);
  }

  /** Restores a snapshot that is too large, then one that fits, and lets that state grow. */
  static final class SmallManager {
    private SmallManager() {}

    public static void main(String[] snapshots) throws IOException {
      StateMachine machine = new StateMachine();
      for (String snapshot : snapshots) {
        try (InputStream in = Files.newInputStream(Path.of(snapshot))) {
          machine.restore(in);
        } catch (ReplicatedLog.HaltException e) {
          System.out.println("restore: " + e.getMessage());
        }
      }
      Path copy = Path.of(snapshots[1] + ".copy");
      try (OutputStream out = Files.newOutputStream(copy)) {
        machine.image().writeTo(out);
      }
      System.out.println("wrote " + Files.size(copy));
      try {
        for (int i = 1000; i < 2000; i++) {
          var _ = machine.apply(StateCodec.encode(config(i)));
        }
      } catch (ReplicatedLog.HaltException e) {
        System.out.println("apply: " + e.getMessage());
      }
    }
  }
}
