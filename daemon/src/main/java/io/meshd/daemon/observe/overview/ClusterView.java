package io.meshd.daemon.observe.overview;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.Overviews.Reading;
import io.meshd.daemon.state.ClusterState;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a manager knows after one poll of the nodes.
 *
 * @param live without a leader the state as gossip corrects it, and otherwise the state itself
 * @param readings by node ID
 * @param checks the findings, perhaps with the checks that have passed
 * @param staleMillis age of the state; null while there is a leader
 */
record ClusterView(
    ClusterState state,
    ClusterState live,
    Map<String, LastReading<Reading>> readings,
    List<Finding> checks,
    @Nullable Long staleMillis) {

  List<Finding> findings() {
    return checks.stream().filter(finding -> finding.result() != Result.OK).toList();
  }
}
