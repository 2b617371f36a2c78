package io.meshd.daemon.tasks.process;

import io.meshd.api.Stats;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Reads what a process task uses from /proc, because its cgroup has no controllers. */
public final class ProcessUsage {
  /** USER_HZ is 100 on all supported platforms. */
  private static final long TICK_NANOS = 10_000_000;

  private static final Pattern LINE = Pattern.compile("(?md)^(\\w+):\\s+(\\d{1,18})\\b");

  private ProcessUsage() {}

  public static Stats.Usage of(String taskId, int firstPid) throws IOException {
    Cgroup group = Cgroup.of(taskId);
    Map<String, Long> sums = new HashMap<>();
    long ticks = 0;
    for (long pid :
        group != null && group.exists() ? group.processes() : List.of((long) firstPid)) {
      try {
        String stat = read(pid + "/stat");
        // Fields 14 to 17 of proc_pid_stat(5): its own time, and that of its ended children.
        ticks +=
            Arrays.stream(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1), 11, 15)
                .mapToLong(Long::parseLong)
                .sum();
        add(sums, pid + "/status");
        add(sums, pid + "/io");
      } catch (IOException _) {
        // The process has just exited.
      }
    }
    add(sums, "meminfo");
    boolean onHost =
        Files.isSameFile(Path.of("/proc/" + firstPid + "/ns/net"), Path.of("/proc/self/ns/net"));
    List<String[]> devices =
        read(firstPid + "/net/dev")
            .lines()
            .skip(2)
            .map(line -> line.strip().split("[:\\s]+", -1))
            .filter(device -> !onHost && !device[0].equals("lo"))
            .toList();
    return new Stats.Usage(
        System.nanoTime(),
        ticks * TICK_NANOS,
        sums.getOrDefault("VmRSS", 0L) << 10,
        sums.getOrDefault("MemTotal", 0L) << 10,
        devices.stream().mapToLong(device -> Long.parseLong(device[1])).sum(),
        devices.stream().mapToLong(device -> Long.parseLong(device[9])).sum(),
        sums.getOrDefault("read_bytes", 0L),
        sums.getOrDefault("write_bytes", 0L),
        sums.getOrDefault("Threads", 0L));
  }

  /** Adds the values of a file with lines such as {@code VmRSS: 1024 kB}. */
  private static void add(Map<String, Long> sums, String file) throws IOException {
    LINE.matcher(read(file))
        .results()
        .forEach(line -> sums.merge(line.group(1), Long.valueOf(line.group(2)), Long::sum));
  }

  private static String read(String file) throws IOException {
    return Files.readString(Path.of("/proc", file), StandardCharsets.ISO_8859_1);
  }
}
