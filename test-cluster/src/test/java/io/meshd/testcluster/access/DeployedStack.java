package io.meshd.testcluster.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.dataplane.sys.Netns;
import io.meshd.testcluster.access.Party.Outsider;
import io.meshd.testcluster.access.Party.Replica;
import io.meshd.testcluster.access.StackPlan.Overlay;
import io.meshd.testcluster.access.StackPlan.Published;
import io.meshd.testcluster.access.StackPlan.Service;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ServedState;
import io.meshd.testcluster.harness.StockCli;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.StreamSupport;

/** Deploys a stack with the stock client, and finds its tasks. Closing removes it. */
final class DeployedStack implements AutoCloseable {
  private final Cluster cluster;
  private final StackPlan plan;
  private final StockCli stock;
  private final NodeApi manager;

  DeployedStack(Cluster cluster, StackPlan plan) {
    this.cluster = cluster;
    this.plan = plan;
    stock = StockCli.all(cluster).getFirst();
    manager = new NodeApi(cluster.state(), "n1");
  }

  /** Returns when all nodes have the rules. */
  void deploy(StackRules rules) {
    Overlay ingress = plan.ingress();
    if (manager.get("/networks/ingress").path("Options").has("encrypted") != ingress.encrypted()) {
      removeNetwork(ingress);
      String options =
          "--ingress --subnet="
              + ingress.subnet()
              + (ingress.encrypted() ? " --opt=encrypted" : "");
      cluster.createNetwork(ingress.name(), options.split(" ", -1));
    }
    stock
        .shell(
            "docker stack deploy --resolve-image never -c - %s <<'END'\n%sEND\n"
                .formatted(StackPlan.NAME, StackFile.of(plan, rules)))
        .orFail();
    ServedState.await(cluster);
  }

  List<Replica> awaitTasks() throws IOException {
    List<Replica> tasks = new ArrayList<>();
    for (Service service : plan.services()) {
      String id = inspect(service).path("ID").asText();
      List<JsonNode> running =
          CommandWait.await("the tasks of " + service.name())
              .pollDelay(Duration.ZERO)
              .until(() -> running(id), found -> found.size() == service.nodes().size());
      for (JsonNode task : running) {
        tasks.add(replica(service, task));
      }
    }
    ServedState.await(cluster);
    return tasks;
  }

  /** A flow that a task on the holder began earlier would keep the NAT of a foreign destination. */
  void awaitFloatingAddresses(Service service) {
    for (Published port : service.ports()) {
      for (String address : port.floating()) {
        CommandWait.await(service.holder() + " holds " + address)
            .until(() -> !cluster.sh(service.holder(), "ip -o addr show to " + address).isBlank());
      }
    }
  }

  private List<JsonNode> running(String serviceId) {
    return StreamSupport.stream(manager.get("/tasks").spliterator(), false)
        .filter(task -> task.path("ServiceID").asText().equals(serviceId))
        .filter(task -> task.at("/Status/State").asText().equals("running"))
        .sorted(Comparator.comparingInt(task -> task.path("Slot").asInt()))
        .toList();
  }

  private Replica replica(Service service, JsonNode task) throws IOException {
    String node =
        manager.get("/nodes/" + task.path("NodeID").asText()).at("/Description/Hostname").asText();
    Path process = cluster.inside(node, "/proc/" + task.at("/Status/ContainerStatus/PID").asInt());
    Path namespace = process.resolve("ns/net");
    int slot = task.path("Slot").asInt();
    Map<Overlay, String> addresses = byNetwork(task.path("NetworksAttachments"), "/Addresses/0");
    if (!service.slotAddresses().isEmpty()) {
      assertEquals(
          service.slotAddresses().get(slot - 1), addresses.get(service.networks().getFirst()));
    }
    String nameServer =
        Files.readString(process.resolve("root/etc/resolv.conf"))
            .replaceFirst("(?sm).*?^nameserver (\\S+).*", "$1");
    String egress = Netns.callIo(namespace, DeployedStack::egressAddress);
    return new Replica(
        service.fullName() + "." + slot, namespace, service, node, addresses, egress, nameServer);
  }

  private static String egressAddress() throws IOException {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(InetAddress.ofLiteral(Cluster.outside()), 9);
      return socket.getLocalAddress().getHostAddress();
    }
  }

  Map<Overlay, String> virtualIps(Service service) {
    Map<Overlay, String> vips = byNetwork(inspect(service).at("/Endpoint/VirtualIPs"), "/Addr");
    if (service.vip() != null) {
      assertEquals(service.vip(), vips.get(service.networks().getFirst()));
    }
    return vips;
  }

  private JsonNode inspect(Service service) {
    return manager.get("/services/" + service.fullName());
  }

  private Map<Overlay, String> byNetwork(JsonNode entries, String pointer) {
    Map<Overlay, String> addresses = new LinkedHashMap<>();
    for (JsonNode entry : entries) {
      String address = entry.at(pointer).asText().replaceFirst("/.*", "");
      Overlay network =
          plan.networks().stream()
              .filter(one -> ReferenceModel.contains(one.subnet(), address))
              .findAny()
              .orElse(plan.ingress());
      addresses.put(network, address);
    }
    return addresses;
  }

  Replica outsideServer() {
    return new Replica(
        "outside",
        outsiders().getFirst().namespace(),
        StackPlan.OUTSIDE,
        "client",
        Map.of(),
        "",
        "");
  }

  List<Outsider> outsiders() {
    Path namespace = cluster.inside("client", "/proc/1/ns/net");
    return Lan.OUTSIDERS.stream().map(address -> new Outsider(address, namespace)).toList();
  }

  @Override
  public void close() {
    plan.services().forEach(service -> cluster.meshctl("n1", "service", "rm", service.fullName()));
    plan.networks().forEach(this::removeNetwork);
  }

  /** A network is in use until its last task has stopped. */
  private void removeNetwork(Overlay network) {
    String path = "/networks/" + network.fullName();
    CommandWait.await("the removal of " + network.name())
        .until(
            () -> manager.ask("DELETE", path, null, Duration.ofMinutes(1)),
            answer -> answer.done() || answer.status() == 404);
  }
}
