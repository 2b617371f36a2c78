package io.meshd.daemon.rest.logs;

import io.meshd.api.FixedText;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Logs of services and tasks. The leader gathers them, or for a followed log the manager that was
 * asked: from its own tasks and, over {@link RemoteLogs#CALL}, from other nodes, each source on its
 * own virtual thread. Lines of different tasks are sent in the order of their arrival.
 */
public final class LogRoutes {
  private static final String BEHIND =
      "warning: this client reads too slowly, and may miss the logs of short-lived tasks";

  /** Interval of the search for new tasks while a log is followed. */
  private static final Duration SEARCH_INTERVAL = Duration.ofMillis(500);

  private final ClusterAccess cluster;
  private final WhileActive<TaskLogs> local;
  private final RemoteLogs remote;

  public LogRoutes(ClusterAccess cluster, WhileActive<TaskLogs> local) {
    this.cluster = cluster;
    this.local = local;
    this.remote = new RemoteLogs(cluster.nodes());
  }

  public void addTo(Routes routes) {
    add(routes, Paths.SERVICES + "/{id}/logs", this::service);
    add(routes, Paths.TASKS + "/{id}/logs", this::task);
    RemoteLogs.CALL.serve(routes, this::local);
  }

  @FunctionalInterface
  private interface Gatherer {
    void gather(Exchange exchange, Supplier<ClusterState> states) throws InterruptedException;
  }

  /** A forwarded stream could not be reopened from its position, and would end with its leader. */
  private void add(Routes routes, String pattern, Gatherer gatherer) {
    SwarmControl control = cluster.control();
    routes.add(
        Routes.Access.LOCAL_AND_NODES,
        "GET",
        pattern,
        exchange -> {
          cluster.requireManager(exchange, ClusterAccess.WORKER);
          if (exchange.flag("follow")
              && !(exchange.peer() instanceof Caller.Remote)
              && control.proposer() == null
              && control.leaderAddress() != null) {
            control.catchUp();
            gatherer.gather(exchange, control::state);
          } else {
            cluster.dispatch(exchange, (call, leader) -> gatherer.gather(call, leader::state));
          }
        });
  }

  private void service(Exchange exchange, Supplier<ClusterState> states)
      throws InterruptedException {
    LogRequest request = LogRequest.of(exchange);
    ServiceRecord record = Lookup.service(states.get(), exchange.param("id"));
    String service = record.id();
    LogMerge merge = merge(exchange, request, record.spec().taskTemplate());
    if (request.selection().follow()) {
      merge.warnOfFailures();
    }
    Set<String> added = new HashSet<>();
    Set<String> down = new HashSet<>();
    addNewTasks(merge, request, service, states, added);
    while (request.selection().follow()
        && !request.isOver()
        && !merge.stopped()
        && states.get().services().containsKey(service)) {
      warnOfNodes(merge, service, states.get(), down);
      Thread.sleep(SEARCH_INTERVAL);
      addNewTasks(merge, request.withAllLines(), service, states, added);
    }
    if (request.selection().follow() && !request.isOver()) {
      merge.forgetMissing(); // logs that were missing at some time, of a service that is gone now
    }
    merge.await();
  }

  /** Adds the logs of the service's tasks that have started and are not added yet. */
  private void addNewTasks(
      LogMerge merge,
      LogRequest request,
      String service,
      Supplier<ClusterState> states,
      Set<String> added) {
    ClusterState state = states.get();
    if (merge.isBehind(state.tasks()::containsKey)) {
      // A stalled client would keep the log of every later task open. The warning waits for it.
      started(service, state)
          .filter(task -> !added.contains(task.id()))
          .findFirst()
          .ifPresent(task -> merge.warnOnce(task, BEHIND));
      return;
    }
    added.removeIf(id -> !state.tasks().containsKey(id));
    started(service, state)
        .filter(task -> isAvailable(task, state, merge) && added.add(task.id()))
        .forEach(
            task -> {
              if (request.selection().follow() && !isHere(task)) {
                merge.add(task, sink -> remote.follow(task, request, sink, states));
              } else {
                add(merge, request, task, states);
              }
            });
  }

  /** The service's tasks that have started, the oldest first. */
  private static Stream<TaskRecord> started(String service, ClusterState state) {
    return state.tasks().values().stream()
        .filter(task -> task.serviceId().equals(service) && !task.nodeId().isEmpty())
        .filter(task -> task.status().shown().compareTo(TaskState.RUNNING) >= 0)
        .sorted(Comparator.comparing(TaskRecord::createdAt));
  }

  /**
   * Tells a client that follows the service which nodes are down, so that their logs are missing.
   *
   * @param down IDs of the nodes that were named and are still down
   */
  private static void warnOfNodes(
      LogMerge merge, String service, ClusterState state, Set<String> down) {
    started(service, state)
        .forEach(
            task -> {
              NodeRecord node = state.nodes().get(task.nodeId());
              if (node == null || node.status() != NodeRecord.NodeState.DOWN) {
                down.remove(task.nodeId());
              } else if (down.add(node.id())) {
                merge.warn(
                    task,
                    "warning: incomplete log stream: %s, its logs will resume when it is back"
                        .formatted(RemoteLogs.unavailable(node)));
              }
            });
  }

  private void task(Exchange exchange, Supplier<ClusterState> states) throws InterruptedException {
    LogRequest request = LogRequest.of(exchange);
    ClusterState state = states.get();
    TaskRecord task = Lookup.task(state, exchange.param("id"));
    LogMerge merge = merge(exchange, request, task.spec());
    if (task.nodeId().isEmpty()) {
      merge.missing("task " + task.id() + " has not been scheduled");
    } else if (isAvailable(task, state, merge)) {
      add(merge, request, task, states);
    }
    merge.await();
  }

  private static LogMerge merge(Exchange exchange, LogRequest request, Services.TaskSpec spec) {
    boolean terminal = Boolean.TRUE.equals(spec.containerSpec().tty());
    String type = terminal ? LogFrames.RAW_CONTENT_TYPE : LogFrames.CONTENT_TYPE;
    LogMerge merge = new LogMerge(request, new LineBatches(exchange.stream(200, type)), terminal);
    exchange.onDisconnect(merge::stop);
    return merge;
  }

  private boolean isHere(TaskRecord task) {
    return task.nodeId().equals(cluster.control().localStatus().nodeId());
  }

  /**
   * Whether the task's node can be asked. If it is down, its log is reported as missing, and a
   * followed log is added when the node is back. Logs of a removed node are lost and not reported.
   */
  private boolean isAvailable(TaskRecord task, ClusterState state, LogMerge merge) {
    NodeRecord node = state.nodes().get(task.nodeId());
    if (isHere(task) || (node != null && node.responds())) {
      return true;
    }
    if (node != null) {
      merge.missing(RemoteLogs.unavailable(node));
    }
    return false;
  }

  private void add(
      LogMerge merge, LogRequest request, TaskRecord task, Supplier<ClusterState> states) {
    NodeRecord node = states.get().nodes().get(task.nodeId());
    if (isHere(task)) {
      merge.add(task, sink -> copyLocal(task.id(), request, sink));
    } else if (node != null) {
      merge.add(task, sink -> remote.copy(node, task.id(), request, sink, states));
    }
  }

  private void copyLocal(String taskId, LogRequest request, TaskLogs.LogSink sink)
      throws IOException, InterruptedException {
    TaskLogs tasks = local.find().orElse(null);
    // A task that was replaced long ago has no log any more.
    if (tasks != null && tasks.knows(taskId)) {
      tasks.logs(taskId, request.selection(), sink);
    }
  }

  /** Sends the log of a task on this node to a manager. */
  private void local(Exchange exchange, RemoteLogs.Asked asked)
      throws IOException, InterruptedException {
    TaskLogs tasks = local.find().orElse(null);
    String id = asked.taskId();
    if (tasks == null || !tasks.knows(id)) {
      throw new ApiException(404, FixedText.TASK_NOT_HERE.text(id));
    }

    Thread reader = Thread.currentThread();
    exchange.onDisconnect(reader::interrupt);
    // Not closed after an error, or the leader would take the log for complete.
    LineBatches out = new LineBatches(exchange.stream(200, LogFrames.CONTENT_TYPE));
    try {
      tasks.logs(id, asked.lines(), line -> LineFrames.write(out, line));
    } catch (IOException e) {
      if (tasks.knows(id)) {
        throw new ApiException(503, "cannot read the log of task " + id + ": " + e.getMessage());
      }
    } finally {
      out.sendRest();
    }
  }
}
