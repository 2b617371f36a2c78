package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.link.NeighbourTable;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks the kernel's limits that a node can reach. The kernel shows some only in the host's
 * network namespace; a node in a container skips those.
 */
public record KernelLimitsCheck(Path dataDir) implements Check {
  private static final long WATCH_MILLIS = 1000;
  private static final int CLOSE_PERCENT = 80;

  /** What a published port requests, and Linux's default since 5.4. */
  private static final int LISTEN_BACKLOG = 4096;

  private static final Pattern TCP_PAGES = Pattern.compile("TCP:.* mem (\\d+)");

  /**
   * A limit of the kernel.
   *
   * @param setting for sysctl(8)
   * @param what is limited, in the plural
   * @param used null if the kernel does not tell
   * @param overflows how often it was exceeded since boot
   * @param effect of exceeding it
   * @param raised a higher value of the setting
   */
  record Limit(
      String setting,
      String what,
      @Nullable Long used,
      long limit,
      long overflows,
      String effect,
      String raised) {}

  @Override
  public void run(Notes notes) throws IOException, InterruptedException {
    Path proc = Path.of("/proc");
    List<Limit> before = read(proc, NeighbourTable.read());
    Thread.sleep(WATCH_MILLIS);
    List<NeighbourTable> neighbours = NeighbourTable.read();
    judge(before, read(proc, neighbours), notes);
    judgeSettings(proc, neighbours, notes);
    tryInotify(dataDir, notes);
  }

  /** {@code proc}: /proc. */
  static List<Limit> read(Path proc, List<NeighbourTable> neighbours) throws IOException {
    Path net = proc.resolve("sys/net");
    List<Limit> limits = new ArrayList<>();
    for (NeighbourTable table : neighbours) {
      limits.add(
          new Limit(
              "net." + table.family() + ".neigh.default.gc_thresh3",
              table.family().replace("ip", "IP") + " neighbour entries",
              table.entries(),
              table.limit(),
              table.overflows(),
              "packets to further addresses are dropped",
              "" + Math.max(2 * table.limit(), NeighbourTable.THRESHOLDS.getLast())));
    }
    long tracked = Sysctls.number(net.resolve("netfilter/nf_conntrack_max"), 0);
    if (tracked > 0) {
      Path stats = proc.resolve("net/stat/nf_conntrack");
      limits.add(
          new Limit(
              "net.netfilter.nf_conntrack_max",
              "conntrack entries",
              Sysctls.number(net.resolve("netfilter/nf_conntrack_count"), 0),
              tracked,
              sum(stats, 1, 10) + sum(stats, 1, 11), // drop, early_drop
              "new connections to published ports and tasks' egress are dropped",
              "" + 4 * tracked));
    }
    long backlog = Sysctls.number(net.resolve("core/netdev_max_backlog"), 0);
    if (backlog > 0) {
      limits.add(
          new Limit(
              "net.core.netdev_max_backlog",
              "packets in a CPU's receive queue",
              null,
              backlog,
              sum(proc.resolve("net/softnet_stat"), 0, 1),
              "packets on veths and bridges are dropped",
              "" + 4 * backlog));
    }
    List<Long> pages = Sysctls.numbers(net.resolve("ipv4/tcp_mem"));
    if (!pages.isEmpty()) {
      Matcher used = TCP_PAGES.matcher(Files.readString(proc.resolve("net/sockstat")));
      limits.add(
          new Limit(
              "net.ipv4.tcp_mem",
              "pages of TCP memory",
              used.find() ? Long.valueOf(used.group(1)) : null,
              pages.getLast(),
              0,
              "TCP connections stall, also those of published ports",
              "'%d %d %d'".formatted(2 * pages.get(0), 2 * pages.get(1), 2 * pages.get(2))));
    }
    return limits;
  }

  /** Adds up a column of hexadecimal counters with one line for each CPU; 0 without the file. */
  private static long sum(Path file, int headerLines, int column) throws IOException {
    return !Files.exists(file)
        ? 0
        : Files.readAllLines(file).stream()
            .skip(headerLines)
            .mapToLong(line -> Long.parseLong(line.strip().split(" +", -1)[column], 16))
            .sum();
  }

  /** {@code before}: the limits a second earlier. */
  static void judge(List<Limit> before, List<Limit> now, Notes notes) {
    for (Limit limit : now) {
      long earlier =
          before.stream()
              .filter(other -> other.setting.equals(limit.setting))
              .mapToLong(Limit::overflows)
              .findFirst()
              .orElse(limit.overflows);
      String usage =
          limit.used == null
              ? "at most %d %s".formatted(limit.limit, limit.what)
              : "%d of %d %s are in use".formatted(limit.used, limit.limit, limit.what);
      String fix = fix(limit.setting + "=" + limit.raised);
      if (limit.overflows > earlier) {
        notes
            .about("sysctl", limit.setting)
            .warning(
                FindingCode.KERNEL_LIMIT,
                "%s; the limit was exceeded %d times in the last second: %s"
                    .formatted(usage, limit.overflows - earlier, limit.effect),
                fix);
      } else if (limit.used != null && limit.used * 100 > limit.limit * CLOSE_PERCENT) {
        notes
            .about("sysctl", limit.setting)
            .warning(
                FindingCode.KERNEL_LIMIT,
                "%s: at the limit, %s".formatted(usage, limit.effect),
                fix);
      } else if (limit.overflows > 0) {
        notes
            .about("sysctl", limit.setting)
            .note(
                FindingCode.KERNEL_LIMIT,
                "%s; the limit was exceeded %d times since boot, but not now"
                    .formatted(usage, limit.overflows),
                fix);
      } else {
        notes.ok(usage);
      }
    }
  }

  /** Notes settings that are lower than meshd wants them. */
  static void judgeSettings(Path proc, List<NeighbourTable> neighbours, Notes notes)
      throws IOException {
    List<Integer> wanted = NeighbourTable.THRESHOLDS;
    for (NeighbourTable table : neighbours) {
      if (table.limit() < wanted.getLast()) {
        notes
            .about("sysctl", "net." + table.family() + ".neigh.default.gc_thresh3")
            .note(
                FindingCode.KERNEL_SETTING_LOW,
                ("net.%s.neigh.default.gc_thresh3 is %d, enough for about %d tasks that all talk to"
                        + " each other: meshd could not raise it, or it was lowered later")
                    .formatted(
                        table.family(), table.limit(), (int) Math.sqrt((double) table.limit())),
                fix(
                    "net.%1$s.neigh.default.gc_thresh2=%2$d net.%1$s.neigh.default.gc_thresh3=%3$d"
                        .formatted(table.family(), wanted.get(1), wanted.get(2))));
      }
    }
    long backlog = Sysctls.number(proc.resolve("sys/net/core/somaxconn"), LISTEN_BACKLOG);
    if (backlog < LISTEN_BACKLOG) {
      notes
          .about("sysctl", "net.core.somaxconn")
          .note(
              FindingCode.KERNEL_SETTING_LOW,
              "net.core.somaxconn is %d: a published port drops a larger burst of new connections"
                  .formatted(backlog),
              "run `sysctl -w net.core.somaxconn=%d`, add it to /etc/sysctl.d, and stop and start meshd"
                  .formatted(LISTEN_BACKLOG));
    }
  }

  /** The kernel does not tell how much of inotify is in use, so this takes one more of each. */
  static void tryInotify(Path directory, Notes notes) {
    try (WatchService instance = FileSystems.getDefault().newWatchService()) {
      try {
        directory.register(instance, StandardWatchEventKinds.ENTRY_CREATE);
      } catch (IOException e) {
        notes
            .about("sysctl", "fs.inotify.max_user_watches")
            .warning(
                FindingCode.KERNEL_LIMIT,
                "no inotify watch is left (%s): new process tasks fail".formatted(e.getMessage()),
                fix("fs.inotify.max_user_watches=1048576"));
      }
    } catch (IOException e) {
      notes
          .about("sysctl", "fs.inotify.max_user_instances")
          .warning(
              FindingCode.KERNEL_LIMIT,
              "no inotify instance is left (%s): meshd needs one to start"
                  .formatted(e.getMessage()),
              fix("fs.inotify.max_user_instances=8192"));
    }
  }

  private static String fix(String settings) {
    return "run `sysctl -w %s` on the host, and add it to /etc/sysctl.d".formatted(settings);
  }
}
