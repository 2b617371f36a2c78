package io.meshd.daemon.observe.overview;

import io.meshd.api.Access;
import io.meshd.api.Access.Way;
import io.meshd.api.Overviews.Protection;
import io.meshd.daemon.observe.access.AccessReport;
import io.meshd.daemon.state.ClusterState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Summarizes what {@code meshctl service access} reports. Not thread-safe. */
final class Protections {
  private ClusterState compiled = ClusterState.empty();
  private Map<String, List<Protection>> last = Map.of();

  /** By service name; a service that admits everybody everywhere has no entry. */
  Map<String, List<Protection>> of(ClusterState state) {
    if (state.version() != compiled.version()
        || !Objects.equals(state.cluster(), compiled.cluster())) {
      last = compile(state);
      compiled = state;
    }
    return last;
  }

  private static Map<String, List<Protection>> compile(ClusterState state) {
    Map<String, List<Protection>> all = new HashMap<>();
    for (Way way : AccessReport.of(state, state.services().values()).ways()) {
      for (String kind : kinds(way)) {
        all.computeIfAbsent(way.service(), _ -> new ArrayList<>())
            .add(new Protection(kind, way.describe()));
      }
    }
    return all;
  }

  private static List<String> kinds(Way way) {
    List<String> kinds = new ArrayList<>();
    if (way.audit()) {
      kinds.add("audit");
    } else if (way.closed() == null
        && way.admitted().stream().noneMatch(one -> admitsAll(way, one))) {
      kinds.add(way.port() == null ? "policy" : "allow-list");
    }
    if (way.flags().stream().anyMatch(flag -> !flag.undoes().equals("encryption"))) {
      kinds.add("bypass");
    }
    return kinds;
  }

  private static boolean admitsAll(Way way, Access.Admission admission) {
    return admission.client().equals(Access.EVERYBODY)
        && (way.port() != null || admission.protocol().equals(Access.Admission.ALL.protocol()));
  }
}
