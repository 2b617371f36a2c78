package io.meshd.testcluster.harness;

import io.meshd.daemon.cluster.backup.Backup;
import io.meshd.daemon.state.ClusterState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Counts what could leak, by kind and summed over nodes. Names that differ only in numbers are one
 * kind.
 */
public final class NodeResources {
  private NodeResources() {}

  /**
   * Not counted: the JDK keeps such a thread for a minute after a child process has ended. Child
   * processes are counted themselves.
   */
  private static final String REAPER = "process reaper";

  /**
   * Lists sockets without their queues, which are not always empty. A new snapshot of the Raft log
   * comes before the old one goes, so {@link #ofDaemons} counts those. The link that names the
   * holder of connections exists from the first held connection until the next boot.
   */
  private static final String LIST_NODE =
      """
      say() { sed -E "s/[0-9a-z]{25,}|[0-9a-f]{6,}/ID/g; s/[0-9]+/N/g; s/ linkdown//; s/^/$1 /"; }
      nft -s list ruleset | say rule
      for n in /proc/1/ns/net /run/meshd/netns/meshd; do
        nsenter --net=$n sh -c 'ip -o link | cut -d: -f2; ip -o addr; ip route show table all; ip rule; ip -6 rule; ss -Hltnu | awk "{print \\$1, \\$5}"'
      done | grep -v fe80 | say net
      find /run /var/lib/meshd -not -path '/run/nginx*' -not -path '*/raft/*.draft' \
        -not -path '*/raft/meshd-*.sealed' -not -path '/run/docker/*' \
        -not -path /run/meshd/connections/meshd | say file
      iptables-save 2>/dev/null | grep '^-' | say rule
      cut -d' ' -f2 /proc/mounts | say mount
      find /sys/fs/cgroup -type d | say group
      """;

  private static final String LIST_DAEMON =
      """
      get() { curl -fsS --unix-socket /run/meshd/meshd.sock "http://meshd$1"; }
      set -e
      metrics=$(get /metrics) flows=$(get /mesh/v1/local/flows)
      echo "$metrics" | sed -E '/^#/d; s/[{ ].*//; s/^/series /'
      echo "$flows" |
        jq -r '.. | objects | select(.Open and .Protocol == "tcp") | "flow " + .Way + " " + .State'
      find /var/lib/meshd -path '*/raft/*' -printf 'Raft file\\n'
      """;

  /** Devices, rules, files, mounts and control groups, and the records in the cluster's state. */
  public static Map<String, Long> ofMachines(Cluster cluster, List<String> nodes) {
    Map<String, Long> counts = new TreeMap<>();
    for (String node : nodes) {
      cluster.sh(node, LIST_NODE).lines().forEach(line -> counts.merge(line, 1L, Long::sum));
    }
    countRecords(cluster, counts);
    return counts;
  }

  /**
   * Live objects, descriptors, threads, open flows, metric series and Raft files.
   *
   * @param skippedFields see {@link HeapCensus#count}
   */
  public static Map<String, Long> ofDaemons(
      Cluster cluster, List<String> nodes, Set<String> skippedFields) throws IOException {
    Map<String, Long> counts = new TreeMap<>();
    for (String node : nodes) {
      Path pidFile = cluster.state().resolve(node).resolve("meshd.pid");
      Path process = Path.of("/proc", Files.readString(pidFile).split(" ", 2)[0]);
      countProcess(process, counts);
      Path dump = cluster.state().resolve("heap.hprof");
      dumpHeap(cluster, node, process, dump);
      HeapCensus.count(dump, skippedFields)
          .forEach((kind, count) -> counts.merge(kind, count, Long::sum));
      Files.delete(dump);
      cluster.sh(node, LIST_DAEMON).lines().forEach(line -> counts.merge(line, 1L, Long::sum));
    }
    return counts;
  }

  /**
   * jcmd's socket is named by the process ID in the node, and nodes share /tmp: another daemon may
   * have left one of that name.
   */
  private static void dumpHeap(Cluster cluster, String node, Path process, Path dump)
      throws IOException {
    String pid = field(Files.readString(process.resolve("status")), "NSpid");
    Files.deleteIfExists(Path.of("/tmp/.java_pid" + pid));
    String jcmd = System.getProperty("java.home") + "/bin/jcmd";
    cluster.run(node, jcmd, pid, "GC.heap_dump", dump.toString()).orFail();
  }

  private static void countProcess(Path process, Map<String, Long> counts) throws IOException {
    try (Stream<Path> descriptors = Files.list(process.resolve("fd"))) {
      for (Path descriptor : descriptors.toList()) {
        counts.merge("descriptor " + nameless(target(descriptor)), 1L, Long::sum);
      }
    }
    try (Stream<Path> threads = Files.list(process.resolve("task"))) {
      threads.forEach(thread -> countThread(thread, counts));
    }
  }

  private static void countThread(Path thread, Map<String, Long> counts) {
    try {
      String name = Files.readString(thread.resolve("comm")).strip();
      if (!name.equals(REAPER)) {
        counts.merge("thread " + nameless(name), 1L, Long::sum);
      }
      for (String child : Files.readString(thread.resolve("children")).split(" ", -1)) {
        if (!child.isBlank()) {
          counts.merge("child process", 1L, Long::sum);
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

  /** By how much each kind has grown; without those that have not. */
  public static Map<String, Long> growth(Map<String, Long> before, Map<String, Long> after) {
    Map<String, Long> more = new TreeMap<>(after);
    more.replaceAll((kind, count) -> count - before.getOrDefault(kind, 0L));
    more.values().removeIf(count -> count <= 0);
    return more;
  }
}
