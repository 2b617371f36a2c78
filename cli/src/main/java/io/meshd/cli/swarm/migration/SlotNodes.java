package io.meshd.cli.swarm.migration;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Containers;
import io.meshd.api.SourceKind;
import io.meshd.api.TaskState;
import io.meshd.api.settings.DisposableData;
import io.meshd.cli.http.ApiClient;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nodes on which the slots of a Docker Swarm's service have their data. The Swarm's task list
 * tells where each slot ran last. It forgets slots that were scaled down, and files of meshctl 0.1
 * and 0.2 have no tasks: such a slot waits, unless only one node can have run it.
 */
final class SlotNodes {
  /** Stands for a node that is not known. No node has this hostname, so the slot waits. */
  static final String UNKNOWN = "(unknown)";

  /** Keeps a corrupt number of replicas from exhausting the memory. */
  private static final int MAX_SLOTS = 10_000;

  /** Hostnames by the slots' numbers in meshd; empty for a service without local data. */
  final SortedMap<Long, String> hostnames = new TreeMap<>();

  private final ImportFile swarm;
  private final JsonNode service;
  private final JsonNode spec;
  private final List<String> earlier = new ArrayList<>();

  /** Whether a slot waits for its node. Readers, and replicas that share a volume, do not. */
  private final boolean held;

  /** {@code spec}: the one to import, before a hold scales it to 0. */
  SlotNodes(JsonNode service, JsonNode spec, ImportFile swarm) {
    this.swarm = swarm;
    this.service = service;
    this.spec = spec;
    List<Containers.Mount> sources = localSources();
    held =
        sources.stream().anyMatch(mount -> isOwn(mount) && !Boolean.TRUE.equals(mount.readOnly()));
    if (sources.isEmpty()) {
      return;
    }
    boolean numbered = ServiceProgress.usesSlotNumbers(spec);
    List<List<JsonNode>> slots = slots();
    long lastActive = 0;
    for (List<JsonNode> tasks : slots) {
      long number = numbered ? tasks.getFirst().path("Slot").asLong() : hostnames.size() + 1;
      // meshd starts the lowest slots that have a node, so a removed one must not precede others.
      if (!isRemoved(tasks) || number > lastActive) {
        hostnames.put(number, nodeOf(tasks));
      }
      lastActive = isRemoved(tasks) ? lastActive : Math.max(lastActive, number);
    }
    for (long number = 1; hostnames.size() < Math.clamp(replicas(), 1, MAX_SLOTS); number++) {
      hostnames.putIfAbsent(number, onlyPossibleNode());
    }
  }

  private long replicas() {
    return spec.at("/Mode/Replicated/Replicas").asLong(1);
  }

  /** The named volumes, and the writable directories that no other replica has. */
  private List<Containers.Mount> localSources() {
    Map<String, String> labels = new TreeMap<>();
    spec.path("Labels").forEachEntry((key, value) -> labels.put(key, value.asText()));
    if (DisposableData.isSet(labels)
        || spec.path("Mode").has("Global")
        || spec.path("Mode").has("GlobalJob")) {
      return List.of();
    }
    return spec.at("/TaskTemplate/ContainerSpec/Mounts")
        .valueStream()
        .filter(JsonNode::isObject)
        .map(mount -> ApiClient.convert(mount, Containers.Mount.class))
        .filter(this::isLocal)
        .toList();
  }

  private boolean isOwn(Containers.Mount mount) {
    return replicas() <= 1 || String.valueOf(mount.source()).contains(".Task.Slot");
  }

  private boolean isLocal(Containers.Mount mount) {
    SourceKind kind = SourceKind.of(mount);
    return kind.isLocal()
        && (isOwn(mount) || kind == SourceKind.VOLUME)
        && (kind.isNamedVolume() || SourceKind.writesData(mount));
  }

  /** The tasks of each slot. The slots that should run come first, and the removed ones last. */
  private List<List<JsonNode>> slots() {
    Map<Long, List<JsonNode>> bySlot =
        swarm
            .tasksOf(service)
            .collect(
                Collectors.groupingBy(
                    task -> task.path("Slot").asLong(), TreeMap::new, Collectors.toList()));
    return bySlot.values().stream()
        .sorted(
            Comparator.comparing(SlotNodes::isRemoved)
                .thenComparing(tasks -> tasks.stream().noneMatch(ServiceProgress::isActive)))
        .toList();
  }

  private static boolean isRemoved(List<JsonNode> tasks) {
    return tasks.stream()
        .allMatch(task -> TaskState.REMOVE.matches(task.path("DesiredState").asText()));
  }

  private String nodeOf(List<JsonNode> tasks) {
    List<String> newestFirst =
        tasks.stream()
            .filter(SlotNodes::hasRun)
            .sorted(
                Comparator.comparing(ServiceProgress::isActive)
                    .thenComparing(SlotNodes::time)
                    .reversed())
            .map(task -> hostname(task.path("NodeID").asText()))
            .toList();
    if (newestFirst.isEmpty()) {
      return onlyPossibleNode();
    }
    earlier.addAll(newestFirst);
    return newestFirst.getFirst();
  }

  /** A task that was shut down before it had a container has written nothing. */
  private static boolean hasRun(JsonNode task) {
    String state = task.at("/Status/State").asText();
    return TaskState.RUNNING.matches(state)
        || TaskState.COMPLETE.matches(state)
        || (Stream.of(TaskState.STARTING, TaskState.SHUTDOWN, TaskState.FAILED, TaskState.ORPHANED)
                .anyMatch(one -> one.matches(state))
            && !task.at("/Status/ContainerStatus/ContainerID").asText().isEmpty());
  }

  /** Files of meshctl 0.8 and earlier have only the time of the last status. */
  private static Instant time(JsonNode task) {
    try {
      return Instant.parse(task.path("CreatedAt").asText(task.at("/Status/Timestamp").asText()));
    } catch (DateTimeParseException _) {
      return Instant.EPOCH;
    }
  }

  /** Unknown if the node was removed, or another ready one has its hostname. */
  private String hostname(String nodeId) {
    Optional<String> hostname = swarm.hostname(nodeId).filter(name -> !name.isEmpty());
    boolean ambiguous =
        swarm
            .nodes()
            .filter(node -> !node.path("ID").asText().equals(nodeId))
            .filter(node -> node.at("/Status/State").asText().equals("ready"))
            .anyMatch(node -> hostname.equals(Optional.of(ClusterObjects.hostname(node))));
    return ambiguous ? UNKNOWN : hostname.orElse(UNKNOWN);
  }

  private String onlyPossibleNode() {
    JsonNode constraints = spec.at("/TaskTemplate/Placement/Constraints");
    List<JsonNode> possible =
        swarm
            .nodes()
            .filter(node -> constraints.valueStream().allMatch(one -> mayMatch(node, one.asText())))
            .toList();
    return possible.size() == 1 ? hostname(possible.getFirst().path("ID").asText()) : UNKNOWN;
  }

  /** Understands only {@code ==} on a node's ID, hostname, role and labels. */
  private static boolean mayMatch(JsonNode node, String constraint) {
    String[] sides = constraint.strip().split("\\s*==\\s*", 2);
    JsonNode value =
        switch (sides[0]) {
          case "node.id" -> node.path("ID");
          case "node.hostname" -> node.at("/Description/Hostname");
          case "node.role" -> node.at("/Spec/Role");
          case String key when key.startsWith("node.labels.") ->
              node.at("/Spec/Labels").path(key.substring("node.labels.".length()));
          default -> null;
        };
    return sides.length < 2 || value == null || value.asText().equalsIgnoreCase(sides[1]);
  }

  /** For a job, which is not imported: says where it has left data, or is empty. */
  String dataNote() {
    return earlier.isEmpty() ? "" : "; its data is on " + list(earlier.stream());
  }

  /** The {@link #hostnames} to store. A slot that does not wait needs a node that has joined. */
  Map<Long, String> homes(ClusterObjects here) {
    Map<Long, String> homes = new TreeMap<>(hostnames);
    homes.values().removeIf(node -> !held && here.nodesOf(node).findAny().isEmpty());
    return homes;
  }

  /** Says what stays where, and what waits. */
  List<String> notes(ClusterObjects here) {
    String name = spec.path("Name").asText();
    Map<String, List<String>> slots = new TreeMap<>();
    hostnames.forEach(
        (slot, node) -> slots.computeIfAbsent(node, _ -> new ArrayList<>()).add(name + "." + slot));
    List<String> notes = new ArrayList<>();
    slots.forEach((node, names) -> notes.add(note(node, names, here)));
    String others = list(earlier.stream().filter(node -> !hostnames.containsValue(node)));
    if (!others.isEmpty()) {
      notes.add("earlier tasks may have left other data on " + others);
    }
    return notes;
  }

  private String note(String node, List<String> slots, ClusterObjects here) {
    String names = String.join(", ", slots);
    if (here.nodesOf(node).findAny().isPresent()) {
      return "keeps %s on %s with its data".formatted(names, node);
    }
    String reason =
        node.equals(UNKNOWN)
            ? "the node with its data is not known"
            : node + ", which has its data, has not joined";
    return held
        ? "%s %s because %s; to start it with what a node has: meshctl service move --no-copy %s NODE"
            .formatted(names, slots.size() == 1 ? "waits" : "wait", reason, slots.getFirst())
        : "%s may start with an empty volume because %s".formatted(names, reason);
  }

  private static String list(Stream<String> nodes) {
    return nodes.distinct().sorted().collect(Collectors.joining(", "));
  }
}
