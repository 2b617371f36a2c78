package io.meshd.testcluster.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Everything that a test may leave behind on a shared cluster. {@link #awaitAgain} compares a later
 * state with it.
 *
 * @param records of the manager: a line for each node, service, network and endpoint
 * @param hosts a line for each process, namespace, device, address, table and container of a host
 */
record ClusterSnapshot(List<String> records, List<String> hosts) {
  /**
   * Lists a host's part. A line with # says what the next ones are. A process that has the command
   * line of its parent is left out: the parent has just forked it, and it is about to be another
   * program.
   */
  private static final String LIST_HOST =
      """
      echo '#runs'; ps -eo pid=,ppid=,args= | awk '{ pid = $1; parent[pid] = $2; $1 = $2 = ""; line[pid] = $0 } \
        END { for (pid in line) if (line[pid] != line[parent[pid]]) print substr(line[pid], 3) }'
      echo '#namespace'; { ls /run/netns; ls /run/meshd/netns; } 2>/dev/null
      echo '#device'; ls /sys/class/net
      echo '#address'; ip -o addr show dev eth0 | awk '{print $4}'
      echo '#nft'; nft list tables
      echo '#group'; find /sys/fs/cgroup -mindepth 2 -type d
      echo '#resolv.conf'; cat /etc/resolv.conf
      if [ -S /run/docker.sock ]; then
        export DOCKER_HOST=unix:///run/docker.sock
        echo '#container'; docker ps -aq
        echo '#docker'; docker network ls --format '{{.Name}}'
        echo '#volume'; docker volume ls -q
      fi
      """;

  /**
   * Lines that say nothing: processes of this listing and ended ones, the programs by which meshd
   * looks at the firewall twice a minute, link-local addresses, and a node's bridges and meshd's
   * tables, which come with its first task and stay, as do the raw tables of Engine 28.
   *
   * @see ScriptShells
   */
  private static final Pattern OMITTED =
      Pattern.compile(
          "runs (ps .*|awk .*|sh .*(read -r script|/scripts/).*|.*<defunct>|.* meshd-sockets .*)"
              + "|runs /.*/(nft|ip6?tables[a-z-]*|jspawnhelper) .*"
              + "|device .*(gwbridge|mesh_bridge|docker0).*"
              + "|address fe80.*"
              + "|nft .*meshd.*|nft table ip6? raw"
              + "|group .*docker.*"
              + "|docker .*gwbridge.*");

  public static ClusterSnapshot of(Cluster cluster) {
    return new ClusterSnapshot(records(cluster), hosts(cluster));
  }

  private static List<String> records(Cluster cluster) {
    List<String> all = new ArrayList<>();
    NodeApi manager = new NodeApi(cluster.state(), "n1");
    all.add("swarm " + manager.get("/v1.45/swarm").path("Spec"));
    for (JsonNode node : manager.get("/v1.45/nodes")) {
      all.add(
          "%s %s %s %s"
              .formatted(
                  node.path("Description").path("Hostname").asText(),
                  node.path("Status").path("State").asText(),
                  node.path("Spec"),
                  node.path("ManagerStatus").path("Leader")));
    }
    manager.get("/v1.45/services").forEach(s -> all.add("service " + s.path("Spec").path("Name")));
    for (JsonNode network : manager.get("/v1.45/networks")) {
      if (network.path("Scope").asText().equals("swarm")) {
        all.add("network " + network.path("Name").asText());
      }
    }
    cluster.meshctl(List.of("endpoint", "ls", "-q")).lines().forEach(e -> all.add("endpoint " + e));
    return all;
  }

  private static List<String> hosts(Cluster cluster) {
    List<String> all = new ArrayList<>();
    for (String host : List.of("n1", "n2", "n3", "client")) {
      String kind = "";
      for (String line : cluster.sh(host, LIST_HOST).lines().toList()) {
        if (line.startsWith("#")) {
          kind = line.substring(1) + " ";
        } else if (!OMITTED.matcher(kind + line).matches()) {
          all.add(host + " " + kind + line.substring(0, Math.min(200, line.length())));
        }
      }
    }
    return all;
  }

  /**
   * Waits until every node is ready: on a busy machine a new one may miss its first heartbeats. A
   * ready node may not have its devices on the network ingress yet, so each must also have applied
   * the state that has all nodes. Two listings in a row must agree. Otherwise the snapshot could
   * have a process that lives for a moment, such as dockerd's {@code runc --version}, and every
   * later listing would miss it.
   */
  public static ClusterSnapshot whenReady(Cluster cluster) {
    ServedState.await(cluster);
    return CommandWait.await("every node is ready, and two listings of the hosts agree")
        .until(
            () -> of(cluster),
            snapshot ->
                snapshot.readyNodes() == SharedCluster.NODES.size()
                    && difference(snapshot.hosts, hosts(cluster)).isEmpty());
  }

  private long readyNodes() {
    return records.stream().filter(line -> line.matches("n\\d ready .*")).count();
  }

  /** Waits until the cluster is again as in this snapshot. */
  public void awaitAgain(Cluster cluster, String alias) {
    CommandWait.await(alias)
        .untilAsserted(
            () -> {
              assertEquals(List.of(), difference(records, records(cluster)));
              assertEquals(List.of(), difference(hosts, hosts(cluster)));
            });
  }

  private static List<String> difference(List<String> before, List<String> now) {
    List<String> difference = new ArrayList<>();
    minus(before, now).forEach(line -> difference.add("missing: " + line));
    minus(now, before).forEach(line -> difference.add("left: " + line));
    return difference;
  }

  private static List<String> minus(List<String> from, List<String> lines) {
    List<String> rest = new ArrayList<>(from);
    lines.forEach(rest::remove);
    return rest;
  }
}
