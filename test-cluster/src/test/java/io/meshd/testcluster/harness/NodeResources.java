package io.meshd.testcluster.harness;

import io.meshd.daemon.cluster.backup.Backup;
import io.meshd.daemon.state.ClusterState;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Counts of everything that could leak: memory, descriptors and threads of each daemon; devices,
 * rules, files and control groups of each node; records in the cluster's state.
 *
 * @param counts count by kind; names that differ only in numbers are one kind
 */
public record NodeResources(Map<String, Long> counts) {
  /** Heap in use after a full collection. */
  private static final String HEAP = "heap KiB";

  /**
   * Not counted: the JDK keeps such a thread for a minute after a child process has ended. Child
   * processes are counted themselves.
   */
  private static final String REAPER = "process reaper";

  private static final String RESIDENT = "resident KiB";

  /** The log's snapshots: the first comes after many changes, a new one before the old one goes. */
  private static final String SNAPSHOT = "/raft/meshd-N.sealed";

  /** Lists sockets without their queues, which are not always empty. */
  private static final String LIST_NODE =
      """
      say() { sed -E "s/[0-9a-z]{25}/ID/g; s/[0-9]+/N/g; s/ linkdown//; s/^/$1 /"; }
      nft -s list ruleset | say rule
      for n in /proc/1/ns/net /run/meshd/netns/meshd; do
        nsenter --net=$n sh -c 'ip -o link | cut -d: -f2; ip -o addr; ip route show table all; ip rule; ip -6 rule; ss -Hltnu | awk "{print \\$1, \\$5}"'
      done | grep -v fe80 | say net
      find /run /var/lib/meshd -not -path '/run/nginx*' -not -path '*/raft/*.draft' | say file
      find /sys/fs/cgroup -type d | say group
      """;

  public static NodeResources of(Cluster cluster) {
    Map<String, Long> counts = new TreeMap<>();
    for (String node : SharedCluster.NODES) {
      cluster
          .sh(node, LIST_NODE)
          .lines()
          .forEach(line -> counts.merge(node + " " + line, 1L, Long::sum));
      try {
        countDaemon(cluster, node, counts);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    countRecords(cluster, counts);
    return new NodeResources(counts);
  }

  private static void countDaemon(Cluster cluster, String node, Map<String, Long> counts)
      throws IOException {
    Path pidFile = cluster.state().resolve(node).resolve("meshd.pid");
    Path process = Path.of("/proc", Files.readString(pidFile).split(" ", 2)[0]);
    String status = Files.readString(process.resolve("status"));
    counts.put(
        node + " " + HEAP, liveHeapKib(process.getFileName().toString(), field(status, "NSpid")));
    counts.put(node + " " + RESIDENT, Long.parseLong(field(status, "VmRSS").replace(" kB", "")));
    try (Stream<Path> descriptors = Files.list(process.resolve("fd"))) {
      for (Path descriptor : descriptors.toList()) {
        counts.merge(node + " descriptor " + nameless(target(descriptor)), 1L, Long::sum);
      }
    }
    try (Stream<Path> threads = Files.list(process.resolve("task"))) {
      threads.forEach(thread -> countThread(node, thread, counts));
    }
  }

  private static void countThread(String node, Path thread, Map<String, Long> counts) {
    try {
      String name = Files.readString(thread.resolve("comm")).strip();
      if (!name.equals(REAPER)) {
        counts.merge(node + " thread " + nameless(name), 1L, Long::sum);
      }
      for (String child : Files.readString(thread.resolve("children")).split(" ", -1)) {
        if (!child.isBlank()) {
          counts.merge(node + " child process", 1L, Long::sum);
        }
      }
    } catch (IOException _) {
      // it has just ended
    }
  }

  private static String nameless(String name) {
    return name.replaceAll("\\d+", "N");
  }

  private static String target(Path descriptor) throws IOException {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (NoSuchFileException _) {
      return "just closed";
    }
  }

  /** Returns the last value of a field in /proc/PID/status. */
  private static String field(String status, String key) {
    return status.replaceFirst("(?s).*\n" + key + ":(?:[^\n]*\t)?([^\n]*)\n.*", "$1").strip();
  }

  /**
   * Collects garbage and returns the heap in use.
   *
   * @param nodePid pid of the process in its node. It names the socket for jcmd, which is deleted
   *     first: nodes share /tmp, and another node's daemon may have left one of that name.
   */
  private static long liveHeapKib(String pid, String nodePid) throws IOException {
    Files.deleteIfExists(Path.of("/tmp/.java_pid" + nodePid));
    String jcmd = System.getProperty("java.home") + "/bin/jcmd";
    Process process = new ProcessBuilder(jcmd, pid, "GC.class_histogram").start();
    try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
      String total = lines.lines().reduce("", (_, line) -> line);
      return Long.parseLong(total.strip().replaceFirst(".* ", "")) >> 10;
    }
  }

  private static void countRecords(Cluster cluster, Map<String, Long> counts) {
    Path backup = cluster.state().resolve("holdings");
    cluster.meshctl(List.of("swarm", "backup", backup.toString()));
    try {
      ClusterState state = Backup.ofFile(Files.readAllBytes(backup), null).state();
      Map.of(
              "nodes", state.nodes(),
              "networks", state.networks(),
              "services", state.services(),
              "tasks", state.tasks(),
              "endpoints", state.endpoints(),
              "nodeAddresses", state.nodeAddresses(),
              "next addresses", state.allocation().nextHost())
          .forEach((kind, records) -> counts.put("records of " + kind, (long) records.size()));
      Files.delete(backup);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Lists the kinds that grew by more than {@link #slack}: {@code 2 more: n1 device}. */
  public List<String> leaks(NodeResources before) {
    List<String> leaks = new ArrayList<>();
    counts.forEach(
        (kind, now) -> {
          long more = now - before.counts.getOrDefault(kind, 0L);
          if (more > slack(kind)) {
            leaks.add(more + " more: " + kind);
          }
        });
    return leaks;
  }

  /** Growth that is no leak: thread pools and connections between nodes come and go. */
  private static long slack(String kind) {
    if (kind.endsWith(HEAP)) {
      return 16 << 10;
    }
    if (kind.endsWith(RESIDENT)) {
      return 64 << 10;
    }
    if (kind.endsWith(SNAPSHOT)) {
      return 2;
    }
    return kind.contains(" thread ") || kind.contains(" descriptor ") ? 4 : 0;
  }

  /** A summary of each node's memory, descriptors and threads. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (String node : SharedCluster.NODES) {
      text.append(
          "%s: heap %.1f MiB, resident %.1f MiB, %d descriptors, %d threads; "
              .formatted(
                  node,
                  counts.getOrDefault(node + " " + HEAP, 0L) / 1024.0,
                  counts.getOrDefault(node + " " + RESIDENT, 0L) / 1024.0,
                  sum(node + " descriptor "),
                  sum(node + " thread ")));
    }
    return text + "records " + sum("records ");
  }

  private long sum(String prefix) {
    return counts.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(prefix))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }
}
