package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The user's containers on overlays that come and go. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OwnContainersTest {
  private static final String SLEEP = " --stop-signal KILL busybox sleep 100000";

  private final Cluster cluster = Cluster.up(OwnContainersTest.class, "--nodes", "1", "--docker");

  @AfterAll
  void down() {
    cluster.close();
  }

  private CommandResult attempt(String command) {
    return cluster.run("n1", "sh", "-c", "docker -H unix:///run/meshd/meshd.sock " + command);
  }

  private String docker(String command) {
    return attempt(command).orFail();
  }

  private void assertOn(String container, String address, String alias) {
    String shown =
        docker(
            "inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{.Aliases}}{{end}}' "
                + container);
    assertTrue(shown.startsWith(address + " [" + alias), shown);
  }

  @Test
  void leaveDisconnectsRunningContainersAndKeepsSettingsOfStoppedOnes() {
    cluster.createNetwork("front", "--attachable", "--subnet", "10.7.0.0/24");
    docker("run -d --name proxy" + SLEEP);
    docker("network connect front proxy");
    docker("run -d --name db --network front --ip 10.7.0.77 --network-alias data" + SLEEP);
    String likeId = docker("network inspect -f {{.Id}} bridge").substring(0, 8);
    cluster.createNetwork(likeId, "--attachable", "--subnet", "10.6.0.0/24");
    docker("run -d --name hex --ip 10.6.0.66 --network-alias short --network " + likeId + SLEEP);
    docker("stop db hex");

    docker("swarm leave --force");
    assertEquals(
        "bridge",
        docker(
            "inspect -f '{{range $name, $_ := .NetworkSettings.Networks}}{{$name}}{{end}}' proxy"));
    assertEquals("", cluster.engine("n1", "network", "ls", "-q", "-f", "driver=meshd").orFail());
    docker("restart proxy");

    docker("swarm init --advertise-addr " + Cluster.address("n1"));
    cluster.createNetwork("front", "--attachable", "--subnet", "10.7.0.0/24");
    CommandWait.await("a start through the Engine's own socket")
        .until(() -> cluster.engine("n1", "start", "db"), CommandResult::ok);
    assertOn("db", "10.7.0.77", "data");
    cluster.createNetwork(likeId, "--attachable", "--subnet", "10.6.0.0/24");
    docker("start hex");
    assertOn("hex", "10.6.0.66", "short");
  }

  @Test
  @LongTier
  void leaveWithoutTheEngineIsFinishedWhenItIsBack() {
    cluster.createNetwork("back", "--attachable", "--subnet", "10.5.0.0/24");
    docker("run -d --name cache --network back --ip 10.5.0.55 --network-alias kept" + SLEEP);

    leaveWithoutEngine();
    cluster.stop("n1");
    cluster.start("n1");
    startEngineAndAwaitCleanup();
    assertEquals("", cluster.engine("n1", "network", "ls", "-q", "-f", "driver=meshd").orFail());
    initWithNetwork();
    docker("start cache");
    assertOn("cache", "10.5.0.55", "kept");

    // The node is in the next swarm before the Engine is back.
    leaveWithoutEngine();
    initWithNetwork();
    startEngineAndAwaitCleanup();
    docker("start cache");
    assertOn("cache", "10.5.0.55", "kept");
  }

  @Test
  @LongTier
  void tasksThatOutliveALeaveWithoutTheEngineAreStoppedWhenItIsBack() {
    restartEngineWith("{\"live-restore\": true}");
    docker(
        "service create -q --name left --mount type=bind,src=/run,dst=/host busybox sh -c"
            + " \"trap 'touch /host/left-stopped; exit' TERM; sleep 100000 & wait\"");
    docker("service create -q --name left-job --mode replicated-job busybox true");

    leaveWithoutEngine();
    startEngineAndAwaitCleanup();

    assertEquals("", cluster.engine("n1", "ps", "-aq", "-f", "name=left").orFail());
    cluster.sh("n1", "test -e /run/left-stopped");
    restartEngineWith("{}");
    cluster.meshctl(List.of("swarm", "init", "--advertise-addr", Cluster.address("n1")));
  }

  private void restartEngineWith(String settings) {
    cluster.sh("n1", "mkdir -p /etc/docker && echo '" + settings + "' >/etc/docker/daemon.json");
    cluster.script("stop", "--docker", "n1").orFail();
    cluster.script("start", "--docker", "n1").orFail();
  }

  private void leaveWithoutEngine() {
    cluster.script("stop", "--docker", "n1").orFail();
    cluster.meshctl(List.of("swarm", "leave", "--force"));
    assertTrue(isCleanupDeferred());
  }

  private void startEngineAndAwaitCleanup() {
    cluster.script("start", "--docker", "n1").orFail();
    CommandWait.await("the cleanup").until(() -> !isCleanupDeferred());
  }

  private boolean isCleanupDeferred() {
    return Files.exists(cluster.state().resolve("n1/data/docker-networks-left.json"));
  }

  private void initWithNetwork() {
    cluster.meshctl(List.of("swarm", "init", "--advertise-addr", Cluster.address("n1")));
    cluster.createNetwork("back", "--attachable", "--subnet", "10.5.0.0/24");
  }

  /** Because of the stopped container, the Engine may have the network a moment longer. */
  @Test
  void connectToRemovedNetworkLeavesTheContainerUnchanged() {
    cluster.createNetwork("gone", "--attachable");
    docker("create --name keeper --network gone" + SLEEP);
    docker("run -d --name bystander" + SLEEP);
    docker("network rm gone");

    assertEquals(
        "Error response from daemon: network gone not found",
        attempt("network connect gone bystander").err().strip());
    assertEquals("1", docker("inspect -f '{{len .NetworkSettings.Networks}}' bystander"));
    // The name must become free, for example for docker compose up.
    CommandWait.await("the removal of the Engine's network")
        .until(() -> cluster.engine("n1", "network", "ls", "-qf", "name=gone").orFail().isBlank());
    docker("rm -f keeper bystander");
  }

  @Test
  void containerMayBeOlderThanItsNetworkAndConnectAgainOnlyWhileStopped() {
    docker("create --name early --network late" + SLEEP);
    cluster.createNetwork("late", "--attachable", "--subnet", "10.8.0.0/24");
    docker("start early");
    String refusal = attempt("network connect late early").err();
    assertTrue(refusal.endsWith("early is already attached to network late"), refusal);

    docker("stop early");
    docker("network connect --ip 10.8.0.88 --alias second late early");
    assertFalse(attempt("network connect --ip6 fd00::1 late early").ok());
    docker("start early");
    assertOn("early", "10.8.0.88", "second");
    CommandWait.await("an error that names the container")
        .until(() -> attempt("network rm late").err().contains("(container early on node n1)"));
  }

  @Test
  void refusalOfChosenIpv6AddressNamesTheAlternative() {
    cluster.createNetwork(
        "six", "--attachable", "--ipv6", "--subnet", "10.9.0.0/24", "--subnet", "fd00:9::/64");
    String refusal = attempt("create --network six --ip6 fd00:9::9" + SLEEP).err();
    assertTrue(refusal.contains("use --ip instead of --ip6"), refusal);
  }

  @Test
  void execPrefersContainerNameThenServiceThenIdPrefix() {
    String id = docker("run -d --hostname unrelated" + SLEEP);
    String name = id.substring(0, 8);
    assertEquals("unrelated", hostnameOf(name));

    docker("service create -d --no-resolve-image --hostname task --name " + name + SLEEP);
    CommandWait.await("the task").untilAsserted(() -> hostnameOf(name + ".1"));
    assertEquals("task", hostnameOf(name));

    for (String taken : List.of(name, name + ".1")) {
      docker("rename " + id + " " + taken);
      assertEquals("unrelated", hostnameOf(taken));
    }
    docker("rm -f " + id);
    docker("service rm " + name);
  }

  private String hostnameOf(String name) {
    return cluster.meshctl("n1", "exec", name, "hostname").orFail();
  }
}
