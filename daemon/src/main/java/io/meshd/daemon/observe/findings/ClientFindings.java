package io.meshd.daemon.observe.findings;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;

import io.meshd.api.FindingCode;
import io.meshd.api.Overviews.Attempts;
import io.meshd.api.Overviews.Attempts.Outcome;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.service.ServiceCondition;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.Times;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Warns of a service whose connections to another have all failed for a minute. The server's node
 * sees a denial and the client's node a success, so only all nodes' reports together tell. The
 * subject is the server, which keeps clients out of the metrics.
 */
final class ClientFindings {
  private static final long PATIENCE_MILLIS = 60_000;

  private ClientFindings() {}

  static void report(List<Attempts> reported, ClusterState state, Instant now, Notes notes) {
    Map<String, ServiceRecord> services =
        state.services().values().stream()
            .collect(toMap(ServiceRecord::name, service -> service, (a, _) -> a));
    for (List<Attempts> pair :
        reported.stream()
            .collect(
                groupingBy(one -> one.from() + " " + one.to(), TreeMap::new, Collectors.toList()))
            .values()) {
      ServiceRecord client = services.get(pair.getFirst().from());
      ServiceRecord server = services.get(pair.getFirst().to());
      Attempts latest = latestFailure(pair);
      if (client == null || server == null || latest == null) {
        continue;
      }
      String text =
          "all connections of service %s to service %s have failed for more than a minute%s: "
              .formatted(
                  client.name(),
                  server.name(),
                  latest.port().isEmpty() ? "" : ", the last to port " + latest.port());
      if (Outcome.NO_TASK.matches(latest.outcome())) {
        reportNoTask(text, server, state, notes.about(server));
      } else if (!changedSince(server, latest, now)) {
        notes
            .about(server)
            .warning(
                FindingCode.CLIENT_DENIED,
                text + "a policy denies them",
                "if they are wanted, run %s, and correct its stack file; otherwise stop the client from connecting"
                    .formatted(
                        commandThatAllows(
                            "service/" + client.name() + ":" + latest.port(), server)));
      }
    }
  }

  /** The flag is refused for a service whose policy is a label. */
  private static String commandThatAllows(String item, ServiceRecord server) {
    Map<String, String> labels = Objects.requireNonNullElse(server.spec().labels(), Map.of());
    ServiceAccess access = ServiceAccess.of(server.spec());
    for (String key : labels.keySet()) {
      if (access != null
          && LabelKeys.is(key, LabelKeys.PREFIX + ServiceSetting.ALLOW_FROM.word())) {
        List<String> items = new ArrayList<>(access.rules());
        items.add(item);
        return "`meshctl service update --label-add '%s=%s' %s`"
            .formatted(key, String.join(",", items), server.name());
      }
    }
    return "`meshctl service update --allow-from-add %s %s`".formatted(item, server.name());
  }

  /** Null unless the failures span a minute, and no connection has succeeded in the last. */
  private static @Nullable Attempts latestFailure(List<Attempts> pair) {
    if (pair.stream().anyMatch(one -> Outcome.ACCEPTED.matches(one.outcome()))) {
      return null;
    }
    Attempts latest = Collections.min(pair, Comparator.comparingLong(Attempts::lastMillis));
    long first = pair.stream().mapToLong(Attempts::firstMillis).max().orElseThrow();
    return first - latest.lastMillis() >= PATIENCE_MILLIS ? latest : null;
  }

  /** Nobody sees a connection to a task's own address succeed, so a changed rule must do. */
  private static boolean changedSince(ServiceRecord server, Attempts latest, Instant now) {
    Instant changed = Times.parse(server.updatedAt(), Instant.EPOCH);
    return changed.isAfter(now.minusMillis(latest.lastMillis())) && !changed.isAfter(now);
  }

  private static void reportNoTask(
      String text, ServiceRecord server, ClusterState state, Notes notes) {
    if (ServiceCondition.withTasks(state).contains(server.name())) {
      return;
    }
    if (ComposeLabels.isStopped(server.spec())) {
      notes.note(
          FindingCode.CLIENT_FINDS_NO_TASK,
          text + server.name() + " is stopped",
          ComposeLabels.howToStart(server.spec()) + " starts it");
      return;
    }
    boolean scaledDown =
        ServiceSpecs.mode(server.spec()).equals("replicated")
            && ServiceSpecs.replicas(server.spec()) == 0;
    notes.warning(
        FindingCode.CLIENT_FINDS_NO_TASK,
        text + server.name() + (scaledDown ? " is scaled to 0" : " has no ready task"),
        (scaledDown
                ? "run `meshctl service scale %s=1`".formatted(server.name())
                : "see `meshctl service ps --no-trunc %s`".formatted(server.name()))
            + ", or stop the client from connecting");
  }
}
