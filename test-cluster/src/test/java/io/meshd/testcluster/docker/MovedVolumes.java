package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** The steps that the tests of {@code service move} share. The manager is n1. */
record MovedVolumes(Cluster cluster) {

  CommandResult meshctl(String line) {
    return cluster.meshctl("n1", line.split(" ", -1));
  }

  /** Creates a service whose first task runs on that node, without a constraint. */
  void createOn(String node, String name, String flagsAndImage) {
    String create = "service create -d --no-resolve-image --update-monitor 1s --replicas 0 --name ";
    meshctl(create + name + " " + flagsAndImage).orFail();
    meshctl("service move --no-copy " + name + " " + node).orFail();
    meshctl("service scale -d " + name + "=1").orFail();
    await().untilAsserted(() -> meshctl("exec " + name + " true").orFail());
    assertEquals(node, nodeOf(name));
  }

  /** The node of the service's task that is to run; empty if there is none. */
  String nodeOf(String service) {
    return meshctl("service ps -f desired-state=running --format {{.Node}} " + service).orFail();
  }

  /** Runs a script in a volume's directory, which must exist. */
  String in(String node, String volume, String script) {
    return cluster.sh(
        node,
        "(set -e; d=$(docker volume inspect -f '{{.Mountpoint}}' %s); cd \"${d:?}\"\n%s\n)"
            .formatted(volume, script));
  }

  /**
   * Starts a move, and returns during its copy. The volume gets the sparse file {@code zz} for
   * that, whose checksum takes minutes.
   */
  Process startMove(String service, String volume, String from, String to) {
    in(from, volume, "truncate -s 500G zz");
    Process command =
        cluster.background(
            cluster.state().resolve("move.log"),
            "n1",
            "env",
            "--default-signal=INT",
            "meshctl",
            "service",
            "move",
            service,
            to);
    await().untilAsserted(() -> in(to, volume, "test -s zz"));
    return command;
  }

  /** Sends SIGINT to meshctl, which is a child of nsenter. */
  static void interrupt(Process command) throws IOException, InterruptedException {
    long pid = command.descendants().findFirst().orElseThrow().pid();
    new ProcessBuilder("sh", "-c", "kill -INT " + pid).start().waitFor();
  }

  /** Kills a command, whose process is a child of nsenter. */
  static void kill(Process command) throws InterruptedException {
    command.descendants().forEach(ProcessHandle::destroyForcibly);
    command.destroyForcibly().waitFor();
  }

  /** Waits until a failed move has left the service on its old node, and nothing on the target. */
  void awaitUndone(String service, String from, String to) {
    await().until(() -> nodeOf(service), from::equals);
    await().untilAsserted(() -> meshctl("exec " + service + " true").orFail());
    awaitNoHelpers(from, to);
    await().until(() -> cluster.sh(to, "docker volume ls -q -f label=meshd.move"), String::isEmpty);
  }

  /** Removes the volumes with the Engine alone, whatever meshd knows of them. */
  void remove(String node, String volume) {
    cluster.sh(
        node,
        "docker ps -aq -f volume=%1$s | xargs -r docker rm; docker volume rm %1$s"
            .formatted(volume));
  }

  void awaitReady(String node) {
    await()
        .until(() -> meshctl("node inspect -f {{.Status.State}} " + node).out(), "ready"::equals);
  }

  void awaitNoHelpers(String... nodes) {
    for (String node : nodes) {
      await().until(() -> cluster.sh(node, "docker ps -aq -f label=meshd-move"), String::isEmpty);
    }
  }

  static void assertRefused(CommandResult result, String... texts) {
    assertTrue(
        result.exitCode() == 1 && Stream.of(texts).allMatch(result.err()::contains),
        () -> "expected " + List.of(texts) + ": " + result);
  }
}
