package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.packaging.DocPages;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import java.util.List;

/**
 * The move from a Docker Swarm on the same machines, and its rollback, step by step as in
 * docs/manual/MIGRATING.md. The manager is n1, the worker n2.
 *
 * @param image busybox by its ID
 */
record Migration(Cluster cluster, String image) {
  private static final List<String> NODES = List.of("n1", "n2");
  private static final String DOCKER = "docker -H unix:///run/docker.sock ";

  /** Creates a Docker Swarm with a task on each node, whose page is a secret. */
  void createDockerSwarm() {
    cluster.sh("n1", DOCKER + "swarm init --advertise-addr " + Cluster.address("n1"));
    join(DOCKER);
    cluster.sh("n1", "mkdir -p /run/secrets && printf s3cret > /run/secrets/index.html");
    cluster.sh("n1", DOCKER + "secret create index.html /run/secrets/index.html");
    cluster.sh("n1", DOCKER + "network create -d overlay --subnet 10.61.0.0/24 site");
    cluster.sh(
        "n1",
        DOCKER
            + "service create -d --no-resolve-image --name site --mode global --network site"
            + " --publish 8090:80 --secret index.html --restart-delay 1s "
            + image
            + " httpd -f -p 80 -h /run/secrets");
    awaitDockerSwarm();
  }

  private void join(String client) {
    String token = cluster.sh("n1", client + "swarm join-token -q worker").strip();
    cluster.sh(
        "n2", client + "swarm join --token %s %s:2377".formatted(token, Cluster.address("n1")));
  }

  /** Waits until the task of n1 gets the page from that of n2, over Docker's VXLAN devices. */
  private void awaitDockerSwarm() {
    String task = "$(" + DOCKER + "ps -q -f name=site)";
    String address = "inspect -f '{{.NetworkSettings.Networks.site.IPAddress}}' ";
    CommandWait.await("the Docker Swarm serves")
        .untilAsserted(
            () -> {
              String there = cluster.sh("n2", DOCKER + address + task).strip();
              String get = "exec %s timeout 5 wget -qO- http://%s/".formatted(task, there);
              assertEquals("s3cret", cluster.sh("n1", DOCKER + get));
            });
  }

  void move() {
    cluster.sh("n1", "rm -f /run/swarm.json");
    type("--dry-run");
    type("--save");
    NODES.forEach(node -> whileDockerIsStopped(node, "mv swarm swarm.before"));
    type("swarm init");
    join("meshctl ");
    type("--secrets");
    for (String node : NODES) {
      CommandWait.await("meshd serves on " + node)
          .until(() -> cluster.page(node, 8090).equals("s3cret"));
    }
  }

  void rollBack() {
    NODES.reversed().forEach(node -> cluster.sh(node, "meshctl swarm leave --force"));
    NODES.forEach(node -> whileDockerIsStopped(node, "mv -T swarm.before swarm"));
    awaitDockerSwarm();
  }

  /** Types the page's command that has these words. */
  private void type(String words) {
    String line =
        DocPages.blockWith("docs/manual/MIGRATING.md", "swarm import --dry-run").stream()
            .filter(command -> command.contains(words))
            .findFirst()
            .orElseThrow();
    cluster.sh("n1", line.replace("n1#", "cd /run &&"));
  }

  /** Stands in for systemctl, which the nodes lack. */
  private void whileDockerIsStopped(String node, String command) {
    String dataRoot = cluster.sh(node, DOCKER + "info -f '{{.DockerRootDir}}'").strip();
    cluster.script("stop", "--docker", node).orFail();
    cluster.sh(node, "cd " + dataRoot + " && " + command);
    cluster.script("start", "--docker", node).orFail();
  }
}
