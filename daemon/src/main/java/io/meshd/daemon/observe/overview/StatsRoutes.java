package io.meshd.daemon.observe.overview;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Paths;
import io.meshd.api.Stats;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.References;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.engine.ContainerUsage;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.process.ProcessUsage;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code GET /mesh/v1/stats} on any manager. Nodes measure only when they are asked. */
public final class StatsRoutes {
  private static final NodeCall<NodeCall.Nothing> CALL = NodeCall.of(Access.MANAGERS, "stats");

  /** Engines before 24.0.7 respond once a second, to all requests that are waiting by then. */
  private static final int CONCURRENT_TASKS = 256;

  /** Reading /proc occupies a carrier thread, which the daemon's other work needs too. */
  private static final Semaphore PROC_READERS = new Semaphore(4);

  private static final Duration LIMIT = Duration.ofSeconds(4);

  private final ClusterAccess cluster;
  private final NodeCall.Document<NodeCall.Nothing, Report> nodes;
  private final NodePoller<Report> poller;

  /** {@code problem}: why some tasks are missing, or null. */
  record Report(
      @JsonProperty("Tasks") Map<String, Stats.Usage> tasks,
      @JsonProperty("Problem") @Nullable String problem) {}

  public StatsRoutes(ClusterAccess cluster, WhileActive<TaskRuntime> tasks, Engine engine) {
    this.cluster = cluster;
    nodes =
        new NodeCall.Document<>(
            cluster, CALL, new TypeReference<>() {}, _ -> measure(tasks.require(), engine));
    poller = new NodePoller<>(node -> nodes.ask(node, NodeCall.Nothing.NOTHING));
  }

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "GET", Paths.STATS, this::respond);
    nodes.addTo(routes);
  }

  private static Report measure(TaskRuntime tasks, Engine engine) throws InterruptedException {
    Map<String, Stats.Usage> found = new HashMap<>();
    String problem = null;
    for (var answer :
        NodeRequests.ask(
            List.copyOf(tasks.ids()),
            CONCURRENT_TASKS,
            LIMIT,
            id -> usage(id, tasks.status(id), engine))) {
      if (answer.answer() == null) {
        problem = "cannot measure a task: " + answer.failure();
      } else {
        answer.answer().ifPresent(usage -> found.put(answer.target(), usage));
      }
    }
    return new Report(found, problem);
  }

  private static Optional<Stats.Usage> usage(String id, @Nullable TaskStatus status, Engine engine)
      throws IOException, InterruptedException {
    if (status == null || status.phase().terminal()) {
      return Optional.empty();
    }
    if (status.containerId() != null) {
      return Optional.of(ContainerUsage.of(engine, status.containerId()));
    }
    Integer pid = status.pid();
    if (pid == null) {
      return Optional.empty();
    }
    PROC_READERS.acquire();
    try {
      return Optional.of(ProcessUsage.of(id, pid));
    } finally {
      PROC_READERS.release();
    }
  }

  private void respond(Exchange exchange) throws InterruptedException {
    cluster.requireManager(exchange, ClusterAccess.WORKER);
    ClusterState state = cluster.control().state();
    String asked = exchange.query("services");
    List<String> services =
        asked == null
            ? List.of()
            : Stream.of(asked.split(",", -1)).map(name -> serviceId(state, name)).toList();
    Map<String, LastReading<Report>> readings;
    synchronized (poller) {
      readings = poller.ask(state, cluster.nodes());
    }
    Stats stats = new Stats(new ArrayList<>(), new TreeMap<>());
    for (TaskRecord task : state.tasks().values()) {
      NodeRecord node = state.nodes().get(task.nodeId());
      LastReading<Report> last = readings.get(task.nodeId());
      if (node == null
          || last == null
          || !(task.status().started() || task.status().shown() == TaskState.STARTING)
          || !(services.isEmpty() || services.contains(task.serviceId()))) {
        continue;
      }
      Report report =
          last.silent() == null && last.reading() != null
              ? last.reading()
              : new Report(Map.of(), last.silent());
      Stats.Usage usage = report.tasks.get(task.id());
      if (usage == null && report.problem != null) {
        stats.silent().put(node.hostname(), report.problem);
      }
      if (task.running() || !node.lost()) {
        stats
            .tasks()
            .add(new Stats.Entry(task.id(), task.shortName(state.nodes()), node.hostname(), usage));
      }
    }
    exchange.respond(200, stats);
  }

  private static String serviceId(ClusterState state, String name) {
    ServiceRecord service = References.find(state.services(), ServiceRecord::name, name);
    if (service == null) {
      throw new ApiException(404, "service " + name + " not found");
    }
    return service.id();
  }
}
