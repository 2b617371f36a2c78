package io.meshd.daemon.observe.overview;

import com.google.common.collect.Comparators;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.api.Overviews.Observed;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.daemon.observe.service.ServiceCondition;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gives each object of an overview the worst result of the findings about it. */
final class Verdicts {
  private final ClusterView view;
  private final Map<String, List<Finding>> bySubject;

  /** What the nodes say about their peers, before the list merges it, by both hostnames. */
  private final Map<List<String>, Result> links = new HashMap<>();

  private final Set<String> paused = new HashSet<>();

  /** IDs of the nodes that respond to the poll, or to the gossip of one that does. */
  private final Set<String> heard = new HashSet<>();

  Verdicts(ClusterView view) {
    this.view = view;
    bySubject = view.findings().stream().collect(Collectors.groupingBy(Finding::subject));
    for (var entry : view.readings().entrySet()) {
      var last = entry.getValue();
      if (last.reading() != null && last.silent() == null) {
        heard.add(entry.getKey());
        last.reading().members().stream()
            .filter(member -> member.state().equals("alive"))
            .forEach(member -> heard.add(member.id()));
      }
      Observed observed =
          last.reading() == null || last.silent() != null ? null : last.reading().observed();
      if (observed != null) {
        paused.addAll(observed.paused());
        for (Finding one : observed.findings()) {
          links.merge(List.of(one.node(), one.subject()), one.result(), Comparators::max);
        }
      }
    }
  }

  /** Without a leader nothing is known to work. */
  private @Nullable Result worst(Stream<Result> results, boolean works) {
    Result worst = results.max(Comparator.naturalOrder()).orElse(Result.OK);
    return worst.faulty() || (works && view.staleMillis() == null) ? worst : null;
  }

  private Stream<Finding> about(String subject) {
    return bySubject.getOrDefault(subject, List.of()).stream();
  }

  @Nullable Result ofNode(NodeRecord node, boolean responds) {
    return worst(about(Finding.subjectOf(node.hostname())).map(Finding::result), responds);
  }

  /** {@code a} and {@code b}: node IDs. */
  @Nullable Result ofLink(String a, String b, boolean alive) {
    ClusterState state = view.state();
    return worst(
        Stream.of(List.of(a, b), List.of(b, a))
            .map(ids -> ids.stream().map(state::hostname).toList())
            .map(ends -> links.get(List.of(ends.getFirst(), Finding.subjectOf(ends.getLast()))))
            .filter(Objects::nonNull),
        alive);
  }

  @Nullable Result ofService(ServiceRecord service, boolean runs) {
    Stream<Finding> addresses =
        service.ports().stream()
            .flatMap(port -> FloatingIps.of(port).stream())
            .flatMap(address -> about("address/" + address));
    return worst(
        Stream.concat(about("service/" + service.name()), addresses).map(Finding::result), runs);
  }

  /** {@code name}: such as 8080/tcp; {@code floating}: its address, or null. */
  @Nullable Result ofPort(
      ServiceRecord service, String name, @Nullable String floating, boolean runs) {
    Stream<Finding> own =
        about("service/" + service.name())
            .filter(
                one ->
                    one.is(FindingCode.SERVICE_DOWN)
                        || one.ports().stream()
                            .anyMatch(port -> (":" + name).endsWith(":" + port)));
    return worst(Stream.concat(own, about("address/" + floating)).map(Finding::result), runs);
  }

  /** {@code ejected}: whether a node avoids it for a while, which costs its clients nothing. */
  @Nullable Result ofTask(TaskRecord task, boolean ejected) {
    TaskState state = task.status().shown();
    Result result = ejected ? Result.NOTE : Result.OK;
    if (isPaused(task) || (state.endedByItself() && state != TaskState.COMPLETE)) {
      result = Result.ERROR;
    } else if (task.status().reports(TaskHealth.UNHEALTHY)) {
      result = Result.WARNING;
    }
    return worst(Stream.of(result), task.servesWell() && !isUnknown(task));
  }

  @Nullable Result ofEndpoint(boolean up) {
    return worst(Stream.empty(), up);
  }

  boolean isPaused(TaskRecord task) {
    return paused.contains(task.id()) && !task.status().state().terminal();
  }

  /** Whether traffic avoids the task's node, or without a leader nothing confirms the state. */
  boolean isUnknown(TaskRecord task) {
    TaskRecord live = view.live().tasks().getOrDefault(task.id(), task);
    return !task.status().state().terminal()
        && (ServiceCondition.isAvoided(view.live().nodes().get(task.nodeId()))
            || (task.serving() && !live.serving())
            || (view.staleMillis() != null && task.serving() && !heard.contains(task.nodeId())));
  }
}
