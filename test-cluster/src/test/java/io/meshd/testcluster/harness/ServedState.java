package io.meshd.testcluster.harness;

import java.util.List;

/** Waits until the nodes of a cluster forward by the state that n1 has at present. */
public final class ServedState {
  private ServedState() {}

  public static void await(Cluster cluster) {
    await(cluster, SharedCluster.NODES);
  }

  public static void await(Cluster cluster, List<String> nodes) {
    double version = gauge(cluster, "n1", "meshd_state_version");
    for (String node : nodes) {
      CommandWait.await(node + " has applied version " + version + " of the state")
          .until(() -> gauge(cluster, node, "meshd_served_state_version") >= version);
    }
  }

  /** A metric of a node; -1 while the node does not have it. */
  private static double gauge(Cluster cluster, String node, String name) {
    return cluster
        .sh(node, "curl -fs --unix-socket /run/meshd/meshd.sock http://localhost/metrics")
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .findFirst()
        .orElse(-1);
  }
}
