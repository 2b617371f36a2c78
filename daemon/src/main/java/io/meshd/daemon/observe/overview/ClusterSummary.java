package io.meshd.daemon.observe.overview;

import io.meshd.api.Overviews;
import io.meshd.api.Overviews.BackendReading;
import io.meshd.api.Overviews.BackendSummary;
import io.meshd.api.Overviews.Event;
import io.meshd.api.Overviews.Load;
import io.meshd.api.Overviews.Network;
import io.meshd.api.Overviews.Node;
import io.meshd.api.Overviews.Overview;
import io.meshd.api.Overviews.Port;
import io.meshd.api.Overviews.PortReading;
import io.meshd.api.Overviews.Protection;
import io.meshd.api.Overviews.Reading;
import io.meshd.api.Overviews.Service;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.TaskState;
import io.meshd.api.Traffic.Drop;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Combines the state with the nodes' readings into an overview. Pure. */
final class ClusterSummary {

  private final ClusterView view;
  private final Verdicts verdicts;
  private final ClusterState state;
  private final Map<String, LastReading<Reading>> lastReadings;

  /** Tasks by service ID, without {@link #isLost lost} ones. */
  private final Map<String, List<TaskRecord>> tasks = new HashMap<>();

  /** By service ID and slot. */
  private final Map<String, TaskRecord> lastEnded = new HashMap<>();

  /** Number of tasks that run, by node ID. */
  private final Map<String, Integer> startedTasks = new HashMap<>();

  /** Number of tasks and endpoints, by network ID. */
  private final Map<String, Integer> attached = new HashMap<>();

  /** Sums over all nodes, by backend ID. */
  private final Map<String, Load> loads = new HashMap<>();

  private final Map<String, Integer> ejected = new HashMap<>();
  private final Map<String, Load> ports = new HashMap<>();
  private final Map<String, List<String>> refused = new HashMap<>();

  /** Hostnames by port, and by the problem that they report. */
  private final Map<String, Map<String, Set<String>>> failing = new HashMap<>();

  /** By floating address, the IDs of the nodes that any current reading names as holders. */
  private final Map<String, Set<String>> holders = new HashMap<>();

  private final List<Drop> denied = new ArrayList<>();
  private final Map<String, List<Protection>> protections;

  ClusterSummary(ClusterView view, Protections protections) {
    this.view = view;
    state = view.state();
    lastReadings = view.readings();
    verdicts = new Verdicts(view);
    this.protections = protections.of(state);
    state.tasks().values().forEach(this::add);
    state.endpoints().values().forEach(endpoint -> countAttached(endpoint.attachment()));
    lastReadings.forEach(
        (id, last) -> {
          if (last.reading() != null) {
            add(id, last.reading());
            if (last.silent() == null && !isDown(id)) {
              addHolders(last.reading());
            }
          }
        });
  }

  private boolean isDown(String nodeId) {
    NodeRecord node = state.nodes().get(nodeId);
    return node != null && node.lost();
  }

  /**
   * Whether the task was lost with its node and has been replaced. The state keeps it as running
   * for a day, in case the node comes back.
   */
  private boolean isLost(TaskRecord task) {
    return isDown(task.nodeId()) && !task.status().state().terminal() && !task.wanted();
  }

  private void add(TaskRecord task) {
    if (isLost(task)) {
      return;
    }
    tasks.computeIfAbsent(task.serviceId(), id -> new ArrayList<>()).add(task);
    if (task.status().state().terminal()) {
      lastEnded.merge(
          task.serviceId() + slotKey(task),
          task,
          BinaryOperator.maxBy(Comparator.comparing(TaskRecord::createdAt)));
    }
    if (task.status().started() && !verdicts.isUnknown(task)) {
      startedTasks.merge(task.nodeId(), 1, Integer::sum);
    }
    if (task.reachable()) {
      task.attachments().forEach(this::countAttached);
    }
  }

  private void countAttached(Attachment attachment) {
    attached.merge(attachment.networkId(), 1, Integer::sum);
  }

  /** Adds a node's last reading; of a node that is down, only the totals. */
  private void add(String nodeId, Reading reading) {
    boolean down = isDown(nodeId);
    denied.addAll(Objects.requireNonNullElse(reading.denied(), List.of()));
    for (BackendReading backend : reading.backends()) {
      loads.merge(backend.id(), down ? totals(backend.load()) : backend.load(), Load::plus);
      ejected.merge(backend.id(), backend.ejected() && !down ? 1 : 0, Integer::sum);
    }
    for (PortReading port : reading.ports()) {
      ports.merge(port.port(), down ? totals(port.load()) : port.load(), Load::plus);
      if (!port.bound() && !down) {
        refused.computeIfAbsent(port.port(), p -> new ArrayList<>()).add(state.hostname(nodeId));
      }
      if (port.problem() != null && !down) {
        failing
            .computeIfAbsent(port.port(), _ -> new TreeMap<>())
            .computeIfAbsent(port.problem(), _ -> new TreeSet<>())
            .add(state.hostname(nodeId));
      }
    }
  }

  private void addHolders(Reading reading) {
    Map<String, List<String>> seen = reading.holders();
    if (seen != null) {
      seen.forEach((ip, ids) -> holders.computeIfAbsent(ip, _ -> new HashSet<>()).addAll(ids));
    }
  }

  private static Load totals(Load load) {
    return new Load(0, load.begun(), load.failed(), load.received(), load.sent());
  }

  /**
   * @param self ID of the manager that is asked
   * @param leader control address of the leader, or null while it is unknown
   * @param events newest first
   */
  Overview of(String self, @Nullable String leader, List<Event> events, long unixMillis) {
    return new Overview(
        unixMillis,
        state.hostname(self),
        state.clusterId(),
        state.version(),
        sorted(state.nodes().values(), NodeRecord::hostname).map(n -> node(n, leader)).toList(),
        new NodeLinks(state, lastReadings).edges(verdicts),
        sorted(state.networks().values(), NetworkRecord::name).map(this::network).toList(),
        sorted(state.services().values(), ServiceRecord::name).map(this::service).toList(),
        events,
        NodeReading.newest(denied, unixMillis),
        map(),
        view.findings(),
        view.staleMillis());
  }

  private Overviews.ServiceMap map() {
    List<Overviews.Link> links = new ArrayList<>();
    Map<String, String> missing = new TreeMap<>();
    lastReadings.forEach(
        (id, last) -> {
          List<Overviews.Link> reported = last.reading() == null ? null : last.reading().links();
          if (last.silent() == null && reported != null) {
            reported.stream().limit(Overviews.Link.LIMIT).forEach(links::add);
            if (reported.size() >= Overviews.Link.LIMIT) {
              missing.put(state.hostname(id), "it has too many links");
            }
          } else if (!isDown(id)) {
            missing.put(
                state.hostname(id),
                last.silent() == null ? "it has reported none" : "it does not respond");
          }
        });
    return new Overviews.ServiceMap(Overviews.Link.merge(links), missing);
  }

  private static <T> Stream<T> sorted(Collection<T> all, Function<T, String> name) {
    return all.stream().sorted(Comparator.comparing(name));
  }

  private Node node(NodeRecord node, @Nullable String leader) {
    LastReading<Reading> last =
        lastReadings.getOrDefault(node.id(), new LastReading<>(null, 0, "not polled yet"));
    Reading reading = last.reading();
    return new Node(
        node.id(),
        node.hostname(),
        node.vtep(),
        node.spec().role(),
        node.controlAddress().equals(leader),
        node.spec().availability(),
        node.status().name().toLowerCase(Locale.ROOT),
        last.silent(),
        reading == null ? null : last.ageMillis(),
        startedTasks.getOrDefault(node.id(), 0),
        reading == null ? Map.of() : reading.counters(),
        verdicts.ofNode(node, last.silent() == null));
  }

  private Network network(NetworkRecord network) {
    List<String> subnets = new ArrayList<>();
    network.subnets().forEach(subnet -> subnets.add(subnet.subnet()));
    if (network.ipv6() != null) {
      subnets.add(network.ipv6().subnet());
    }
    return new Network(
        network.id(),
        network.name(),
        subnets,
        network.encrypted(),
        network.ingress(),
        attached.getOrDefault(network.id(), 0));
  }

  private Service service(ServiceRecord service) {
    Services.Balancing balancing = ServiceSpecs.balancing(service.spec());
    List<TaskRecord> shown = tasksToShow(service);
    List<BackendSummary> backends = new ArrayList<>();
    shown.forEach(task -> backends.add(backend(task, balancing)));
    sorted(state.endpoints().values(), EndpointRecord::name)
        .filter(endpoint -> service.id().equals(endpoint.serviceId()))
        .forEach(endpoint -> backends.add(backend(endpoint, balancing)));
    boolean global = ServiceSpecs.global(service.spec());
    long running =
        shown.stream().filter(task -> task.serving() && !verdicts.isUnknown(task)).count();
    boolean runs =
        backends.stream().anyMatch(one -> one.result() != null && !one.result().faulty());
    return new Service(
        service.id(),
        service.name(),
        image(service.spec().taskTemplate()),
        global,
        global || ServiceSpecs.job(service.spec())
            ? shown.stream().filter(task -> task.desiredState() == TaskState.RUNNING).count()
            : ComposeLabels.isStopped(service.spec()) ? 0 : ServiceSpecs.replicas(service.spec()),
        running,
        ServiceSpecs.networks(service.spec()).stream()
            .map(network -> state.networks().get(network.target()))
            .filter(Objects::nonNull)
            .map(NetworkRecord::name)
            .toList(),
        service.updateStatus() == null ? null : service.updateStatus().state(),
        service.ports().stream().flatMap(port -> rows(service, port, runs)).toList(),
        backends,
        protections.get(service.name()),
        service.spec().labels() == null
            ? null
            : service.spec().labels().get(SpecOutline.STACK_LABEL),
        verdicts.ofService(service, runs));
  }

  /**
   * The tasks to show, sorted by slot: those that run or should run. For a slot without one, the
   * last task if it ended by itself, since it says why there is no other.
   */
  private List<TaskRecord> tasksToShow(ServiceRecord service) {
    Map<String, TaskRecord> last = new HashMap<>();
    List<TaskRecord> shown = new ArrayList<>();
    for (TaskRecord task : tasks.getOrDefault(service.id(), List.of())) {
      if (isLive(task)) {
        shown.add(task);
      }
      last.merge(slotKey(task), task, (a, b) -> a.createdAt().compareTo(b.createdAt()) < 0 ? b : a);
    }
    last.values().stream()
        .filter(task -> !isLive(task) && task.status().state().endedByItself())
        .forEach(shown::add);
    shown.sort(Comparator.comparingLong(TaskRecord::slot).thenComparing(TaskRecord::id));
    return shown;
  }

  private static String slotKey(TaskRecord task) {
    return task.slot() > 0 ? Long.toString(task.slot()) : task.nodeId();
  }

  private static boolean isLive(TaskRecord task) {
    return !task.status().state().terminal() || task.wanted();
  }

  /** The image, or a process' program without its arguments, which may be secret. */
  private static String image(Services.TaskSpec task) {
    Services.ContainerSpec container = task.containerSpec();
    if (container.image() != null) {
      return container.image();
    }
    return Stream.of(container.command(), container.args())
        .filter(Objects::nonNull)
        .flatMap(List::stream)
        .findFirst()
        .orElse("");
  }

  /** A port has a row for each of its floating addresses. */
  private Stream<Port> rows(ServiceRecord service, Services.PortConfig port, boolean runs) {
    List<String> floating = FloatingIps.of(port);
    if (!floating.isEmpty()) {
      return floating.stream()
          .map(address -> port(service, port, FloatingIps.portName(address, port), address, runs));
    }
    int published = ServiceSpecs.publishedPort(port);
    String number = (published == 0 ? "*" : published) + "/" + ServiceSpecs.protocol(port);
    return Stream.of(
        port(
            service,
            port,
            port.hostIp() == null ? number : port.hostIp() + ":" + number,
            null,
            runs));
  }

  private Port port(
      ServiceRecord service,
      Services.PortConfig port,
      String name,
      @Nullable String floating,
      boolean runs) {
    Set<String> heldBy = floating == null ? null : holders.get(floating);
    boolean host = ServiceSpecs.host(port);
    Map<String, Set<String>> problems = host ? null : failing.get(name);
    return new Port(
        name,
        port.targetPort(),
        host ? "host" : "ingress",
        host ? Load.NONE : ports.getOrDefault(name, Load.NONE),
        host ? List.of() : refused.getOrDefault(name, List.of()).stream().sorted().toList(),
        heldBy == null ? null : heldBy.stream().map(id -> state.hostname(id)).sorted().toList(),
        problems == null
            ? null
            : problems.entrySet().stream()
                .map(each -> new Overviews.PortFault(each.getKey(), List.copyOf(each.getValue())))
                .toList(),
        verdicts.ofPort(service, name, floating, runs));
  }

  private BackendSummary backend(TaskRecord task, Services.Balancing balancing) {
    NodeRecord node = state.nodes().get(task.nodeId());
    return new BackendSummary(
        task.id(),
        task.shortName(state.nodes()),
        task.nodeId(),
        stateOf(task),
        task.status().timestamp(),
        task.serving() && node != null && node.up(),
        task.attachments().stream().map(Attachment::address).toList(),
        weight(balancing, node),
        loads.getOrDefault(task.id(), Load.NONE),
        ejected.getOrDefault(task.id(), 0),
        task.status().err() != null || task.serving() || task.draining()
            ? task.status().err()
            : lastFailure(task),
        verdicts.ofTask(task, ejected.getOrDefault(task.id(), 0) > 0));
  }

  private String stateOf(TaskRecord task) {
    if (verdicts.isUnknown(task)) {
      return "unknown";
    }
    if (verdicts.isPaused(task)) {
      return "paused";
    }
    return task.draining() ? "draining" : task.status().shown().word();
  }

  /** Why the task before this one in its slot has failed, or null. */
  private @Nullable String lastFailure(TaskRecord task) {
    TaskRecord before = lastEnded.get(task.serviceId() + slotKey(task));
    return before == null || before.status().err() == null
        ? null
        : "the last task failed: " + before.status().err();
  }

  private BackendSummary backend(EndpointRecord endpoint, Services.Balancing balancing) {
    NodeRecord node = state.nodes().get(endpoint.nodeId());
    return new BackendSummary(
        endpoint.id(),
        endpoint.name(),
        endpoint.nodeId(),
        TaskState.RUNNING.word(),
        endpoint.createdAt(),
        node != null && node.up(),
        List.of(endpoint.attachment().address()),
        weight(balancing, node),
        loads.getOrDefault(endpoint.id(), Load.NONE),
        ejected.getOrDefault(endpoint.id(), 0),
        null,
        verdicts.ofEndpoint(node != null && node.up()));
  }

  private static int weight(Services.Balancing balancing, @Nullable NodeRecord node) {
    return node == null ? ServiceSpecs.DEFAULT_WEIGHT : ServiceSpecs.weight(balancing, node);
  }
}
