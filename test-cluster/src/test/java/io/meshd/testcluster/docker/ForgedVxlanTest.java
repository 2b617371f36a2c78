package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tasks and containers send VXLAN with the overlay address of a service that the policy allows,
 * while the daemons run, restart and are down.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
class ForgedVxlanTest {
  private static final String RECEIVE =
      """
      import socket
      s = socket.socket(type=socket.SOCK_DGRAM)
      s.bind(("", 9000))
      while True: print(s.recv(99).decode())
      """;

  /** Arguments: VNI, inner source and destination, port, text, and optionally an outer source. */
  private static final String SEND =
      """
      import socket, struct, sys
      source, target = map(socket.inet_aton, sys.argv[2:4])
      text = sys.argv[5].encode()
      ip = struct.pack("!BBHIBBH", 0x45, 0, 28 + len(text), 0, 64, 17, 0) + source + target
      ip = ip[:10] + struct.pack("!H", 0xffff - sum(struct.unpack("!10H", ip)) % 0xffff) + ip[12:]
      ethernet = bytes([2, 0x42, *target, 2, 0x42, *source, 8, 0])
      udp = struct.pack("!4H", 40000, 9000, 8 + len(text), 0)
      vxlan = struct.pack("!II", 8 << 24, int(sys.argv[1]) << 8)
      s = socket.socket(type=socket.SOCK_DGRAM)
      if sys.argv[6:]:
          s.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
          s.bind((sys.argv[6], 0))
      s.sendto(vxlan + ethernet + ip + udp + text, ("10.99.0.2", int(sys.argv[4])))
      """;

  @Test
  void onlyTheNodeItselfReachesTheProtectedService() {
    try (Cluster cluster = Cluster.shared(ForgedVxlanTest.class)) {
      ServiceCommands services = new ServiceCommands(cluster);
      cluster.createNetwork("net");
      services.startIdle("app", "--network=net", "--constraint=node.hostname==n1");
      services.start(
          "db",
          List.of("--network=net", "--constraint=node.hostname==n2", "--allow-from=app:9000/udp"),
          "/usr/bin/python3",
          "-uc",
          RECEIVE);
      Task app = services.awaitTask("app");
      String vni = "{{index .Options \"com.docker.network.driver.overlay.vxlanid_list\"}}";
      String send =
          "/usr/bin/python3 -c '%s' %s %s %s "
              .formatted(
                  SEND,
                  cluster.meshctl(List.of("network", "inspect", "-f", vni, "net")).strip(),
                  services.address(app, "eth0"),
                  services.address(services.awaitTask("db"), "eth0"));
      sendFromNode(cluster, send, "before");

      services.sh(app, send + "4789 process");
      sendFromContainers(cluster, send + "4789 running");
      String toSocket = send + socketPort(cluster);
      sendFromContainer(cluster, "n1", toSocket + " socket-running");

      // What n2's socket admits while its daemon is away waits there for the next daemon.
      cluster.script("stop", "--replaced", "n2").orFail();
      try {
        sendFromContainer(cluster, "n1", toSocket + " socket-restarting");
        sendFromContainer(cluster, "n2", send + "4789 restarting " + Cluster.address("n1"));
      } finally {
        cluster.start("n2");
      }
      sendFromNode(cluster, send, "restarted");

      cluster.kill("n1");
      try {
        sendFromContainer(cluster, "n1", send + "4789 sender-down");
      } finally {
        cluster.start("n1");
      }
      cluster.awaitLeader(List.of("n1"));

      sendFromNode(cluster, send, "after");
      assertEquals(List.of("before", "restarted", "after"), received(cluster));
    }
  }

  /** Waits until the switch of n2, which has the eBPF fast path, receives on a high port. */
  private static String socketPort(Cluster cluster) {
    String read = "nft list table ip meshd_vxlan | sed -n 's/.*dport \\([0-9]*\\) drop.*/\\1/p'";
    return await("the socket leaves VXLAN's port")
        .until(() -> cluster.run("n2", "sh", "-c", read).out().strip(), port -> !port.isEmpty());
  }

  private static void sendFromNode(Cluster cluster, String send, String text) {
    await("the node's own datagram arrives")
        .until(
            () -> {
              cluster.sh("n1", send + "4789 " + text);
              return received(cluster).contains(text);
            });
  }

  private static void sendFromContainers(Cluster cluster, String send) {
    sendFromContainer(cluster, "n1", send + "-masqueraded");
    sendFromContainer(cluster, "n2", send + "-forged-locally " + Cluster.address("n1"));
    sendFromContainer(cluster, "n3", send + "-forged-remotely " + Cluster.address("n1"));
  }

  private static void sendFromContainer(Cluster cluster, String node, String send) {
    String id = cluster.engine(node, "run", "-d", "busybox", "sleep", "1000").orFail().strip();
    try {
      String pid = cluster.engine(node, "inspect", "-f", "{{.State.Pid}}", id).orFail().strip();
      cluster.sh(node, "nsenter -n -t " + pid + " " + send);
    } finally {
      cluster.engine(node, "rm", "-f", id).orFail();
    }
  }

  private static List<String> received(Cluster cluster) {
    return cluster
        .meshctl("n1", "service", "logs", "--raw", "db")
        .out()
        .lines()
        .distinct()
        .toList();
  }
}
