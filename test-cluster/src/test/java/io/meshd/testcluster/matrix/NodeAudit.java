package io.meshd.testcluster.matrix;

import static io.meshd.testcluster.matrix.SequenceServices.admittedAddress;
import static io.meshd.testcluster.matrix.SequenceServices.admittedPort;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.matrix.SequenceServices.Published;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Compares the managers' state with the nodes: each that is Ready must run its tasks and no others,
 * and enforce the current rules. So that this says something, the nodes' status must fit the model.
 */
final class NodeAudit {
  /** A local task's reset arrives much sooner. */
  private static final int DROPPED_MILLIS = 300;

  private final MatrixCluster nodes;
  private final SequenceModel model;
  private final SequenceServices services;

  NodeAudit(MatrixCluster nodes, SequenceModel model, SequenceServices services) {
    this.nodes = nodes;
    this.model = model;
    this.services = services;
  }

  /**
   * Needs a quorum.
   *
   * @param serves whether a node's port of the service shared works for the usual client
   */
  List<String> violations(Predicate<String> serves) {
    NodeApi manager = new NodeApi(nodes.cluster().state(), model.manager());
    NodeApi.Answer members = manager.ask("GET", "/nodes", null, Duration.ofSeconds(10));
    NodeApi.Answer tasks = manager.ask("GET", "/tasks", null, Duration.ofSeconds(10));
    if (!members.done() || !tasks.done()) {
      return List.of("there should be a quorum: " + (members.done() ? tasks : members).body());
    }
    List<String> violations = new ArrayList<>();
    List<String> missing = new ArrayList<>(nodes.names().stream().filter(model::isUsable).toList());
    for (JsonNode member : members.body()) {
      String node = member.at("/Description/Hostname").asText();
      if (!member.at("/Status/State").asText().equals("ready")) {
        continue;
      } else if (!model.isReachable(node)) {
        violations.add(node + " is Ready, but is not at its address in the cluster");
        continue;
      }
      if (model.isManager(node)
          == member.at("/ManagerStatus/Reachability").asText().equals("reachable")) {
        missing.remove(node);
      }
      List<JsonNode> given =
          tasks
              .body()
              .valueStream()
              .filter(task -> task.path("NodeID").equals(member.path("ID")))
              .filter(task -> task.path("DesiredState").asText().equals("running"))
              .toList();
      checkTasks(node, given, violations);
      checkAllowList(node, serves.test(node), violations);
      given.stream()
          .filter(task -> has(task, "SERVICE=shared"))
          .forEach(task -> checkPolicy(node, task, violations));
    }
    missing.forEach(node -> violations.add(node + " is healthy, but not Ready in its role"));
    return violations;
  }

  private void checkTasks(String node, List<JsonNode> given, List<String> violations) {
    Set<String> expected = new TreeSet<>();
    given.stream()
        .filter(task -> !has(task, SequenceServices.EXITS))
        .forEach(task -> expected.add("TASK=" + task.path("ID").asText()));
    if (!model.isDrained(node)) {
      expected.add(services.marker());
    }
    Set<String> running = services.variablesOn(node);
    if (!running.equals(expected)) {
      violations.add(
          "%s is Ready, but lacks the tasks %s, and should not run %s"
              .formatted(node, without(expected, running), without(running, expected)));
    }
  }

  private static List<String> without(Set<String> these, Set<String> those) {
    return these.stream().filter(one -> !those.contains(one)).toList();
  }

  private void checkAllowList(String node, boolean serves, List<String> violations) {
    int current = services.generation();
    if (serves && (!admits(node, current) || admits(node, current - 1))) {
      violations.add(node + " is Ready, but does not enforce the current allow-list");
    }
  }

  private boolean admits(String node, int generation) {
    try {
      SequenceClients.sendFrom(
          nodes.cluster().inside("client", "/proc/1/ns/net"),
          () -> {
            try (ClientSocket socket =
                new ClientSocket(
                    admittedAddress(generation), nodes.address(node), Published.SHARED.port)) {
              socket.get(SequenceServices.PAGE);
            }
          });
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static boolean has(JsonNode task, String variable) {
    return task.at("/Spec/ContainerSpec/Env").toString().contains(variable);
  }

  /** The receiver's node enforces a policy, so the client connects to its own node's task. */
  private void checkPolicy(String node, JsonNode task, List<String> violations) {
    int current = services.generation();
    for (JsonNode addresses : task.findValues("Addresses")) {
      String address = addresses.path(0).asText().replaceFirst("/.*", "");
      if (address.startsWith(SequenceServices.SUBNET_PREFIX)
          && arrives(node, address, current)
          && !arrives(node, address, current - 1)) {
        return;
      }
    }
    violations.add(node + " is Ready, but does not enforce the current policy");
  }

  private boolean arrives(String node, String address, int generation) {
    var target = new InetSocketAddress(InetAddress.ofLiteral(address), admittedPort(generation));
    try {
      SequenceClients.onOverlay(
          nodes,
          node,
          () -> {
            try (Socket socket = new Socket()) {
              socket.connect(target, DROPPED_MILLIS);
            }
          });
      return true;
    } catch (IOException e) {
      return e instanceof ConnectException;
    }
  }
}
