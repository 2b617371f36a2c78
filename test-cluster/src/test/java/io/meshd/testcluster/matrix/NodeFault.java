package io.meshd.testcluster.matrix;

import static org.awaitility.Awaitility.await;

import io.meshd.testcluster.faults.ProcessLimit;
import io.meshd.testcluster.harness.Cluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** A fault of one node, or of its links. */
@FunctionalInterface
interface NodeFault {
  /** Begins the fault, and returns what ends it. */
  Runnable begin(MatrixCluster nodes, String sick);

  /** The same fault on a fixed node. */
  default NodeFault on(String node) {
    return (nodes, _) -> begin(nodes, node);
  }

  /** Takes two actions of the script {@code lib/disk}. */
  static NodeFault disk(String begin, String end) {
    return (nodes, sick) -> {
      nodes.cluster().script("lib/disk", sick, begin).orFail();
      return () -> nodes.cluster().script("lib/disk", sick, end).orFail();
    };
  }

  /** Takes two shell scripts, which run on the node. */
  static NodeFault shell(String begin, String end) {
    return (nodes, sick) -> {
      nodes.cluster().sh(sick, begin);
      return () -> nodes.cluster().sh(sick, end);
    };
  }

  static NodeFault logBlocked() {
    return shell(
        "kill -STOP $(cat /run/log-reader.pid) && ! yes '' | dd of=/run/log-pipe bs=1 oflag=nonblock",
        "kill -CONT $(cat /run/log-reader.pid)");
  }

  static NodeFault engineHung() {
    return shell("kill -STOP $(cat /run/docker.pid)", "kill -CONT $(cat /run/docker.pid)");
  }

  /** Moves only the daemon's clock, by an offset such as {@code +60d}. */
  static NodeFault clock(String offset) {
    return shell("echo " + offset + " >/run/faketime", "echo +0 >/run/faketime");
  }

  static NodeFault frozen() {
    return (nodes, sick) -> {
      nodes.cluster().signal(sick, "STOP");
      return () -> nodes.cluster().signal(sick, "CONT");
    };
  }

  static NodeFault killed() {
    return (nodes, sick) -> {
      nodes.cluster().kill(sick);
      return () -> nodes.start(sick);
    };
  }

  static NodeFault processLimit() {
    return (nodes, sick) -> {
      try {
        ProcessLimit limit = ProcessLimit.of(nodes.cluster(), sick);
        return () -> {
          try {
            limit.close();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }

  static NodeFault managersKilled() {
    return (nodes, _) -> {
      MatrixCluster.MANAGERS.forEach(nodes.cluster()::kill);
      return () -> MatrixCluster.concurrently(MatrixCluster.MANAGERS, nodes::start);
    };
  }

  static NodeFault restarted() {
    return (nodes, sick) -> {
      nodes.cluster().script("stop", "--replaced", sick).orFail();
      return () -> nodes.start(sick);
    };
  }

  /**
   * Restarts the daemon with zeros in these files: shell patterns, relative to its data directory.
   */
  static NodeFault corrupt(String files) {
    return (nodes, sick) -> {
      Runnable start = restarted().begin(nodes, sick);
      nodes
          .cluster()
          .sh(sick, "cd /var/lib/meshd && shred --exact -n 0 --zero $(ls " + files + ")");
      return start;
    };
  }

  static NodeFault locked() {
    return (nodes, sick) -> {
      Cluster cluster = nodes.cluster();
      String leader = nodes.leader();
      cluster.meshctl(leader, List.of("swarm", "update", "--autolock=true"));
      String key = cluster.meshctl(leader, List.of("swarm", "unlock-key", "-q"));
      Path keyFile = cluster.inside(sick, "/var/lib/meshd/node.pem");
      await().until(() -> !Files.readString(keyFile).contains("BEGIN PRIVATE KEY"));
      restarted().begin(nodes, sick).run();
      return () -> {
        cluster.meshctlReading(key + "\n", sick, "swarm", "unlock").orFail();
        cluster.meshctl(leader, List.of("swarm", "update", "--autolock=false"));
      };
    };
  }

  static NodeFault blocked(int port) {
    return drop(toPort(port), toPort(port));
  }

  static NodeFault blockedInbound(int port) {
    return drop(toPort(port), "");
  }

  static NodeFault blockedOutbound(int port) {
    return drop("", toPort(port));
  }

  private static String toPort(int port) {
    return "meta l4proto { tcp, udp } th dport " + port + " drop";
  }

  /** Loses the VXLAN whose source port has this remainder by four, in both directions. */
  static NodeFault sourcePortsLost(int remainder) {
    String rule = "udp dport 4789 udp sport & 3 == " + remainder + " drop";
    return drop(rule, rule);
  }

  /** Drops the packets of the TCP connections with other nodes that are open now. */
  static NodeFault firewallRestarted() {
    return (nodes, sick) -> {
      String open =
          nodes
              .cluster()
              .sh(sick, "ss -Htn state established '( sport = :2377 or dport = :2377 )'")
              .lines()
              .map(line -> line.replaceFirst(".*:(\\d+)\\s+\\S+:(\\d+).*", "$1 . $2"))
              .collect(Collectors.joining(", "));
      String rule = open.isEmpty() ? "" : "%s { " + open + " } drop";
      return drop(rule.formatted("tcp dport . tcp sport"), rule.formatted("tcp sport . tcp dport"))
          .begin(nodes, sick);
    };
  }

  /** The leader itself is cut from the next node. */
  static NodeFault cutFromLeader() {
    return (nodes, sick) -> {
      String leader = nodes.leader();
      List<String> names = nodes.names();
      String next = names.get((names.indexOf(sick) + 1) % names.size());
      return between(nodes.address(leader.equals(sick) ? next : leader), "drop").begin(nodes, sick);
    };
  }

  /** Clients still reach the node. */
  static NodeFault cutFromAllNodes() {
    return between(MatrixCluster.ADDRESSES, "drop");
  }

  static NodeFault loss(int percent) {
    return between(MatrixCluster.ADDRESSES, "numgen random mod 100 < " + percent + " drop");
  }

  /** Takes the settings of {@code test-cluster/link}. Clients wait as long as browsers do. */
  static NodeFault link(String settings) {
    return (nodes, sick) -> {
      ClientSocket.PATIENCE_MILLIS.set(26_000);
      nodes.cluster().link(sick, settings);
      return () -> {
        nodes.cluster().link(sick, "");
        ClientSocket.PATIENCE_MILLIS.set(0);
      };
    };
  }

  private static NodeFault between(String peers, String rule) {
    return drop("ip saddr " + peers + " " + rule, "ip daddr " + peers + " " + rule);
  }

  /** Filters at the node's switch port, which the node cannot see and eBPF cannot bypass. */
  private static NodeFault drop(String toNode, String fromNode) {
    return (nodes, sick) ->
        shell(
                """
                nft -f - <<'END'
                table netdev fault {
                  chain to_node { type filter hook egress device %1$s priority 0; %2$s; }
                  chain from_node { type filter hook ingress device %1$s priority 0; %3$s; }
                }
                END
                """
                    .formatted(sick, toNode, fromNode),
                "nft delete table netdev fault")
            .begin(nodes, "underlay");
  }
}
