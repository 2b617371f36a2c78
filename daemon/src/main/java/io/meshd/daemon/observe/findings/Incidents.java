package io.meshd.daemon.observe.findings;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.api.TaskExits;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.service.ServiceCondition;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers for a day what the state soon forgets: rollbacks, nodes that dropped out, and kills for
 * lack of memory. Every manager does, so that a new leader knows them too. A restart loses them.
 */
public final class Incidents implements StateListener {
  private static final Duration KEPT = Duration.ofDays(1);
  private static final Duration FLAPPING = Duration.ofHours(1);
  private static final int FLAPS = 3;
  private static final int MOST_SUBJECTS = 1000;
  private static final int MOST_TIMES = 100;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss 'UTC'").withZone(ZoneOffset.UTC);

  private enum Kind {
    DROPPED_OUT,
    ROLLED_BACK,
    OUT_OF_MEMORY
  }

  /** {@code id}: of a node or a service. */
  private record Key(Kind kind, String id) {}

  /** {@code times}: the newest first; {@code detail}: of the newest. */
  private record Series(List<Instant> times, String detail) {
    List<Instant> after(Instant start) {
      return times.stream().filter(start::isBefore).toList();
    }
  }

  /** In the order of their last incidents. */
  private final LinkedHashMap<Key, Series> recent = new LinkedHashMap<>();

  private @Nullable ClusterState last;

  @Override
  public synchronized void onState(ClusterState state) {
    ClusterState before = last;
    last = state;
    if (before == null || !before.sameCluster(state)) {
      recent.clear();
      return;
    }
    RecordMap.changes(before.nodes(), state.nodes(), this::onNode);
    RecordMap.changes(before.tasks(), state.tasks(), (_, old, task) -> onTask(old, task, state));
    RecordMap.changes(
        before.services(), state.services(), (id, old, now) -> onService(id, old, now, state));
  }

  /** A node that has announced its stop or has left did not drop out. */
  private void onNode(String id, @Nullable NodeRecord old, @Nullable NodeRecord node) {
    if (node == null) {
      recent.remove(new Key(Kind.DROPPED_OUT, id));
    } else if (old != null
        && !ServiceCondition.isAvoided(old)
        && old.status() != NodeRecord.NodeState.DISCONNECTED
        && node.lost()
        && !node.is(NodeCondition.LEFT)) {
      add(Kind.DROPPED_OUT, id, node.updatedAt(), "");
    }
  }

  private void onTask(@Nullable TaskRecord old, @Nullable TaskRecord task, ClusterState state) {
    if (task != null
        && ranOutOfMemory(old == null ? null : old.status(), task.status())
        && state.services().containsKey(task.serviceId())) {
      String where = task.shortName(state.nodes()) + " on " + state.hostname(task.nodeId());
      add(Kind.OUT_OF_MEMORY, task.serviceId(), task.updatedAt(), where);
    }
  }

  private static boolean ranOutOfMemory(TaskRecord.@Nullable Status old, TaskRecord.Status now) {
    TaskExits exits = now.exits();
    if (exits != null) {
      TaskExits before = old == null ? null : old.exits();
      return exits.last().oomKilled() && (before == null || !before.last().equals(exits.last()));
    }
    return (old == null || !old.state().terminal())
        && now.state().terminal()
        && FixedText.TASK_OUT_OF_MEMORY.matches(now.err());
  }

  private void onService(
      String id, @Nullable ServiceRecord old, @Nullable ServiceRecord service, ClusterState state) {
    if (service == null) {
      recent.keySet().removeIf(key -> key.id().equals(id));
      return;
    }
    Services.UpdateStatus update = service.updateStatus();
    if (old != null
        && update != null
        && update.rollback()
        && !old.rolledBack()
        && !FixedText.ROLLBACK_BY_USER.matches(update.message())) {
      add(Kind.ROLLED_BACK, id, service.updatedAt(), cause(old, update, state));
    }
  }

  /** The failed task's error says more than the update's message, and goes with that task. */
  private static String cause(ServiceRecord old, Services.UpdateStatus update, ClusterState state) {
    String noImage = ImagePull.failureIn(update);
    if (noImage != null) {
      return "because " + noImage;
    }
    return state.tasks().values().stream()
        .filter(task -> task.serviceId().equals(old.id()) && old.isUpToDate(task))
        .filter(task -> task.status().err() != null)
        .max(Comparator.comparingLong(TaskRecord::version))
        .map(task -> "because of task %s (%s)".formatted(task.name(), task.status().err()))
        .orElse("(" + update.message() + ")");
  }

  private void add(Kind kind, String id, String at, String detail) {
    Key key = new Key(kind, id);
    Series old = recent.getOrDefault(key, new Series(List.of(), ""));
    List<Instant> times =
        Stream.concat(Stream.of(Times.parse(at, Instant.EPOCH)), old.times().stream())
            .limit(MOST_TIMES)
            .toList();
    recent.putLast(key, new Series(times, detail));
    if (recent.size() > MOST_SUBJECTS) {
      recent.pollFirstEntry();
    }
  }

  /** {@code leader}: its hostname. */
  synchronized List<Finding> findings(String leader, ClusterState state, Instant now) {
    recent.values().removeIf(series -> series.after(now.minus(KEPT)).isEmpty());
    Notes notes = new Notes(leader, "services");
    recent.forEach(
        (key, series) -> {
          NodeRecord node = state.nodes().get(key.id());
          ServiceRecord service = state.services().get(key.id());
          if (key.kind() == Kind.DROPPED_OUT && node != null) {
            report(node, series, now, notes.of("outages").on(node));
          } else if (service != null) {
            report(key.kind(), service.name(), series, now, notes.about(service));
          }
        });
    return notes.findings();
  }

  private static void report(NodeRecord node, Series series, Instant now, Notes notes) {
    Instant latest = series.times().getFirst();
    int flaps = series.after(latest.minus(FLAPPING)).size();
    String fix =
        "look for the cause in the node's log (`journalctl -u meshd`), its link and its load";
    if (flaps >= FLAPS && now.isBefore(latest.plus(FLAPPING))) {
      notes.warning(
          FindingCode.NODE_FLAPPING,
          "node %s keeps dropping out: %s within an hour, last at %s"
              .formatted(node.hostname(), count(flaps), TIME.format(latest)),
          fix);
    } else {
      notes.note(
          FindingCode.NODE_DROPPED_OUT,
          "node %s dropped out %s".formatted(node.hostname(), when(series, now)),
          fix);
    }
  }

  private static void report(Kind kind, String name, Series series, Instant now, Notes notes) {
    if (kind == Kind.ROLLED_BACK) {
      notes.note(
          FindingCode.UPDATE_ROLLED_BACK,
          "service %s: its update was rolled back %s, %s"
              .formatted(name, series.detail(), when(series, now)),
          "correct the cause, and deploy again; `meshctl service ps --no-trunc %s` shows the tasks"
              .formatted(name));
    } else {
      notes.note(
          FindingCode.OUT_OF_MEMORY,
          "service %s: task %s was killed for lack of memory %s"
              .formatted(name, series.detail(), when(series, now)),
          ("raise its limit with `meshctl service update --limit-memory SIZE %s`; without a limit,"
                  + " the node itself has run out of memory")
              .formatted(name));
    }
  }

  private static String when(Series series, Instant now) {
    int count = series.after(now.minus(KEPT)).size();
    return "at "
        + TIME.format(series.times().getFirst())
        + (count > 1 ? " (" + count(count) + " within a day)" : "");
  }

  private static String count(int times) {
    return (times == MOST_TIMES ? "at least " : "") + times + " times";
  }
}
