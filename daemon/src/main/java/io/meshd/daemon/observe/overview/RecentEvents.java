package io.meshd.daemon.observe.overview;

import io.meshd.api.Overviews.Event;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The newest changes of the cluster's records and of its tasks. The tasks' events come from the
 * state, which has the last status of each task.
 */
final class RecentEvents {
  private static final int MAX_EVENTS = 200;

  private RecentEvents() {}

  /** Newest first. */
  static List<Event> of(List<Event> records, ClusterState state) {
    return Stream.concat(
            records.stream(), state.tasks().values().stream().map(task -> event(task, state)))
        .map(event -> new Dated(Times.parse(event.time(), Instant.EPOCH), event))
        .sorted(Comparator.comparing(Dated::time).reversed())
        .limit(MAX_EVENTS)
        .map(Dated::event)
        .toList();
  }

  /** An event with its time, which is parsed once and not at each comparison. */
  private record Dated(Instant time, Event event) {}

  private static Event event(TaskRecord task, ClusterState state) {
    NodeRecord node = state.nodes().get(task.nodeId());
    TaskRecord.Status status = task.status();
    return new Event(
        status.timestamp(),
        "task",
        status.state().word(),
        task.id(),
        (task.oneOff() ? task.serviceId() : task.serviceName())
            + (task.slot() > 0 ? "." + task.slot() : ""),
        node == null ? null : node.hostname(),
        Objects.requireNonNullElse(status.err(), ""));
  }
}
