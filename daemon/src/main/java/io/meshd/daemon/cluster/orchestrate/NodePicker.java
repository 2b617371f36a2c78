package io.meshd.daemon.cluster.orchestrate;

import com.google.common.collect.Comparators;
import io.meshd.api.DiskLevel;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.EngineFeature;
import io.meshd.daemon.state.EnginePlugins;
import io.meshd.daemon.state.GenericResources;
import io.meshd.daemon.state.HostAccessCheck;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Picks the node for the next task. Among suitable nodes it avoids those with a full disk, then
 * follows the placement preferences, then avoids nodes with many {@link RecentFailures} of the
 * service's tasks, then those with a nearly full disk, then prefers the fewest tasks of the
 * service, the fewest failures, an {@link ImagePull}, the fewest tasks, and the lowest ID. Tasks
 * placed by this picker count too. A node whose check throws an exception is unsuitable.
 */
final class NodePicker {
  private final ClusterState state;
  private final Instant now;
  private final NodeLoads loads;
  private final RemovedPorts removedPorts;
  private final RecentFailures recentFailures;

  /** The load of tasks that this picker has placed and that the state does not have yet. */
  private final NodeLoads placed = new NodeLoads();

  /** Recent failures of each service's tasks, by service ID. */
  private final Map<String, RecentFailures.Counts> failures = new HashMap<>();

  // Made when the first task needs a node: most decisions place none.
  private @Nullable List<NodeRecord> nodes;

  /** Host-mode ports in use, by node, protocol and number. */
  private @Nullable Map<String, List<Services.PortConfig>> hostPorts;

  /** Number of places that ending tasks leave to their successors, by service and node. */
  private final Map<String, Integer> keptPlaces = new HashMap<>();

  private Wait wait = Wait.NOTHING;
  private boolean hasPlaced;
  private @Nullable NodeError error;

  /** The last task without a node. Equal tasks get none, because loads only grow in a decision. */
  private @Nullable Unplaced unplaced;

  /** What must change before a task without a node can get one, or another explanation. */
  enum Wait {
    NOTHING,
    /** A node or a network. */
    NODES,
    /** Those, or what other tasks use on the nodes. */
    LOADS,
    ANYTHING
  }

  private record Unplaced(String serviceId, Services.TaskSpec task, Choice choice) {}

  /** An exception while a node was checked. */
  record NodeError(String nodeId, RuntimeException cause) {
    String text() {
      return "internal error for node " + nodeId + ": " + cause;
    }
  }

  /**
   * @param nodeId empty when no node is suitable
   * @param why Swarm's explanation when no node is suitable, or null
   */
  record Choice(String nodeId, @Nullable String why) {}

  /** {@code loads}: of the same state. */
  NodePicker(
      ClusterState state,
      Instant now,
      NodeLoads loads,
      RemovedPorts removedPorts,
      RecentFailures recentFailures) {
    this.state = state;
    this.now = now;
    this.loads = loads;
    this.removedPorts = removedPorts;
    this.recentFailures = recentFailures;
  }

  private List<NodeRecord> nodes() {
    List<NodeRecord> sorted = nodes;
    if (sorted == null) {
      sorted =
          state.nodes().values().stream().sorted(Comparator.comparing(NodeRecord::id)).toList();
      nodes = sorted;
    }
    return sorted;
  }

  /**
   * The requirements of a task on its node.
   *
   * @param task its own spec, which may be older than the service's
   */
  private record Demand(
      ServiceRecord service,
      Services.TaskSpec task,
      ServiceSpecs.Reserved reserved,
      Map<String, Long> genericResources,
      List<Services.PortConfig> hostPorts,
      List<Nodes.EnginePlugin> plugins,
      @Nullable EngineFeature engineFeature) {

    Services.@Nullable Placement placement() {
      return service.spec().taskTemplate().placement();
    }
  }

  private Demand demand(ServiceRecord service, Services.TaskSpec task) {
    return new Demand(
        service,
        task,
        ServiceSpecs.reserved(task),
        GenericResources.reserved(task),
        fixedHostPorts(service.ports()),
        EnginePlugins.required(task),
        ServiceSpecs.container(service.spec()) ? EngineFeature.newestRequired(task) : null);
  }

  private boolean fits(Demand demand, NodeRecord node) {
    String id = node.id();
    return loads
            .reserved(id)
            .plus(placed.reserved(id))
            .fits(demand.reserved, node.description().resources())
        && demand.genericResources.entrySet().stream()
            .allMatch(
                wanted ->
                    ServiceSpecs.Reserved.fits(
                        loads.genericResources(id, wanted.getKey())
                            + placed.genericResources(id, wanted.getKey()),
                        wanted.getValue(),
                        GenericResources.count(node, wanted.getKey())));
  }

  /**
   * Collects the host-mode ports in use: a task holds them until it ends, whatever its service
   * does. One that runs has reported them; one that does not run yet gets those of its service. On
   * the host's network a task opens them itself and never reports them. Only a service with such
   * ports pays for the walk through all tasks.
   */
  private Map<String, List<Services.PortConfig>> hostPorts() {
    Map<String, List<Services.PortConfig>> all = hostPorts;
    if (all == null) {
      all = new HashMap<>();
      hostPorts = all;
      for (TaskRecord task : state.tasks().values()) {
        if (task.nodeId().isEmpty() || task.status().state().terminal()) {
          continue;
        }
        List<Services.PortConfig> ports = task.status().hostPorts();
        ServiceRecord service = state.services().get(task.serviceId());
        if (ports != null) {
          takePorts(ports, task.nodeId());
        } else if (ServiceSpecs.onHostNetwork(task.spec())) {
          List<Services.PortConfig> opened =
              service == null ? removedPorts.of(task) : service.portsOf(task);
          takePorts(fixedHostPorts(opened), task.nodeId());
        } else if (service != null && task.status().state() != TaskState.RUNNING) {
          takePorts(fixedHostPorts(service.portsOf(task)), task.nodeId());
        }
      }
    }
    return all;
  }

  private void takePorts(List<Services.PortConfig> ports, String nodeId) {
    ports.forEach(
        port ->
            hostPorts().computeIfAbsent(portKey(nodeId, port), key -> new ArrayList<>()).add(port));
  }

  private static List<Services.PortConfig> fixedHostPorts(List<Services.PortConfig> ports) {
    return ports.stream()
        .filter(ServiceSpecs::host)
        .filter(port -> ServiceSpecs.publishedPort(port) != 0)
        .toList();
  }

  private static String portKey(String nodeId, Services.PortConfig port) {
    return nodeId + "/" + ServiceSpecs.protocol(port) + "/" + ServiceSpecs.publishedPort(port);
  }

  private boolean isTaken(String nodeId, Services.PortConfig port) {
    return hostPorts().getOrDefault(portKey(nodeId, port), List.of()).stream()
        .anyMatch(other -> ServiceSpecs.shareAddress(other, port));
  }

  /** Nodes where a global service runs a task: ready, active and matching its constraints. */
  List<NodeRecord> eligible(ServiceRecord service) {
    return nodes().stream()
        .filter(NodePicker::available)
        .filter(node -> matchesOrFails(service, node))
        .toList();
  }

  /** Nodes that keep their tasks although they are not ready, and are eligible once they are. */
  List<NodeRecord> returning(ServiceRecord service) {
    return nodes().stream()
        .filter(node -> node.status() != NodeRecord.NodeState.READY)
        .filter(node -> node.status() != NodeRecord.NodeState.DOWN)
        .filter(node -> node.active())
        .filter(node -> matchesOrFails(service, node))
        .toList();
  }

  private static boolean matches(ServiceRecord service, NodeRecord node) {
    return Constraint.allMatch(Constraint.of(service.spec().taskTemplate()), node);
  }

  /** True after an exception too: the node's pending task then says that its check fails. */
  private boolean matchesOrFails(ServiceRecord service, NodeRecord node) {
    try {
      return matches(service, node);
    } catch (RuntimeException e) {
      error = new NodeError(node.id(), e);
      return true;
    }
  }

  private static boolean available(NodeRecord node) {
    return node.status() == NodeRecord.NodeState.READY && node.active();
  }

  /**
   * Picks the best node and counts the task there; explains if no node is suitable.
   *
   * @param task may be older than the service's spec, which then decides only on the placement
   * @param leaving tasks of the service that end as soon as the new one runs
   * @param avoided IDs of nodes that come last
   * @param previous ID of the node of the slot's last task, or empty
   */
  Choice pick(
      ServiceRecord service,
      Services.TaskSpec task,
      List<TaskRecord> leaving,
      Set<String> avoided,
      String previous) {
    if (unplaced != null && unplaced.serviceId.equals(service.id()) && unplaced.task.equals(task)) {
      return unplaced.choice;
    }
    Demand demand = demand(service, task);
    ToIntFunction<NodeRecord> staying = node -> tasksOf(service, node) - countOn(node, leaving);
    Map<Obstacle, Long> obstacles = new HashMap<>();
    List<NodeRecord> candidates = new ArrayList<>();
    for (NodeRecord node : nodes()) {
      Optional<Obstacle> obstacle = obstacle(demand, node);
      if (obstacle.isPresent()) {
        obstacles.merge(obstacle.get(), 1L, Long::sum);
      } else {
        candidates.add(node);
      }
    }
    if (candidates.isEmpty()) {
      Choice none = refuse(demand, obstacles);
      unplaced = new Unplaced(service.id(), task, none);
      return none;
    }
    return place(
        demand, Collections.min(candidates, order(service, staying, avoided, previous, "")).id());
  }

  private RecentFailures.Counts failuresOf(ServiceRecord service) {
    return failures.computeIfAbsent(service.id(), _ -> recentFailures.of(service, now));
  }

  /**
   * Puts the best node first.
   *
   * @param previous ID of a node whose nearly full disk does not count, so that an update does not
   *     gather all replicas on few nodes, or take one from its host port
   * @param present ID of a node that wins among equals
   */
  private Comparator<NodeRecord> order(
      ServiceRecord service,
      ToIntFunction<NodeRecord> staying,
      Set<String> avoided,
      String previous,
      String present) {
    RecentFailures.Counts failed = failuresOf(service);
    return Comparator.<NodeRecord, Boolean>comparing(node -> avoided.contains(node.id()))
        .thenComparing(node -> node.disk() == DiskLevel.FULL)
        .thenComparing(
            new SpreadOrder(service.spec().taskTemplate().placement(), nodes(), staying)
                .comparator())
        .thenComparing(node -> failed.avoids(node.id()))
        .thenComparing(node -> node.disk() == DiskLevel.LOW && !node.id().equals(previous))
        .thenComparingInt(staying)
        .thenComparingInt(node -> failed.suspicious(node.id()))
        .thenComparing(node -> !node.id().equals(present))
        .thenComparingInt(node -> EarlyPulls.rank(service, node))
        .thenComparingInt(this::allTasks);
  }

  /** The nodes that could take a task's replacement once it has ended, the best first. */
  List<NodeRecord> forReplacementOf(ServiceRecord service, @Nullable TaskRecord old) {
    wait = Comparators.max(wait, Wait.LOADS);
    Demand demand = demand(service, service.spec().taskTemplate());
    List<TaskRecord> leaving = old != null && old.reachable() ? List.of(old) : List.of();
    String oldNode = old == null ? "" : old.nodeId();
    return nodes().stream()
        .filter(
            node ->
                obstacle(demand, node)
                    .map(
                        found ->
                            countOn(node, leaving) > 0
                                && found.endsWithTask()
                                && matches(service, node))
                    .orElse(true))
        .sorted(
            order(
                service,
                node -> tasksOf(service, node) - countOn(node, leaving),
                Set.of(),
                oldNode,
                oldNode))
        .toList();
  }

  /**
   * Why the node could not take the service's new task once that one has ended; null if it could.
   */
  @Nullable String obstacleInPlaceOf(TaskRecord old, ServiceRecord service, NodeRecord node) {
    Demand demand = demand(service, service.spec().taskTemplate());
    List<Services.PortConfig> own =
        fixedHostPorts(Objects.requireNonNullElse(old.status().hostPorts(), service.portsOf(old)));
    Demand added =
        new Demand(
            service,
            demand.task,
            demand.reserved,
            demand.genericResources,
            demand.hostPorts.stream()
                .filter(
                    port ->
                        own.stream().noneMatch(held -> portKey("", held).equals(portKey("", port))))
                .toList(),
            demand.plugins,
            demand.engineFeature);
    loads.change(old, null);
    try {
      // A node that restarts its daemon is back soon.
      return obstacle(added, node.withStatus(NodeRecord.NodeState.READY))
          .map(found -> Obstacle.explain(Map.of(found, 1L), demand.engineFeature))
          .orElse(null);
    } finally {
      loads.change(null, old);
    }
  }

  /** See {@link RecentFailures#rejectedBy}. */
  Set<String> rejectedBy(TaskRecord task) {
    return recentFailures.rejectedBy(task);
  }

  /** See {@link RecentFailures#isFirst}. */
  boolean isFirstFailure(TaskRecord task, NodeRecord node) {
    return recentFailures.isFirst(task, node);
  }

  private int allTasks(NodeRecord node) {
    return loads.tasks(node.id()) + placed.tasks(node.id());
  }

  /** {@code leaving}: how many tasks of the service do not count on a node. */
  private Comparator<NodeRecord> crowding(
      ServiceRecord service, ToIntFunction<NodeRecord> leaving, boolean byTotals) {
    ToIntFunction<NodeRecord> staying = node -> tasksOf(service, node) - leaving.applyAsInt(node);
    return new SpreadOrder(service.spec().taskTemplate().placement(), nodes(), staying)
        .comparator()
        .thenComparingInt(staying)
        .thenComparingInt(node -> byTotals ? allTasks(node) - leaving.applyAsInt(node) : 0);
  }

  /** The ready and active nodes, those with most tasks of the service first. */
  List<NodeRecord> mostCrowded(ServiceRecord service) {
    return nodes().stream()
        .filter(NodePicker::available)
        .sorted(crowding(service, _ -> 0, true).reversed())
        .toList();
  }

  /**
   * The node that a task of {@code from} would get now, and counts it there; null unless that
   * spreads the service more evenly, or else, with {@code byTotals}, the tasks of all services.
   */
  @Nullable NodeRecord pickBetter(ServiceRecord service, NodeRecord from, boolean byTotals) {
    Demand demand = demand(service, service.spec().taskTemplate());
    ToIntFunction<NodeRecord> leaving = node -> node.id().equals(from.id()) ? 1 : 0;
    NodeRecord best =
        Collections.min(
            nodes().stream()
                .filter(node -> node.id().equals(from.id()) || obstacle(demand, node).isEmpty())
                .toList(),
            order(
                service,
                node -> tasksOf(service, node) - leaving.applyAsInt(node),
                Set.of(),
                from.id(),
                ""));
    if (crowding(service, leaving, byTotals).compare(best, from) >= 0) {
      return null;
    }
    var _ = place(demand, best.id());
    return best;
  }

  /** Checks the given node for a task of a global service; explains if it is unsuitable. */
  Choice pick(ServiceRecord service, NodeRecord node) {
    return pick(service, service.spec().taskTemplate(), node);
  }

  /** The same for any task that can have only this node. */
  Choice pick(ServiceRecord service, Services.TaskSpec task, NodeRecord node) {
    Demand demand = demand(service, task);
    Optional<Obstacle> obstacle = obstacle(demand, node);
    return obstacle.isPresent()
        ? refuse(demand, Map.of(obstacle.get(), 1L))
        : place(demand, node.id());
  }

  private Choice refuse(Demand demand, Map<Obstacle, Long> obstacles) {
    boolean competes =
        !demand.reserved.equals(new ServiceSpecs.Reserved(0, 0))
            || !demand.genericResources.isEmpty()
            || !demand.hostPorts.isEmpty();
    wait = Comparators.max(wait, competes ? Wait.LOADS : Wait.NODES);
    return new Choice("", Obstacle.explain(obstacles, demand.engineFeature));
  }

  /** Leaves a task without a node, until a change of the state ends the reason. */
  Choice postpone(String why) {
    watchEverything();
    return new Choice("", why);
  }

  /** Makes each change of the state look at the service again. */
  void watchEverything() {
    wait = Wait.ANYTHING;
  }

  /** What the tasks wait for that got no node since the last call. */
  Wait takeWait() {
    Wait was = wait;
    wait = Wait.NOTHING;
    return was;
  }

  boolean hasPlaced() {
    return hasPlaced;
  }

  /** The last exception since the last call; null for none. */
  @Nullable NodeError takeError() {
    NodeError was = error;
    error = null;
    return was;
  }

  private Choice place(Demand demand, String nodeId) {
    hasPlaced = true;
    placed.add(nodeId, demand.service.id(), demand.task);
    if (!demand.hostPorts.isEmpty()) {
      takePorts(demand.hostPorts, nodeId);
    }
    return new Choice(nodeId, null);
  }

  private int tasksOf(ServiceRecord service, NodeRecord node) {
    return loads.tasks(node.id(), service.id()) + placed.tasks(node.id(), service.id());
  }

  private static int countOn(NodeRecord node, List<TaskRecord> tasks) {
    return (int) tasks.stream().filter(task -> task.nodeId().equals(node.id())).count();
  }

  /** Keeps the place of an ending task for its successor, if replicas per node are limited. */
  void keepPlace(TaskRecord ending) {
    keptPlaces.merge(placeKey(ending.serviceId(), ending.nodeId()), 1, Integer::sum);
  }

  private static String placeKey(String serviceId, String nodeId) {
    return serviceId + "/" + nodeId;
  }

  private int placesInUse(ServiceRecord service, NodeRecord node) {
    return tasksOf(service, node) + keptPlaces.getOrDefault(placeKey(service.id(), node.id()), 0);
  }

  private Optional<Obstacle> obstacle(Demand demand, NodeRecord node) {
    try {
      return firstObstacle(demand, node);
    } catch (RuntimeException e) {
      error = new NodeError(node.id(), e);
      return Optional.of(Obstacle.ERROR);
    }
  }

  private Optional<Obstacle> firstObstacle(Demand demand, NodeRecord node) {
    if (!available(node)) {
      return Optional.of(Obstacle.UNAVAILABLE);
    }
    if (!fits(demand, node)) {
      return Optional.of(Obstacle.RESOURCES);
    }
    if (demand.plugins.stream().anyMatch(plugin -> EnginePlugins.lacks(node, plugin))) {
      return Optional.of(Obstacle.PLUGIN);
    }
    if (!matches(demand.service, node)) {
      return Optional.of(Obstacle.CONSTRAINTS);
    }
    if (!ImagePlatforms.include(demand.placement(), node.description().platform())) {
      return Optional.of(Obstacle.PLATFORM);
    }
    if (ServiceSpecs.container(demand.service.spec()) && !node.runsContainers()) {
      return Optional.of(Obstacle.NO_ENGINE);
    }

    if (node.belowVersionFloor()) {
      return Optional.of(Obstacle.OLD_MESHD);
    }
    if (demand.engineFeature != null && node.lacks(demand.engineFeature)) {
      return Optional.of(Obstacle.OLD_ENGINE);
    }

    if (HostAccessCheck.forbidsPrivileged(node, demand.task)) {
      return Optional.of(Obstacle.PRIVILEGED);
    }
    if (HostAccessCheck.forbidsDevice(node, demand.task)) {
      return Optional.of(Obstacle.DEVICES);
    }
    if (demand.hostPorts.stream().anyMatch(port -> isTaken(node.id(), port))) {
      return Optional.of(Obstacle.HOST_PORT);
    }
    Services.Placement placement = demand.placement();
    long maxReplicas =
        placement == null ? 0 : Objects.requireNonNullElse(placement.maxReplicas(), 0L);
    return maxReplicas > 0 && placesInUse(demand.service, node) >= maxReplicas
        ? Optional.of(Obstacle.MAX_REPLICAS)
        : Optional.empty();
  }
}
