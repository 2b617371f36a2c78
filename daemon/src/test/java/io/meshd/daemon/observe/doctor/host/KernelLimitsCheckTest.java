package io.meshd.daemon.observe.doctor.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.daemon.host.link.NeighbourTable;
import io.meshd.daemon.host.linux.MissingPrivilege;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.dataplane.sys.socket.SocketBuffers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Most of these limits are global to the kernel, so only copies of their files are changed. */
class KernelLimitsCheckTest {
  private static final int BEYOND_LIMIT = 1 << 29;

  @TempDir Path proc;
  private final Notes notes = new Notes("n1", "limits");

  @Test
  void raisesNeighbourLimitsAndLowersNone() throws IOException {
    String prefix = "sys/net/ipv4/neigh/default/gc_thresh";
    write(prefix + 1, "128");
    write(prefix + 2, "512");
    write(prefix + 3, "262144");
    NeighbourTable.raiseLimits(proc.resolve("sys/net"));
    assertEquals(8192, Sysctls.number(proc.resolve(prefix + 1), 0));
    assertEquals(49_152, Sysctls.number(proc.resolve(prefix + 2), 0));
    assertEquals(262_144, Sysctls.number(proc.resolve(prefix + 3), 0));
    assertFalse(Files.exists(proc.resolve("sys/net/ipv6")));
  }

  @Test
  @Tag("root")
  void readsLimitsOfRunningKernel() throws IOException {
    List<NeighbourTable> tables = NeighbourTable.read();
    NeighbourTable arp = tables.getFirst();
    assertEquals("ipv4", arp.family());
    Path limit = Path.of("/proc/sys/net/ipv4/neigh/default/gc_thresh3");
    assertEquals(Sysctls.number(limit, arp.limit()), arp.limit());
    for (KernelLimitsCheck.Limit one : KernelLimitsCheck.read(Path.of("/proc"), tables)) {
      assertTrue(one.limit() >= 100, one.toString());
    }
  }

  @Test
  void reportsLimitsThatAreCloseExceededOrLow() throws IOException {
    write("sys/net/netfilter/nf_conntrack_max", "7680");
    write("sys/net/netfilter/nf_conntrack_count", "7000");
    write("sys/net/core/netdev_max_backlog", "1000");
    write("net/softnet_stat", "000000ff 00000001 00000000\n000000ff 00000002 00000000");
    write("sys/net/ipv4/tcp_mem", "9000\t12000\t18000");
    write("net/sockstat", "TCP: inuse 5 orphan 0 tw 0 alloc 7 mem 12\nUDP: inuse 1 mem 99");
    write("sys/net/core/somaxconn", "128");
    List<NeighbourTable> tables = List.of(new NeighbourTable("ipv4", 20, 1024, 5));
    var before = KernelLimitsCheck.read(proc, tables);
    write("net/softnet_stat", "000000ff 00000001 00000000\n000000ff 00000012 00000000");
    KernelLimitsCheck.judge(before, KernelLimitsCheck.read(proc, tables), notes);
    KernelLimitsCheck.judgeSettings(proc, tables, notes);
    KernelLimitsCheck.tryInotify(proc, notes);

    assertEquals(6, notes.findings().size(), notes.findings().toString());
    assertFinding(0, Result.NOTE, "exceeded 5 times since boot", "gc_thresh3=65536");
    assertFinding(1, Result.WARNING, "7000 of 7680 conntrack", "nf_conntrack_max=30720");
    assertFinding(2, Result.WARNING, "16 times in the last second", "netdev_max_backlog=4000");
    assertFinding(3, Result.OK, "12 of 18000 pages", "");
    assertFinding(4, Result.NOTE, "about 32 tasks", "gc_thresh2=49152");
    assertFinding(5, Result.NOTE, "somaxconn is 128", "somaxconn=4096");
  }

  /** A user namespace lacks the host's CAP_NET_ADMIN, and has inotify limits of its own. */
  @Test
  @Tag("root")
  void reportsSmallSocketBuffersAndExhaustedInotifyInContainer() throws IOException {
    assertEquals(List.of(), MissingPrivilege.socketBuffers(BEYOND_LIMIT));
    ToolRun run =
        ToolRun.run(
            List.of(
                ToolRun.find("unshare"),
                "--map-root-user",
                "sh",
                "-c",
                "echo 0 >/proc/sys/user/max_inotify_instances && exec \"$@\"",
                "sh",
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                InContainer.class.getName()),
            "");
    for (SocketBuffers buffers : SocketBuffers.values()) {
      long limit = Sysctls.number(Path.of("/proc/sys", buffers.limit().replace('.', '/')), 0);
      String text = "get %d KiB instead of %d KiB".formatted(limit >> 10, BEYOND_LIMIT >> 10);
      assertTrue(
          run.out().lines().anyMatch(line -> line.contains(text) && line.contains(buffers.limit())),
          run.toString());
    }
    assertTrue(run.out().contains("fs.inotify.max_user_instances="), run.toString());
  }

  static final class InContainer {
    private InContainer() {}

    static void main() throws IOException {
      MissingPrivilege.socketBuffers(BEYOND_LIMIT).forEach(IO::println);
      Notes notes = new Notes("n1", "limits");
      KernelLimitsCheck.tryInotify(Path.of("/"), notes);
      IO.println(notes.findings());
    }
  }

  private void assertFinding(int index, Result result, String text, String fix) {
    Finding finding = notes.findings().get(index);
    assertEquals(result, finding.result(), finding.toString());
    assertTrue(finding.text().contains(text), finding.toString());
    assertTrue(String.valueOf(finding.fix()).contains(fix), finding.toString());
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(proc.resolve(file).getParent());
    Files.writeString(proc.resolve(file), text + "\n");
  }
}
