package io.meshd.testcluster.hosts;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.hosts.ProbeStack.Service;
import java.time.Duration;

/**
 * A swarm of one node, on which {@code docker} talks to meshd or to Docker Swarm.
 *
 * @param meshd whether meshd runs there
 */
record ProbedHost(Cluster cluster, String node, boolean meshd) {
  /** The node's directory in which each task records its signals. */
  static final String SIGNALS = "/run/signals";

  String sh(String script) {
    return cluster.sh(node, "set -e\n" + script).strip();
  }

  String address() {
    return Cluster.address(node);
  }

  String addressV6() {
    return "fd00:99::" + node.substring(1);
  }

  /** Configures the node before its Engine first starts, and makes it a swarm. */
  void start(HostProfile profile, String imageArchive) {
    sh(
        """
        ip address add %s/64 dev eth0 nodad
        ip -6 route add default via fd00:99::fe
        echo '192.0.2.20 in-hosts-of-node' >>/etc/hosts
        mkdir -p /etc/docker
        mkdir -m 777 %s
        echo '%s' >/etc/docker/daemon.json
        """
            .formatted(addressV6(), SIGNALS, profile.daemonJson()));
    sh(OutsideWorld.webServer(8000) + profile.beforeEngine());
    cluster.script("start", "--docker", node).orFail();
    sh("docker load -q -i " + imageArchive + "\n" + profile.beforeInit());
    if (meshd) {
      cluster.start(node);
    }
    sh("docker swarm init --advertise-addr " + address() + " " + profile.init());
  }

  void deploy(HostProfile profile) {
    ProbeStack.NETWORKS.forEach(network -> sh("docker network create " + network));
    // By its ID, so that no Engine asks a registry.
    String image = sh("docker image inspect -f '{{.Id}}' probe");
    for (Service service : profile.services()) {
      sh(
          """
          docker service create -d --no-resolve-image --name %s --endpoint-mode dnsrr \
          --env 'TASK={{.Task.Name}}' --mount type=bind,src=%s,dst=/signals %s %s %s/task %s"""
              .formatted(
                  service.name(),
                  SIGNALS,
                  service.flags(),
                  image,
                  OutsideWorld.PROBE,
                  service.stubborn() ? "stubborn" : ""));
    }
    CommandWait.await("the tasks run on " + node)
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () ->
                assertEquals(
                    "",
                    sh(
                        """
                        docker service ls --format '{{.Name}} {{.Replicas}}' | tr / ' ' |
                          awk '$2 != $3 { print $1 }' | xargs -r docker service ps --no-trunc""")));
  }

  /** The name of the container in a service's first slot, which is also the name of its task. */
  String container(String service) {
    return sh("docker ps --format '{{.Names}}' --filter 'name=^%s\\.1\\.'".formatted(service));
  }
}
