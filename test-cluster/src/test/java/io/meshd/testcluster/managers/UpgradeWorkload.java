package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Objects that a released meshctl creates, and checks that an upgrade leaves them as they are. */
final class UpgradeWorkload {
  static final int PORT = 8080;

  private static final int EXTRA_SERVICES = Boolean.getBoolean("meshd.long") ? 40 : 0;

  /** API paths that show what users create. */
  private static final List<String> API_PATHS =
      List.of("/swarm", "/networks", "/services", "/nodes", "/tasks", "/mesh/v1/endpoints");

  /** Fields that show the momentary state of an object and may change by themselves. */
  private static final Set<String> VOLATILE_FIELDS =
      Set.of("Version", "UpdatedAt", "Timestamp", "Message", "Leader", "Engine");

  private final ReleasedCluster nodes;
  private final Cluster cluster;
  private final ServiceCommands services;

  /** The node with a label and an endpoint. */
  private final String other;

  private Set<String> recordedLines = Set.of();
  private Set<String> recordedTasks = Set.of();
  private String recordedOutput = "";

  /** Creates one object of each kind, with options that are stored in fields of their own. */
  UpgradeWorkload(ReleasedCluster nodes) throws Exception {
    this.nodes = nodes;
    this.cluster = nodes.cluster();
    this.services = new ServiceCommands(cluster);
    this.other = nodes.nodes().size() > 1 ? "n2" : "n1";
    // 0.1 refuses an update if the node's status has changed since it was read.
    await().untilAsserted(() -> released("node update --label-add rack=a " + other));
    released("network create --driver overlay --subnet 10.77.0.0/24 --label team=red plain");
    released("network create --driver overlay --opt encrypted secret");
    released("network create --driver overlay --ipv6 --attachable six");
    String page = Cluster.pageServer();
    createService(
        "web --network plain --replicas 3 --label tier=back -p " + PORT + ":80", page, "80");
    createService(
        "pair --network secret --network six --mode global --endpoint-mode dnsrr"
            + " --publish mode=host,published=8090,target=80",
        page,
        "80");
    for (int i = 0; i < EXTRA_SERVICES; i++) {
      createService("more" + i + " --network plain", "sleep", "1000000");
      services.awaitConverged("more" + i);
    }
    services.awaitConverged("web", "pair");
    released("service update -d --label-add tier=front web");
    cluster.sh(other, "ip netns add box && ip -n box link set lo up");
    nodes.released(other, "endpoint", "attach", "--network", "six", "--netns", "/run/netns/box");
    nodes.nodes().forEach(node -> cluster.awaitPage(node, PORT));
  }

  /** Runs the released meshctl on n1; {@code words} are split at spaces, {@code rest} is not. */
  String released(String words, String... rest) throws Exception {
    List<String> all = new ArrayList<>(List.of(words.split(" ", -1)));
    all.addAll(List.of(rest));
    return nodes.released("n1", all.toArray(String[]::new));
  }

  void createService(String nameAndOptions, String... command) throws Exception {
    released("service create -d --runtime process --name " + nameAndOptions, command);
  }

  /** Records what {@link #assertUnchanged} compares with. */
  void record() throws Exception {
    assertNetworksWork();
    recordedLines = apiLines();
    recordedTasks = tasksOfRecordedServices();
    recordedOutput = releasedOutput();
  }

  /**
   * Asserts that every recorded value is shown again, that the services have the same tasks with
   * the same processes, and that the networks work. New fields and objects are allowed.
   */
  void assertUnchanged() {
    await()
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(
            () -> {
              Set<String> missing = new TreeSet<>(recordedLines);
              missing.removeAll(apiLines());
              assertEquals(recordedTasks, tasksOfRecordedServices(), "no task is replaced");
              assertEquals(Set.of(), missing);
            });
    assertNetworksWork();
  }

  /** A node reports its new version a moment after its start, and services change only then. */
  void assertServicesCanChange() {
    await().untilAsserted(() -> cluster.meshctl("n1", "service", "scale", "-d", "web=5").orFail());
    services.awaitRunning("web", 5);
  }

  /** Asserts that the released meshctl prints the same, and can still change a service. */
  void assertReleasedMeshctlWorks() throws Exception {
    await().untilAsserted(() -> assertEquals(recordedOutput, releasedOutput()));
    released("service rollback -d web");
    assertEquals("back", services.inspect("web", "{{.Spec.Labels.tier}}"));
    released("service scale -d web=2");
    services.awaitRunning("web", 2);
  }

  private String releasedOutput() throws Exception {
    return String.join(
        "\n",
        released("service ls"),
        nodes.released(other, "endpoint", "ls"),
        released(
            "network inspect plain secret six --format",
            "{{.Id}} {{json .IPAM}} {{json .Options}} {{json .Labels}}"));
  }

  private Set<String> tasksOfRecordedServices() {
    Set<String> ids = new TreeSet<>();
    for (JsonNode task : ask("n1", "/tasks")) {
      String service = task.path("ServiceID").asText();
      if (recordedLines.contains("n1/services/%s/ID = \"%s\"".formatted(service, service))) {
        ids.add(task.path("ID").asText());
      }
    }
    return ids;
  }

  /** Asserts that tasks reach the next node's task on the encrypted and on the IPv6 network. */
  private void assertNetworksWork() {
    List<Task> tasks = services.awaitRunning("pair", nodes.nodes().size());
    for (int i = 0; i < tasks.size(); i++) {
      Task from = tasks.get(i);
      Task to = tasks.get((i + 1) % tasks.size());
      List<String> addresses = addresses(to);
      assertEquals(3, addresses.size(), "two of IPv4, one of IPv6: " + addresses);
      for (String address : addresses) {
        await(from.node() + " to " + to.node() + " at " + address)
            .pollDelay(Duration.ZERO)
            .until(() -> services.exec(from, "ping", "-c1", "-W2", address).ok());
      }
    }
  }

  private List<String> addresses(Task task) {
    List<String> all = new ArrayList<>();
    for (JsonNode attachment : ask("n1", "/tasks/" + task.id()).path("NetworksAttachments")) {
      attachment.path("Addresses").forEach(a -> all.add(a.asText()));
      if (attachment.has("IPv6Address")) {
        all.add(attachment.path("IPv6Address").asText());
      }
    }
    return all.stream().map(address -> address.replaceFirst("/.*", "")).toList();
  }

  void assertVolumeWaitHasNoLimit() {
    await()
        .untilAsserted(() -> assertEquals("", ask("n1", "/swarm").at("/Spec/VolumeWait").asText()));
  }

  private JsonNode ask(String node, String path) {
    return new NodeApi(cluster.state(), node).get(path);
  }

  /** A line for every value of the API, for example {@code n1/networks/ID/Name = "plain"}. */
  private Set<String> apiLines() {
    Set<String> lines = new TreeSet<>();
    for (String node : nodes.managers()) {
      API_PATHS.forEach(path -> addLines(lines, node + path, ask(node, path)));
    }
    // 0.8's default of five minutes becomes no limit once all managers are upgraded.
    lines.removeIf(line -> line.endsWith("/Spec/VolumeWait = 300000000000"));
    return lines;
  }

  private static void addLines(Set<String> lines, String path, JsonNode value) {
    if (value.isArray()) {
      for (int i = 0; i < value.size(); i++) {
        JsonNode id = value.get(i).path("ID");
        id = id.isMissingNode() ? value.get(i).path("Id") : id;
        addLines(lines, path + "/" + (id.isTextual() ? id.asText() : i), value.get(i));
      }
    } else if (value.isObject()) {
      // Up to 0.6, a task that had ended still showed its PID.
      if (value.path("State").asText().matches("complete|shutdown|failed")
          && value.path("ContainerStatus") instanceof ObjectNode container) {
        container.put("PID", 0);
      }
      value
          .properties()
          .forEach(
              field -> {
                if (!VOLATILE_FIELDS.contains(field.getKey())) {
                  addLines(lines, path + "/" + field.getKey(), field.getValue());
                }
              });
    } else {
      // Earlier releases list a task's IPv6 address second among its Addresses.
      lines.add(path.replaceFirst("/Addresses/1$", "/IPv6Address") + " = " + value);
    }
  }
}
