package io.meshd.dataplane.lb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.TestNamespaces;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A flow table on a full file system: a tmpfs of 4 MiB in a mount namespace of its own. */
@Timeout(300)
@Tag("root")
class FullFileSystemTest {
  private static final int CAPACITY = 1 << 14;

  /** Fills the file system next to a table and reports what happens to its flows. */
  static final class Filling {
    private static int clients;

    public static void main(String[] args) throws Exception {
      Path folder = Path.of(args[0]);
      Path file = folder.resolve("flows");
      int kept;
      try (FlowTable table = FlowTable.open(file, CAPACITY)) {
        insert(table, 100);
        fill(folder.resolve("other"));
        int more = insert(table, CAPACITY);
        kept = table.size();
        System.out.println("full before its end: " + (more > 0 && kept < CAPACITY));
        System.out.println("makes room: " + table.evict(new BalancedFlow(), _ -> {}));
        System.out.println("takes another: " + insert(table, 1));
      }
      try (FlowTable table = FlowTable.open(file, CAPACITY)) {
        System.out.println("a successor finds them: " + (table.size() == kept));
        Files.delete(folder.resolve("other"));
        insert(table, CAPACITY);
        System.out.println("with room again: " + table.size());
      }
      Files.delete(file);
      fill(folder.resolve("other"));
      try (FlowTable table = FlowTable.open(file, CAPACITY)) {
        System.out.println("without any room: " + insert(table, CAPACITY));
      }
    }

    private static void fill(Path file) throws IOException {
      try (var out = Files.newOutputStream(file)) {
        while (true) {
          out.write(new byte[4096]);
        }
      } catch (IOException e) {
        System.out.println(e.getMessage());
      }
    }

    /** Inserts new flows until the table is full. */
    private static int insert(FlowTable table, int most) {
      BalancedFlow flow = new BalancedFlow();
      for (int i = 0; i < most; i++) {
        flow.begin(1, 6, ++clients, 100, 80, FlowState.SYN_SENT);
        flow.backend = 5;
        if (table.insert(flow, 0) != FlowTable.Insertion.DONE) {
          return i;
        }
      }
      return most;
    }
  }

  @Test
  void fullFileSystemOnlyLimitsTheTable(@TempDir Path folder) {
    String output =
        TestNamespaces.run(
            "unshare",
            "--mount",
            "sh",
            "-c",
            "mount -t tmpfs -o size=4m tmpfs \"$0\" && exec \"$@\"",
            folder.toString(),
            System.getProperty("java.home") + "/bin/java",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            Filling.class.getName(),
            folder.toString());
    assertEquals(
        List.of(
            "No space left on device",
            "full before its end: true",
            "makes room: true",
            "takes another: 1",
            "a successor finds them: true",
            "with room again: " + CAPACITY,
            "No space left on device",
            "without any room: " + CAPACITY),
        output.lines().filter(line -> !line.contains("no space for the flow table")).toList());
  }
}
