package io.meshd.testcluster.access;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ServiceCommands;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Services and host rules that need every guard, on n1 and on n2, which has {@code flow-cache:
 * kernel}. All tasks are idle; the test opens its sockets in their namespaces.
 *
 * <pre>
 * app    process on the networks plain and secret, which is encrypted
 * other  process on plain
 * db     process on both, with a policy that admits app, and three published ports
 * box    container on plain, with a host-mode port
 * shop   container on a bridge with a custom name, with a host-mode port
 * jail   process on plain, with allow-to
 * cell   the same as a container, if the Engine has version 28
 * up0    a neighbour with a listed and an unlisted address, which routes by the node
 * lan0   a machine behind the node
 * </pre>
 */
final class GuardedStack implements AutoCloseable {
  static final List<String> NODES = List.of("n1", "n2");

  /** Has the processes too. Its daemon keeps running. */
  static final String PEER = "n3";

  static final String NODE_FOR_NEIGHBOUR = "198.18.0.1";
  static final String LISTED = "198.18.0.2";
  static final String UNLISTED = "198.18.0.3";
  static final String LAN = "198.18.1.2";
  static final String UNLISTED_LAN = "198.18.1.3";

  /** The port that db's policy opens to app. */
  static final int PORT = 9000;

  // Published ports; each has the same target port.
  static final int PROCESS_PORT = 7001;
  static final int CONTAINER_PORT = 7002;
  static final int BRIDGE_PORT = 7003;
  static final int LISTED_INGRESS = 7004;
  static final int FILTERED_INGRESS = 7005;

  /** The ACCEPT takes the Engine's own rules out of the way, and passes FORWARD's policy. */
  private static final List<String> DOCKER_USER =
      List.of(
          "DOCKER-USER -s " + LISTED + " -j ACCEPT",
          "DOCKER-USER -p udp -s %s -m conntrack --ctorigdstport %d -j DROP"
              .formatted(UNLISTED, FILTERED_INGRESS));

  private static final String MACHINES =
      """
      machine() {
        ip netns add $1
        ip link add $1 up type veth peer name eth0 netns $1
        ip address add $2.1/24 dev $1
        ip -n $1 link set eth0 up
        ip -n $1 address add $2.2/24 dev eth0
        ip -n $1 address add $2.3/24 dev eth0
        ip -n $1 route add default via $2.1
      }
      (set -e; machine up0 198.18.0; machine lan0 198.18.1)
      """;

  private final Cluster cluster;
  private final NodeApi manager;
  private final Map<String, Integer> pids = new HashMap<>();

  GuardedStack(Cluster cluster) {
    this.cluster = cluster;
    manager = new NodeApi(cluster.state(), "n1");
  }

  void deploy() {
    for (String node : NODES) {
      cluster.sh(node, MACHINES);
      DOCKER_USER.forEach(rule -> cluster.sh(node, "iptables -I " + rule));
    }
    cluster.createNetwork("plain");
    cluster.createNetwork("secret", "--opt", "encrypted");
    // Without the gateway mode, Engine 28 drops direct routes itself. Engine 26 ignores it.
    meshctl(
        "network create -d bridge --scope swarm -o com.docker.network.bridge.name=shop0"
            + " -o com.docker.network.bridge.gateway_mode_ipv4=nat-unprotected shop");
    String container = "--no-resolve-image --constraint node.hostname!=" + PEER + " --network ";
    create("shop", container + "shop" + listed("host", BRIDGE_PORT) + " busybox");
    create("box", container + "plain" + listed("host", CONTAINER_PORT) + " busybox");
    String process = "--runtime process --network plain";
    create("other", process);
    String list = " --label io.meshd.allow-to=%s:%d/udp,public:%2$d/udp".formatted(LAN, PORT);
    for (String name : restricted()) {
      create(
          name,
          name.equals("jail")
              ? process + " --user nobody" + list
              : container + "plain" + list + " busybox");
    }
    create("app", process + " --network secret");
    create(
        "db",
        "%s --network secret --allow-from app:%d/udp".formatted(process, PORT)
            + listed("host", PROCESS_PORT)
            + listed("ingress", LISTED_INGRESS)
            + " -p %1$d:%1$d/udp".formatted(FILTERED_INGRESS));
    new ServiceCommands(cluster).awaitConverged("shop", "box", "other", "app", "db");
    for (String service : List.of("shop", "box", "other", "app", "db")) {
      findTasks(service);
    }
    for (String service : restricted()) {
      new ServiceCommands(cluster).awaitConverged(service);
      findTasks(service);
    }
    for (String node : NODES) {
      await(node + " has applied DOCKER-USER")
          .until(
              () -> cluster.sh(node, "iptables -S"),
              rules ->
                  rules.matches("(?s).*MESHD-INGRESS [^\n]*" + FILTERED_INGRESS + ".*")
                      && rules.matches("(?s).*MESHD-USER-0 [^\n]*DROP.*"));
    }
  }

  /** The services with {@code allow-to}. */
  List<String> restricted() {
    return cluster.hasEngine28() ? List.of("jail", "cell") : List.of("jail");
  }

  private static String listed(String mode, int port) {
    return " -p mode=%s,protocol=udp,published=%2$d,target=%2$d --label io.meshd.port.%2$d.allow=%3$s"
        .formatted(mode, port, LISTED);
  }

  void removeList(String service, int port) {
    meshctl("service update -d --label-rm io.meshd.port.%d.allow %s".formatted(port, service));
  }

  private void create(String name, String options) {
    meshctl(
        "service create -d --mode global --stop-signal KILL --name %s %s sleep 1000000"
            .formatted(name, options));
  }

  String meshctl(String line) {
    return cluster.meshctl(List.of(line.split(" ", -1))).strip();
  }

  private void findTasks(String service) {
    String id = manager.get("/services/" + service).path("ID").asText();
    for (JsonNode task : manager.get("/tasks")) {
      if (task.path("ServiceID").asText().equals(id)
          && task.at("/Status/State").asText().equals("running")) {
        JsonNode node = manager.get("/nodes/" + task.path("NodeID").asText());
        pids.put(
            service + node.at("/Description/Hostname").asText(),
            task.at("/Status/ContainerStatus/PID").asInt());
      }
    }
  }

  /** The network namespace of a service's task, or of the machine up0 or lan0. */
  Path namespace(String name, String node) {
    Integer pid = pids.get(name + node);
    return cluster.inside(node, pid == null ? "/run/netns/" + name : "/proc/" + pid + "/ns/net");
  }

  /** Runs a command in the network namespace of a task. */
  String sh(String service, String node, String command) {
    int pid = requireNonNull(pids.get(service + node));
    return cluster.sh(node, "nsenter -n -t " + pid + " " + command);
  }

  /** A task's address on an overlay, or with an empty {@code network} that of its egress. */
  String address(String service, String node, String network) {
    String towards =
        network.isEmpty()
            ? Cluster.outside()
            : manager.get("/networks/" + network).at("/IPAM/Config/0/Gateway").asText();
    return sh(service, node, "ip -o route get " + towards)
        .replaceFirst("(?s).* src (\\S+).*", "$1");
  }

  int vni(String network) {
    JsonNode options = manager.get("/networks/" + network).path("Options");
    return options.path("com.docker.network.driver.overlay.vxlanid_list").asInt();
  }

  /** Removes what the cleanup of a shared cluster leaves. */
  @Override
  public void close() {
    for (String node : NODES) {
      DOCKER_USER.forEach(rule -> cluster.run(node, "sh", "-c", "iptables -D " + rule));
    }
    cluster.meshctl("n1", "service", "rm", "shop");
    await("the removal of the bridge network")
        .until(
            () ->
                !cluster.meshctl("n1", "network", "inspect", "shop").ok()
                    || cluster.meshctl("n1", "network", "rm", "shop").ok());
  }
}
