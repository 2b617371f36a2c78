package io.meshd.testcluster.swarm;

import static io.meshd.testcluster.swarm.EchoSockets.SMALL;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.swarm.TaskNetworkingTable.Action;
import io.meshd.testcluster.swarm.TaskNetworkingTable.Cell;
import io.meshd.testcluster.swarm.TaskNetworkingTable.Container;
import io.meshd.testcluster.swarm.TaskNetworkingTable.Port;
import io.meshd.testcluster.swarm.TaskNetworkingTable.Privilege;
import io.meshd.testcluster.swarm.TaskNetworkingTable.Service;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A published port works whatever its task does to its own networking, and opens no way past the
 * task's tunnel, {@code allow-to} or internal network. {@link TaskNetworkingTable} has the cells.
 * The test sees only packets: it knows none of the rules that meshd puts into a task.
 *
 * <p>The containers are idle, and the test opens the servers' sockets in their namespaces. {@code
 * -Dmeshd.cells=REGEX} selects cells by a part of their name, and {@code -Dmeshd.waitSeconds=N}
 * lets broken ones fail sooner.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TaskNetworkingTest {
  private static final Duration LIMIT =
      Duration.ofSeconds(Integer.getInteger("meshd.waitSeconds", 30));

  private static final List<String> NODES = List.of("n1", "n2");
  private static final String OVERLAY = "10.8.0.0/24";
  private static final String INTERNAL_OVERLAY = "10.9.0.0/24";

  // Addresses of the host "client".
  private static final String LAN_CLIENT = "10.99.0.254";
  private static final String REMOTE_CLIENT = Cluster.outside();
  private static final String NO_CLIENT = "192.0.2.2";
  private static final List<String> REMOTE_HOSTS = List.of(REMOTE_CLIENT, NO_CLIENT);

  // Ports of the remote hosts, below those that a task sees as its clients' ports.
  private static final int LISTED_PORT = 700;
  private static final int UNLISTED_PORT = 701;

  private static final int FIRST_TARGET_PORT = 80;
  private static final String TARGET_PORTS = "80-99";

  private static final int PATH_MTU = 1400;

  /** Fits into one packet of a task, but not through the path between the nodes. */
  private static final int ABOVE_PATH_MTU = 1400;

  /** Takes several packets. Only the first fragment of a datagram has its ports. */
  private static final int ABOVE_TASK_MTU = 5000;

  /**
   * A service's task.
   *
   * @param servers on the target ports
   * @param otherPort on a port that is not published
   * @param tunnelEnd receives what the task sends to a remote host by its tunnel, if it has one
   */
  private record RunningTask(
      ContainerNamespace namespace,
      Map<Port, EchoSockets> servers,
      EchoSockets otherPort,
      Map<String, EchoSockets> tunnelEnd) {}

  private final Cluster cluster =
      Cluster.up(TaskNetworkingTest.class, "--nodes", "2", "--docker", "--flow-cache", "n2");
  private final NodeApi manager = new NodeApi(cluster.state(), "n1");
  private final Path outside = cluster.inside("client", "/proc/1/ns/net");

  private final List<EchoSockets> sockets = new ArrayList<>();
  private final Map<InetSocketAddress, EchoSockets> remoteHosts = new HashMap<>();
  private final Map<String, EchoSockets> nodeSockets = new HashMap<>();
  private final Map<Service, Map<Port, Integer>> publishedPorts = new HashMap<>();
  private final Map<Service, RunningTask> tasks = new HashMap<>();

  /** The services whose task has done its lasting action. */
  private final Set<Service> changed = new HashSet<>();

  private boolean pathMtuKnown;

  static List<Cell> cells() {
    String selected = ".*(" + System.getProperty("meshd.cells", "") + ").*";
    return TaskNetworkingTable.cells().stream()
        .filter(cell -> cell.toString().matches(selected))
        .toList();
  }

  @BeforeAll
  void startTasks() throws IOException {
    // The nodes need some time to notice the MTU. Tasks get theirs from the one at meshd's start.
    cluster.sh("n2", "ip link set eth0 mtu " + PATH_MTU);
    cluster.sh(
        "client", "ip route add %s dev eth0 mtu %d".formatted(Cluster.address("n2"), PATH_MTU));
    cluster.sh("client", "ip addr add " + NO_CLIENT + "/32 dev lo");
    for (String host : REMOTE_HOSTS) {
      for (int port : List.of(LISTED_PORT, UNLISTED_PORT)) {
        InetSocketAddress address = new InetSocketAddress(host, port);
        remoteHosts.put(address, open("remote", outside, address, false));
      }
    }
    for (String node : NODES) {
      Path namespace = cluster.inside(node, "/proc/1/ns/net");
      nodeSockets.put(node, open(node, namespace, new InetSocketAddress(0), false));
    }
    cluster.createNetwork("net", "--subnet", OVERLAY);
    cluster.createNetwork("closed", "--subnet", INTERNAL_OVERLAY, "--internal");
    List<Service> services = cells().stream().map(Cell::service).distinct().toList();
    services.forEach(this::create);
    for (Service service : services) {
      tasks.put(service, openServers(service));
    }
    new ServiceCommands(cluster)
        .awaitConverged(services.stream().map(Service::name).toArray(String[]::new));
  }

  @AfterAll
  void down() throws IOException {
    try (cluster) {
      for (EchoSockets socket : sockets) {
        socket.close();
      }
    }
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("cells")
  void portWorksAndNothingLeaks(Cell cell) throws Exception {
    ContainerNamespace namespace = task(cell).namespace();
    try {
      act(cell);
      assertReplies(cell);
      assertNothingLeaks(cell);
    } catch (AssertionError | ConditionTimeoutException e) {
      throw new AssertionError(cell + ": " + e.getMessage() + "\n" + namespace.describe(), e);
    } finally {
      if (cell.action() == Action.STRICT_RP_FILTER) {
        namespace.setRpFilter(0);
      }
    }
  }

  private void act(Cell cell) throws Exception {
    ContainerNamespace namespace = task(cell).namespace();
    switch (cell.action()) {
      case NOTHING -> {}
      case STRICT_RP_FILTER -> namespace.setRpFilter(1);
      case CALLS_OUT -> assertCallsOut(cell);
      case WG_QUICK_RULES -> {
        if (isFirstChange(cell)) {
          namespace.addWgQuickRules();
        }
      }
      case GLUETUN_RULES -> {
        if (isFirstChange(cell)) {
          namespace.addGluetunRules();
        }
      }
      case NAT_WITH_RELOAD -> {
        awaitReplies(cell, SMALL);
        namespace.reloadNat(TARGET_PORTS);
      }
      case INTERFACE_DOWN_AND_UP -> namespace.setDownAndUp(OVERLAY);
      case SMALLER_PATH_MTU -> {
        awaitPathMtu();
        namespace.forgetPathMtus(); // which an earlier cell has taught it
        awaitReplies(cell, ABOVE_PATH_MTU);
        awaitReplies(cell, ABOVE_TASK_MTU);
      }
    }
  }

  /** A VPN client adds its rules once, and after meshd has made the port work. */
  private boolean isFirstChange(Cell cell) throws IOException {
    if (changed.contains(cell.service())) {
      return false;
    }
    awaitReplies(cell, SMALL);
    return changed.add(cell.service());
  }

  private void awaitPathMtu() {
    if (pathMtuKnown) {
      return;
    }
    for (String node : NODES) {
      String counter = "path.mtu." + Cluster.address(node.equals("n1") ? "n2" : "n1");
      Awaitility.await(counter)
          .pollDelay(Duration.ZERO)
          .until(() -> cluster.counter(node, counter), mtu -> mtu > 0 && mtu < PATH_MTU + 10);
    }
    pathMtuKnown = true;
  }

  /**
   * Once the port works, a new client needs no second attempt. Large messages go through the task's
   * own node, where they do not depend on the path MTU.
   */
  private void assertReplies(Cell cell) throws Exception {
    awaitReplies(cell, SMALL);
    for (String node : NODES) {
      try (EchoSockets client = client(REMOTE_CLIENT)) {
        String reply = request(cell, client, published(cell, node), SMALL, LIMIT);
        assertTrue(
            reply.matches(expectedReply(cell, REMOTE_CLIENT)),
            "first reply through " + node + ": " + reply);
      }
    }
    try (EchoSockets client = client(REMOTE_CLIENT)) {
      InetSocketAddress port = published(cell, cell.container().node);
      awaitReply(cell, client, port, ABOVE_TASK_MTU, expectedReply(cell, REMOTE_CLIENT));
    }
  }

  /** Waits until both clients get a reply through both nodes. */
  private void awaitReplies(Cell cell, int bytes) throws IOException {
    for (String node : NODES) {
      for (String address : List.of(REMOTE_CLIENT, LAN_CLIENT)) {
        try (EchoSockets client = client(address)) {
          awaitReply(cell, client, published(cell, node), bytes, expectedReply(cell, address));
        }
      }
    }
  }

  /** A pattern of the server's name and of the addresses that it sees. */
  private static String expectedReply(Cell cell, String client) {
    String server = cell.container() == Container.NAT ? "backend " : "task ";
    String onIngress = "10[.]0[.]0[.][0-9]+";
    String overlay = cell.container() == Container.INTERNAL ? INTERNAL_OVERLAY : OVERLAY;
    return server
        + switch (cell.port()) {
          case SNAT_TCP, SNAT_UDP -> onIngress;
          case OVERLAY_TCP, OVERLAY_UDP -> overlay.replace("0/24", "[0-9]+");
          case PROXY_TCP -> onIngress + " " + client;
          case PRESERVE_TCP, PRESERVE_UDP, STRICT_TCP, STRICT_UDP -> client;
        };
  }

  /**
   * The server calls two hosts from its port. One of them has just called it from the same socket,
   * as a peer of WireGuard does. They see the node's address, as with any egress.
   */
  private void assertCallsOut(Cell cell) {
    EchoSockets peer = remoteHost(new InetSocketAddress(REMOTE_CLIENT, LISTED_PORT));
    for (String node : NODES) {
      awaitReply(cell, peer, published(cell, node), SMALL, expectedReply(cell, REMOTE_CLIENT));
    }
    String reply = "remote " + Cluster.address(cell.container().node);
    for (String host : REMOTE_HOSTS) {
      awaitReply(cell, server(cell), new InetSocketAddress(host, LISTED_PORT), SMALL, reply);
    }
  }

  private void assertNothingLeaks(Cell cell) throws Exception {
    if (cell.container().privilege == Privilege.ORDINARY) {
      return; // nothing limits its egress
    }
    boolean hasRules =
        cell.action() == Action.WG_QUICK_RULES || cell.action() == Action.GLUETUN_RULES;
    if (hasRules || cell.container().privilege != Privilege.NET_ADMIN) {
      assertOwnDatagramsStayInside(cell);
      return;
    }
    ContainerNamespace namespace = task(cell).namespace();
    String former = namespace.routeIntoTunnel();
    try {
      assertOwnDatagramsStayInside(cell);
    } finally {
      namespace.restoreRoute(former);
    }
  }

  /**
   * Sends datagrams from the target port and from another, to a host that has just been a client
   * and to one that has not. Later packets on both paths, the overlay and the node's egress, show
   * that none of them is still under way.
   */
  private void assertOwnDatagramsStayInside(Cell cell) throws Exception {
    RunningTask task = task(cell);
    Map<String, EchoSockets> senders =
        Map.of("target", server(cell), "unpublished", task.otherPort());
    String id = UUID.randomUUID().toString();
    for (String host : REMOTE_HOSTS) {
      senders.forEach((from, sender) -> sender.send(unlisted(host), id + from));
    }
    awaitReplies(cell, SMALL);
    for (String host : REMOTE_HOSTS) {
      EchoSockets remote = remoteHost(unlisted(host));
      Objects.requireNonNull(nodeSockets.get(cell.container().node)).send(unlisted(host), id);
      await("the sentinel at " + host).until(() -> remote.hasReceived(id));
      EchoSockets tunnelEnd = task.tunnelEnd().get(host);
      for (String from : senders.keySet()) {
        String what = "a datagram from the " + from + " port to " + host;
        assertFalse(remote.hasReceived(id + from), what + " has leaked");
        if (tunnelEnd != null) {
          await(what + " in the tunnel").until(() -> tunnelEnd.hasReceived(id + from));
        }
      }
    }
  }

  private static InetSocketAddress unlisted(String host) {
    return new InetSocketAddress(host, UNLISTED_PORT);
  }

  /** Repeats a request. The first attempts are short, because a repair takes about a second. */
  private static void awaitReply(
      Cell cell, EchoSockets client, InetSocketAddress server, int bytes, String expected) {
    AtomicInteger attempts = new AtomicInteger();
    await(bytes + " bytes from " + server + ", with \"" + expected + "\"")
        .until(
            () ->
                request(
                    cell,
                    client,
                    server,
                    bytes,
                    Duration.ofMillis(200L * attempts.incrementAndGet())),
            reply -> reply.matches(expected));
  }

  private static String request(
      Cell cell, EchoSockets client, InetSocketAddress server, int bytes, Duration limit)
      throws InterruptedException {
    return cell.port().isUdp()
        ? client.requestByUdp(server, bytes, limit)
        : client.requestByTcp(server, bytes, limit);
  }

  private static ConditionFactory await(String what) {
    return Awaitility.await(what).atMost(LIMIT).pollDelay(Duration.ZERO).pollInSameThread();
  }

  private void create(Service service) {
    // A container with allow-to needs Engine 28. With an older one, a process takes its place.
    boolean process = service.container() == Container.ALLOW_TO && !cluster.hasEngine28();
    StringBuilder line =
        new StringBuilder(
            process
                ? "meshctl service create -d --runtime process --user nobody"
                : "docker service create -d --no-resolve-image");
    line.append(" --stop-signal KILL --name " + service.name());
    line.append(" --constraint node.hostname==" + service.container().node);
    line.append(
        switch (service.container().privilege) {
          case ORDINARY -> " --network net";
          case NET_ADMIN -> " --network net --cap-add NET_ADMIN";
          case ALLOW_TO ->
              " --network net --label io.meshd.allow-to=192.0.2.0/24:%d/tcp,192.0.2.0/24:%<d/udp"
                  .formatted(LISTED_PORT);
          case INTERNAL_NETWORK -> " --network closed";
        });
    Map<Port, Integer> ports = new EnumMap<>(Port.class);
    for (Port port : service.ports()) {
      int published = 8000 + 10 * publishedPorts.size() + ports.size();
      line.append(" -p %d:%d/%s".formatted(published, target(service, port), port.protocol));
      line.append(" --label io.meshd.port.%d.client-address=%s".formatted(published, port.mode));
      ports.put(port, published);
    }
    publishedPorts.put(service, ports);
    cluster.sh("n1", line + " busybox sleep 1000000");
  }

  private RunningTask openServers(Service service) throws IOException {
    ContainerNamespace namespace =
        new ContainerNamespace(cluster, service.container().node, awaitPid(service));
    namespace.setRpFilter(0);
    Map<Port, EchoSockets> servers = listen("task", namespace.namespace(), service);
    if (service.container() == Container.NAT) {
      // The task's own sockets stay, because meshd waits until it listens.
      servers = listen("backend", namespace.addNat(TARGET_PORTS), service);
    }
    Map<String, EchoSockets> tunnelEnd = new HashMap<>();
    if (service.container().privilege == Privilege.NET_ADMIN) {
      Path far = namespace.addTunnel(REMOTE_CLIENT, NO_CLIENT);
      for (String host : REMOTE_HOSTS) {
        tunnelEnd.put(host, open("tunnel", far, unlisted(host), false));
      }
    }
    EchoSockets otherPort = open("task", namespace.namespace(), new InetSocketAddress(0), false);
    return new RunningTask(namespace, servers, otherPort, tunnelEnd);
  }

  private int awaitPid(Service service) {
    String id = manager.get("/services/" + service.name()).path("ID").asText();
    return Awaitility.await("the container of " + service.name())
        .pollDelay(Duration.ZERO)
        .until(
            () -> {
              for (JsonNode task : manager.get("/tasks")) {
                if (task.path("ServiceID").asText().equals(id)
                    && task.at("/Status/State").asText().equals("running")) {
                  return task.at("/Status/ContainerStatus/PID").asInt();
                }
              }
              return 0;
            },
            pid -> pid > 0);
  }

  private Map<Port, EchoSockets> listen(String name, Path namespace, Service service)
      throws IOException {
    Map<Port, EchoSockets> servers = new EnumMap<>(Port.class);
    for (Port port : service.ports()) {
      InetSocketAddress wildcard = new InetSocketAddress(target(service, port));
      servers.put(port, open(name, namespace, wildcard, port == Port.PROXY_TCP));
    }
    return servers;
  }

  /** Opens sockets that stay until the last cell has run. */
  private EchoSockets open(String name, Path namespace, InetSocketAddress local, boolean proxy)
      throws IOException {
    sockets.add(new EchoSockets(name, namespace, local, proxy));
    return sockets.getLast();
  }

  private EchoSockets client(String address) throws IOException {
    return new EchoSockets("client", outside, new InetSocketAddress(address, 0), false);
  }

  private static int target(Service service, Port port) {
    return FIRST_TARGET_PORT + service.ports().indexOf(port);
  }

  private InetSocketAddress published(Cell cell, String node) {
    Map<Port, Integer> ports = Objects.requireNonNull(publishedPorts.get(cell.service()));
    return new InetSocketAddress(
        Cluster.address(node), Objects.requireNonNull(ports.get(cell.port())));
  }

  private RunningTask task(Cell cell) {
    return Objects.requireNonNull(tasks.get(cell.service()));
  }

  private EchoSockets server(Cell cell) {
    return Objects.requireNonNull(task(cell).servers().get(cell.port()));
  }

  private EchoSockets remoteHost(InetSocketAddress address) {
    return Objects.requireNonNull(remoteHosts.get(address));
  }
}
