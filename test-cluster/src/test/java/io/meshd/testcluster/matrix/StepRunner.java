package io.meshd.testcluster.matrix;

import static io.meshd.testcluster.matrix.MatrixCluster.concurrently;
import static io.meshd.testcluster.matrix.MatrixServices.words;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Does a step to the cluster, as an operator or an accident would. The model is that before it. */
final class StepRunner {
  /** More versions of the state than the following steps create, so that none catches up. */
  private static final int LOST_CHANGES = 100;

  private final MatrixCluster nodes;
  private final Cluster cluster;
  private final SequenceModel model;
  private final SequenceServices services;
  private Runnable heal = () -> {};

  StepRunner(MatrixCluster nodes, SequenceModel model, SequenceServices services) {
    this.nodes = nodes;
    this.model = model;
    this.services = services;
    cluster = nodes.cluster();
  }

  void run(SequenceStep step) throws InterruptedException {
    String node = step.node();
    switch (step.kind()) {
      case FAULT -> begin(step.row(), node);
      case MANAGERS_KILLED -> {
        List<String> managers = model.managers();
        managers.forEach(cluster::kill);
        heal = () -> concurrently(managers, nodes::start);
      }
      case HEAL -> heal.run();
      case STOP -> stop(node);
      case SHUTDOWN -> {
        cluster.run(node, "meshd", "--stop-tasks").orFail();
        stop(node);
      }
      case POWER_LOSS -> cluster.cutPower(node);
      case BLACKOUT -> concurrently(nodes.names(), cluster::cutPower);
      case BOOT -> boot(node);
      case LEAVE -> {
        demote(node);
        retry(node, "swarm leave");
      }
      case REMOVE -> remove(node);
      case JOIN -> joinAgain(node);
      case PROMOTE -> retry(model.manager(), "node promote " + node);
      case DRAIN -> retry(model.manager(), "node update --availability drain " + node);
      case ACTIVATE -> retry(model.manager(), "node update --availability active " + node);
      case NEW_ADDRESS, OLD_ADDRESS -> nodes.renumber(node);
      case REVERTED_DISK -> revert(List.of(node));
      case REVERTED_MANAGERS -> revert(model.managers());
      case FORCED_CLUSTER -> force(node);
      case FORCED_SPLIT -> split(node);
      case PIN -> services.pin(node);
      case NO_TASKS, SCALED_TO_ZERO, NO_SERVER, FULL_SUBNET, SLOW_UPDATE, FAILED_UPDATE, REPAIR ->
          services.changeWeb(step.kind());
    }
  }

  private void begin(Row row, String node) throws InterruptedException {
    heal = row.fault.begin(nodes, node);
    if (row.diagnosis == null) {
      Thread.sleep(Duration.ofSeconds(row.seconds)); // the length of a stall
      heal.run();
    }
  }

  private void stop(String node) {
    cluster.stop(node);
    cluster.cutPower(node);
  }

  /** The client's endpoint survives the reboot, and waits for its namespace. */
  private void boot(String node) {
    nodes.powerOn(node);
    cluster.sh(node, "ip netns add client");
  }

  /** Puts a new namespace on the overlay, for the node's clients. */
  void attachClient(String node) {
    cluster.sh(node, "ip netns del client 2>/dev/null; ip netns add client");
    retry(node, "endpoint attach --network net --netns " + MatrixServices.CLIENT_NAMESPACE);
  }

  private void demote(String node) {
    if (model.isManager(node)) {
      retry(model.managerExcept(node), "node demote " + node);
    }
  }

  private void remove(String node) {
    demote(node);
    retry(model.managerExcept(node), "node rm --force " + node);
  }

  private void joinAgain(String node) {
    if (!model.isRemoved(node)) {
      remove(node);
    }
    if (!info(node, "LocalNodeState").equals("inactive")) {
      cluster.meshctl(node, words("swarm leave --force"));
    }
    nodes.join(node, model.wasManager(node), model.managerExcept(node));
    attachClient(node);
  }

  /** Copies the disks at one moment, lets all nodes follow many changes, and undoes these. */
  private void revert(List<String> reverted) {
    for (String action : List.of("freeze", "save", "thaw")) {
      concurrently(reverted, node -> cluster.script("lib/disk", node, action).orFail());
    }
    services.nextGeneration();
    NodeApi manager = new NodeApi(cluster.state(), model.manager());
    for (int i = 0; i < LOST_CHANGES; i++) {
      var config = Map.of("Name", "lost-" + services.generation() + "-" + i, "Data", "eA==");
      NodeApi.Answer answer = manager.ask("POST", "/configs/create", config, Duration.ofMinutes(1));
      assertTrue(answer.done(), answer::toString);
    }
    services.nextGeneration();
    nodes.names().stream()
        .filter(node -> model.isUsable(node) && !model.isDrained(node))
        .forEach(
            node ->
                await("the newest task on " + node)
                    .until(() -> services.variablesOn(node).contains(services.marker())));
    concurrently(reverted, cluster::cutPower);
    concurrently(reverted, node -> cluster.script("lib/disk", node, "revert").orFail());
    concurrently(reverted, this::boot);
  }

  private void force(String node) {
    concurrently(model.managersExcept(node), cluster::cutPower);
    cluster.meshctl(node, words("swarm init --force-new-cluster"));
  }

  private void split(String node) {
    force(node);
    Runnable reconnect = NodeFault.cutFromAllNodes().begin(nodes, node);
    concurrently(model.managersExcept(node), this::boot);
    // Workers may tell them of the new cluster first, and then they elect nobody.
    String other = model.managerExcept(node);
    await("a leader for the old managers")
        .until(
            () ->
                cluster.meshctl(other, "node", "ls").ok()
                    || (info(other, "LocalNodeState") + info(other, "ControlAvailable"))
                        .equals("activefalse"));
    reconnect.run();
  }

  private String info(String node, String field) {
    return cluster.meshctl(node, words("info --format {{.Swarm." + field + "}}")).strip();
  }

  /** For commands that are refused during an election, or until a change of roles has arrived. */
  private void retry(String node, String command) {
    await(command + " on " + node)
        .pollDelay(Duration.ZERO)
        .untilAsserted(() -> cluster.meshctl(node, words(command)));
  }
}
