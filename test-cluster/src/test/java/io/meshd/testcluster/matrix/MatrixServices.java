package io.meshd.testcluster.matrix;

import static org.awaitility.Awaitility.await;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeMeshctl;
import io.meshd.testcluster.harness.ServiceCommands;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;

/**
 * The services of a cell, managed through a healthy manager.
 *
 * <ul>
 *   <li>{@code web} runs on healthy nodes only, and is updated and scaled during the fault.
 *   <li>{@code shared} has a task on every node, and never changes.
 *   <li>{@code late} is created for the sick node during the fault, so that it needs its disk and
 *       its Engine.
 * </ul>
 */
final class MatrixServices {
  static final int WEB_PORT = 8080;
  static final int SHARED_PORT = 8081;
  private static final int SECOND_PORT = 8082;
  static final String RESOLVER = "10.0.50.1";

  /** On every node, a network namespace on the overlay. */
  static final String CLIENT_NAMESPACE = "/run/netns/client";

  /**
   * The long form checks how soon the cluster heals. The short form runs on any machine: five nodes
   * with their clients can saturate two slow cores, and one run of doctor then takes 40 seconds.
   */
  private static final Duration LIMIT =
      Duration.ofSeconds(Boolean.getBoolean("meshd.long") ? 45 : 150);

  private final MatrixCluster nodes;
  private final NodeMeshctl manager;

  MatrixServices(MatrixCluster nodes, String manager) {
    this.nodes = nodes;
    this.manager = new NodeMeshctl(nodes.cluster().state().resolve(manager).resolve("holder"));
  }

  static void deploy(Cluster cluster) {
    cluster.createNetwork("net", "--attachable", "--subnet", "10.0.50.0/24");
    new ServiceCommands(cluster)
        .create("shared", words(serverOptions(SHARED_PORT) + " --mode global"), Cluster.nginx());
    for (String node : MatrixCluster.NODES) {
      cluster.sh(node, "ip netns add client");
      cluster.meshctl(node, words("endpoint attach --network net --netns " + CLIENT_NAMESPACE));
    }
  }

  private static String serverOptions(int port) {
    return "--network net --hostname {{.Node.Hostname}} --stop-signal SIGQUIT -p " + port + ":80";
  }

  static List<String> words(String line) {
    return List.of(line.split(" ", -1));
  }

  void createWeb(Set<String> avoidedNodes) {
    List<String> options = new ArrayList<>(words(serverOptions(WEB_PORT)));
    options.addAll(
        words(
            "--replicas 2 --update-order start-first --update-parallelism 0 --update-monitor 1s"));
    options.add("--publish=" + SECOND_PORT + ":80");
    avoidedNodes.forEach(node -> options.add("--constraint=node.hostname!=" + node));
    new ServiceCommands(nodes.cluster()).create("web", options, Cluster.nginx());
  }

  /** Waits until a change is accepted. A leader notices some faults only when it has to write. */
  void awaitLeader() {
    poll("a leader that accepts changes")
        .untilAsserted(() -> run("node update --label-add written=" + System.nanoTime() + " n4"));
  }

  void createLate(String sick) {
    boolean container = nodes.equipment() == MatrixCluster.Equipment.ENGINES;
    run(
        "service create -d --name late --network net --restart-delay 1s --stop-grace-period 0s"
            + " --constraint node.hostname==%s %s sleep 1000000"
                .formatted(sick, container ? "--no-resolve-image busybox" : "--runtime process"));
  }

  void updateAndScaleWeb() {
    Set<String> old = running("web").keySet();
    run("service update -d --force web");
    poll("the update of web")
        .until(
            () -> running("web").keySet(),
            now -> now.size() == 2 && Collections.disjoint(now, old));
    poll("the end of the update")
        .until(() -> run("service inspect -f {{.UpdateStatus.State}} web").equals("completed"));
    for (int replicas : new int[] {3, 2}) {
      run("service scale -d web=" + replicas);
      poll("scaling web to " + replicas).until(() -> running("web").size() == replicas);
    }
  }

  /** Closes a port of web with an allow-list, and waits until the node enforces that. */
  void closeSecondPort(String node) {
    String request =
        "curl -s -m %d -o /dev/null -w %%{http_code} http://%s:%d/ || true"
            .formatted(
                2 + ClientSocket.PATIENCE_MILLIS.get() / 2000, Cluster.address(node), SECOND_PORT);
    poll("the open port").until(() -> nodes.cluster().sh("client", request).contains("200"));
    // Without a list of its own, the first port would make the doctor warn of a bypass.
    run(
        "service update -d --label-add io.meshd.port.%d.allow=none --label-add io.meshd.port.%d.allow=0.0.0.0/0 web"
            .formatted(SECOND_PORT, WEB_PORT));
    poll("the new allow-list").until(() -> nodes.cluster().sh("client", request).contains("000"));
  }

  /** Returns the nodes of the running tasks, by task ID. */
  Map<String, String> running(String service) {
    return run("service ps --format {{.ID}},{{.Node}},{{.CurrentState}} " + service)
        .lines()
        .map(line -> line.split(",", -1))
        .filter(fields -> fields[2].startsWith("Running"))
        .collect(Collectors.toMap(fields -> fields[0], fields -> fields[1]));
  }

  String virtualIp(String service) {
    return run("service inspect -f {{.Endpoint.VirtualIPs|json}} " + service)
        .replaceFirst(".*\"(10\\.0\\.50\\.\\d+)/.*", "$1");
  }

  /** Returns the nodes and services that are not as they should be. */
  List<String> unhealthy() {
    return Stream.concat(
            run("node ls --format {{.Hostname}}:{{.Status}}:{{.ManagerStatus}}").lines(),
            run("service ls --format {{.Name}}:{{.Replicas}}").lines())
        .filter(line -> !line.matches("n[123]:Ready:(Leader|Reachable)|n[45]:Ready:"))
        .filter(line -> !line.matches("web:2/2|shared:5/5|late:1/1"))
        .toList();
  }

  void removeWebAndLate() {
    run("service ls --format {{.Name}}")
        .lines()
        .filter(name -> !name.equals("shared"))
        .forEach(name -> run("service rm " + name));
  }

  private String run(String command) {
    return manager.run(20, "", words(command).toArray(String[]::new)).orFail().strip();
  }

  static ConditionFactory poll(String what) {
    return await(what).atMost(LIMIT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(500));
  }
}
