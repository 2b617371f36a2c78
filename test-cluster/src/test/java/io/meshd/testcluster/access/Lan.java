package io.meshd.testcluster.access;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.SharedCluster;
import java.util.List;

/** The link of the nodes and the host {@code client}, to which the test adds IPv6. */
final class Lan {
  static final String IPV4 = "10.99.0.";
  static final String IPV6 = "2001:db8:99::";

  /** The addresses of {@code client}. */
  static final List<String> OUTSIDERS = List.of(IPV4 + 254, Cluster.outside(), IPV6 + 254);

  /** Those that tasks can reach: a private and a public one. */
  static final List<String> SERVERS = OUTSIDERS.subList(0, 2);

  private Lan() {}

  static List<String> addresses(String node) {
    return List.of(Cluster.address(node), IPV6 + node.substring(1));
  }

  /** {@code verb}: add or delete. */
  static void changeIpv6(Cluster cluster, String verb) {
    String command = "ip addr " + verb + " dev eth0 nodad ";
    cluster.sh("client", command + OUTSIDERS.getLast() + "/64");
    SharedCluster.NODES.forEach(
        node -> cluster.sh(node, command + addresses(node).getLast() + "/64"));
  }
}
