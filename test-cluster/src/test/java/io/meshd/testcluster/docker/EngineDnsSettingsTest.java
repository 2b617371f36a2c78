package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** DNS in container tasks on hosts with their own settings. */
@LongTier
class EngineDnsSettingsTest {
  private static final String EXTERNAL = "198.51.100.7";
  private static final String VIP = "10.51.0.250";

  private final Cluster cluster =
      Cluster.up(EngineDnsSettingsTest.class, "--nodes", "1", "--docker");
  private final List<Process> resolvers = new ArrayList<>();

  @BeforeEach
  void internalNetworkWithService() {
    cluster.createNetwork("front");
    cluster.createNetwork("back", "--internal", "--subnet", "10.51.0.0/24");
    sh("meshctl service create -d --name db --replicas 0 --network back --vip " + VIP + " sleep 1");
  }

  @AfterEach
  void down() {
    resolvers.forEach(Process::destroy);
    cluster.close();
  }

  private String sh(String script) {
    return cluster.sh("n1", script).strip();
  }

  private void startResolver(String host, String address) {
    String line =
        "dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --bind-interfaces --listen-address=%s --address=/nas.corp.test/%s"
            .formatted(address, EXTERNAL);
    resolvers.add(cluster.interactive(host, line.split(" ", -1)));
    CommandWait.await("the resolver")
        .until(
            () ->
                cluster.run("n1", "dig", "@" + address, "nas.corp.test").out().contains(EXTERNAL));
  }

  /** Returns the process ID of the service's task. */
  private String startTask(String name, String options) {
    sh(
        "docker service create -d --no-resolve-image --stop-signal KILL --name %s %s busybox sleep 1000000"
            .formatted(name, options));
    new ServiceCommands(cluster).awaitTask(name);
    return sh("docker inspect -f '{{.State.Pid}}' $(docker ps -q -f name=" + name + ")");
  }

  private String dig(String pid, String words) {
    return sh("nsenter -t " + pid + " -n dig +tries=1 +time=60 @127.0.0.11 " + words);
  }

  @Test
  void tasksFollowDaemonJsonAndResolveServicesWithoutDockerd() {
    startResolver("client", "10.99.0.254");
    sh(
        """
        mkdir -p /etc/docker && echo '{"dns": ["10.99.0.254"], "dns-search": ["corp.test"],
          "dns-opts": ["ndots:1"], "live-restore": true}' >/etc/docker/daemon.json
        """);
    cluster.script("stop", "--docker", "n1").orFail();
    cluster.script("start", "--docker", "n1").orFail();
    String task = startTask("app", "--network front --network back");
    String both = VIP + "\n" + EXTERNAL;
    assertEquals(both, dig(task, "+short db nas.corp.test"));
    String conf = sh("docker exec $(docker ps -q -f name=app) cat /etc/resolv.conf");
    assertTrue(conf.contains("search corp.test") && conf.contains("options ndots:1"), conf);
    String trace = cluster.meshctl("n1", "trace", "app.1", "nas.corp.test:80").out();
    assertTrue(trace.contains("the Docker Engine's resolver"), trace);
    assertFalse(cluster.meshctl("n1", "doctor").out().contains("earlier meshd"));

    cluster.script("stop", "--docker", "n1").orFail();
    assertEquals(VIP + "\n" + VIP, dig(task, "+short db db +tcp"));
    String findings = cluster.meshctl("n1", "doctor").out();
    assertTrue(findings.contains("have no external DNS"), findings);
    String listed = sh("DOCKER_HOST=unix:///run/meshd/meshd.sock docker ps 2>&1; true");
    assertTrue(listed.contains("this needs a Docker Engine"), listed);
    cluster.script("start", "--docker", "n1").orFail();
    CommandWait.await("external DNS")
        .until(() -> dig(task, "+short db nas.corp.test").equals(both));

    cluster.stop("n1");
    cluster.start("n1");
    assertEquals(both, dig(task, "+short db nas.corp.test"));
  }

  /** With ndots the Engine forwards no short name, so only meshd can have responded. */
  @Test
  void firstQueryOfTaskResolvesService() {
    sh(
        "docker service create -d --no-resolve-image --name job --mode replicated-job --replicas 8"
            + " --restart-condition none --dns-option ndots:1 --network back"
            + " busybox nslookup -type=a -retry=1 -timeout=60 db");
    CommandWait.await("the tasks' responses")
        .until(
            () -> cluster.meshctl("n1", "service", "logs", "--raw", "job").out(),
            log -> log.lines().filter(line -> line.equals("Address: " + VIP)).count() == 8);
  }

  @Test
  void loopbackResolverOfHostServesOnlyTasksWithEgress() {
    startResolver("n1", "127.0.0.1");
    sh("echo nameserver 127.0.0.1 >/etc/resolv.conf");
    assertEquals(EXTERNAL, dig(startTask("open", "--network front"), "+short nas.corp.test"));
    String closed = startTask("closed", "--network back");
    assertEquals(VIP, dig(closed, "+short db"));
    assertTrue(dig(closed, "nas.corp.test").contains("SERVFAIL"));
  }
}
