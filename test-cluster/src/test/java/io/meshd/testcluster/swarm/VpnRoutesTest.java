package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ServiceCommands;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Two nodes with the fast path, whose VXLAN goes through a VPN. socat is the VPN. */
class VpnRoutesTest {
  @Test
  void doctorWarnsWhenFramesWouldLeaveOutsideTheTunnel() {
    try (Cluster cluster = Cluster.up(VpnRoutesTest.class, "--nodes", "2", "--bare")) {
      for (int i = 1; i <= 2; i++) {
        cluster.sh(
            "n" + i,
            "ip tuntap add vpn mode tun && ip addr add 192.168.77.%d/24 dev vpn && ip link set vpn mtu 1420 up"
                .formatted(i));
        var _ =
            cluster.background(
                Path.of("/dev/null"),
                "n" + i,
                "socat",
                "TUN,tun-name=vpn,iff-no-pi",
                "UDP-DATAGRAM:10.99.0.%d:7,bind=:7".formatted(3 - i));
        cluster.start("n" + i);
      }
      cluster.sh(
          "n1",
          "meshctl swarm init --advertise-addr 10.99.0.1 --data-path-addr 192.168.77.1 --flow-cache kernel");
      String token = cluster.sh("n1", "meshctl swarm join-token -q worker").strip();
      cluster.sh(
          "n2",
          "meshctl swarm join --data-path-addr 192.168.77.2 --token " + token + " 10.99.0.1:2377");
      new ServiceCommands(cluster)
          .createPageServer("web", "--publish", "8080:80", "--constraint", "node.hostname==n2");
      cluster.awaitPage("n1", 8080);
      await().until(() -> cluster.sh("n1", "tc filter show dev vpn ingress").contains("meshd"));
      String healthy = doctor(cluster);
      assertFalse(healthy.contains("vpn_bypassed") || healthy.contains("interface_down"), healthy);

      cluster.sh("n1", "ip link set vpn down");
      String down = doctor(cluster);
      assertTrue(down.contains("interface_down"), down);
      assertTrue(down.contains("outside the VPN of vpn: to n2 (192.168.77.2) by eth0"), down);

      cluster.sh("n1", "ip route add unreachable 192.168.77.0/24 metric 9999");
      String guarded = doctor(cluster);
      assertTrue(guarded.contains("interface_down") && !guarded.contains("vpn_bypassed"), guarded);
    }
  }

  private static String doctor(Cluster cluster) {
    return cluster.meshctl("n1", "doctor", "--local", "--format", "json").out();
  }
}
