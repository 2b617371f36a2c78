package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** docker_gwbridge on hosts whose owners have set its subnets, or the Engine's pools. */
@LongTier
class EgressBridgeTest {
  private static final String ENGINE = "docker -H unix:///run/docker.sock ";
  private static final String IDLE = " --stop-signal KILL busybox httpd -f -p 80";
  private static final String SERVICE = "docker service create -d --no-resolve-image --name ";
  private static final String NAMED = " -o com.docker.network.bridge.name=docker_gwbridge";
  private static final String OUTSIDE_IPV6 = "2001:db8::1";

  private static void configure(Cluster cluster, String node, String settings) {
    cluster.script("stop", "--docker", node).orFail();
    cluster.sh(
        node,
        "ip link del docker0; mkdir -p /etc/docker; echo '%s' >/etc/docker/daemon.json"
            .formatted(settings));
    cluster.script("start", "--docker", node).orFail();
  }

  private static void awaitOutput(Cluster cluster, String node, String script, String part) {
    CommandWait.await(script + " shows " + part)
        .until(() -> output(cluster, node, script), text -> text.contains(part));
  }

  private static String output(Cluster cluster, String node, String script) {
    return cluster.sh(node, "(" + script + ") 2>&1 || true");
  }

  private static String subnetOf(String network) {
    return "docker network inspect -f '{{(index .IPAM.Config 0).Subnet}}' " + network;
  }

  @Test
  void bridgeAndOverlaysAvoidEachOther() {
    try (Cluster cluster = Cluster.up(EgressBridgeTest.class, "--nodes", "2", "--docker")) {
      configure(
          cluster,
          "n2",
          """
          {"bip": "10.0.1.1/24", "default-address-pools": [{"base": "10.0.0.0/8", "size": 24}]}\
          """);
      awaitOutput(cluster, "n1", "meshctl node inspect n2", "10.0.1.0/24");
      cluster.createNetwork("net", "--attachable");
      assertEquals("10.0.2.0/24", cluster.sh("n1", subnetOf("net")).strip());
      awaitOutput(cluster, "n2", "docker network ls", " net ");
      String bridge = subnetOf("docker_gwbridge").replace("docker ", ENGINE);
      String remove = ENGINE + "network rm docker_gwbridge";

      cluster.sh("n2", "docker run -d --name own --network net" + IDLE);
      awaitOutput(cluster, "n2", "docker exec own ping -c1 " + Cluster.outside(), "1 packets rec");
      assertEquals("10.255.255.0/24", cluster.sh("n2", bridge).strip());

      // The Engine's own choice, as under 0.4, overlaps the ingress network. It is replaced when
      // idle.
      cluster.sh("n2", "docker stop own && " + remove + " && " + ENGINE + "start own");
      assertEquals("10.0.0.0/24", cluster.sh("n2", bridge).strip());
      cluster.sh("n2", "docker rm -f own");
      awaitOutput(cluster, "n2", bridge, "10.255.255.0/24");

      cluster.sh("n2", remove);
      cluster.sh(
          "n2", ENGINE + "network create -d meshd --ipam-driver meshd -o mesh.network=net b");
      assertEquals("10.255.255.0/24", cluster.sh("n2", bridge).strip());

      // The user's bridge stays.
      cluster.sh("n2", ENGINE + "network rm b docker_gwbridge");
      cluster.sh("n2", "docker network create --subnet 10.0.2.0/23" + NAMED + " docker_gwbridge");
      cluster.sh("n1", SERVICE + "app --network net --constraint node.hostname==n2" + IDLE);
      awaitOutput(cluster, "n1", "meshctl service ps --no-trunc app", "another subnet");
      awaitOutput(cluster, "n1", "meshctl doctor", "docker network rm docker_gwbridge");
      awaitOutput(cluster, "n2", remove + " && echo removed", "removed");
      new ServiceCommands(cluster).awaitConverged("app");
    }
  }

  @Test
  void bridgesOfEngineWithoutIptablesAreGuardedAndReported() {
    try (Cluster cluster = Cluster.up(EgressBridgeTest.class, "--nodes", "1", "--docker")) {
      configure(cluster, "n1", "{\"iptables\": false, \"bip\": \"192.168.77.1/24\"}");
      String create = "docker network create -d bridge -o com.docker.network.bridge.name=";
      cluster.sh("n1", create + "shop0 --scope swarm shop");
      cluster.sh(
          "n1",
          SERVICE
              + "web --network shop -p mode=host,published=8080,target=80"
              + " -l io.meshd.port.8080.allow=192.0.2.7"
              + IDLE);
      new ServiceCommands(cluster).awaitConverged("web");
      assertContains(cluster.sh("n1", "nft list table inet meshd_allow"), "shop0");

      cluster.sh("n1", create + "own0 own && docker run -d --network own" + IDLE);
      awaitOutput(cluster, "n1", "nft list table inet meshd_underlay", "own0");
      awaitOutput(cluster, "n1", "meshctl node inspect n1", "192.168.77.0/24");
    }
  }

  /**
   * With ip6tables the bridge has the defaults of any network, so only the policy isolates it.
   * Without, there is no policy.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void ipv6EgressIsGuardedWhileMeshdRunsAndIsDown(boolean ip6tables) {
    try (Cluster cluster =
        Cluster.up(EgressBridgeTest.class, "--nodes", "1", "--docker", "--engine", "sid")) {
      if (!ip6tables) {
        configure(cluster, "n1", "{\"ip6tables\": false}");
      }
      String address =
          "sysctl -w net.ipv6.conf.eth0.disable_ipv6=0; ip address add nodad dev eth0 ";
      cluster.sh("n1", address + "fd00:99::1/64; ip route add ::/0 via fd00:99::254");
      cluster.sh(
          "client",
          address
              + "fd00:99::254/64; ip route add fd00:a::/64 via fd00:99::1; ip address add dev lo "
              + OUTSIDE_IPV6);
      cluster.sh(
          "n1",
          "docker network create --ipv6 --subnet 172.20.0.0/20 --subnet fd00:a::/64%s docker_gwbridge"
              .formatted(ip6tables ? "" : NAMED));
      cluster.createNetwork("four", "--attachable");
      cluster.createNetwork("both", "--ipv6");
      cluster.createNetwork("closed", "--ipv6", "--internal");
      cluster.sh(
          "n1",
          SERVICE
              + "web --network both --dns "
              + OUTSIDE_IPV6
              + " -p mode=host,published=8080,target=80 -l io.meshd.port.8080.allow=fd00:99::254"
              + (ip6tables ? " -l io.meshd.allow-from=inner" : "")
              + IDLE);
      cluster.sh("n1", SERVICE + "inner --network closed" + IDLE);
      cluster.sh("n1", "docker run -d --name own --network four" + IDLE);
      new ServiceCommands(cluster).awaitConverged("web", "inner");
      String web =
          cluster
              .sh("n1", in("web") + "ip -o route get " + OUTSIDE_IPV6)
              .replaceFirst("(?s).* src (\\S+).*", "$1");

      awaitOutput(cluster, "n1", "meshctl node inspect n1", ip6tables ? "ip6tables" : "routed");
      String trace = "meshctl trace %s " + OUTSIDE_IPV6;
      assertContains(output(cluster, "n1", trace.formatted("web.1")), "egress through eth1");
      assertContains(output(cluster, "n1", trace.formatted("inner.1")), "internal");
      assertEquals(
          !ip6tables, cluster.sh("n1", "meshctl service access web").contains("IPv6: bridge"));
      cluster.sh("n1", "meshctl doctor");

      assertGuarded(cluster, web);
      cluster.kill("n1");
      assertGuarded(cluster, web);
      cluster.start("n1");
      assertGuarded(cluster, web);

      cluster.sh("n1", "ip6tables -I DOCKER-USER -d " + OUTSIDE_IPV6 + " -j DROP");
      cluster.sh("n1", "ip6tables -I DOCKER-USER -s " + web + " -p udp --dport 53 -j REJECT");
      String query = in("web") + "nslookup example.org; ip6tables -vS DOCKER-USER";
      CommandWait.await("the task's queries pass DOCKER-USER")
          .until(() -> output(cluster, "n1", query).matches("(?s).*--dport 53 -c [1-9].*"));
      assertFalse(ping(cluster, "n1", in("own"), OUTSIDE_IPV6).ok());
    }
  }

  private static void assertContains(String text, String part) {
    assertTrue(text.contains(part), text);
  }

  private static String in(String container) {
    return ENGINE + "exec $(" + ENGINE + "ps -q --filter name=" + container + ") ";
  }

  private static CommandResult ping(Cluster cluster, String host, String prefix, String to) {
    return cluster.run(host, "sh", "-c", prefix + "busybox ping -c1 -W1 " + to);
  }

  /** {@code web}: the egress address of the task, which responds to its node. */
  private static void assertGuarded(Cluster cluster, String web) {
    for (String container : List.of("web", "own")) {
      CommandWait.await("the egress of " + container)
          .until(() -> ping(cluster, "n1", in(container), OUTSIDE_IPV6).ok());
    }
    CommandWait.await("the task responds").until(() -> ping(cluster, "n1", "", web).ok());
    String get =
        "curl -s -m 2 -o /dev/null -w '%{http_code}' 'http://[fd00:99::1]:8080' --interface ";
    awaitOutput(cluster, "client", get + "fd00:99::254", "404");

    assertEquals("000", output(cluster, "client", get + OUTSIDE_IPV6).strip(), "allow-list");
    assertFalse(ping(cluster, "n1", in("inner"), OUTSIDE_IPV6).ok(), "internal network");
    assertFalse(ping(cluster, "n1", in("own"), web).ok(), "isolation from a container");
    assertFalse(ping(cluster, "client", "", web).ok(), "isolation from a neighbour");
  }
}
