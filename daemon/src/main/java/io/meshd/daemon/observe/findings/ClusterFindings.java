package io.meshd.daemon.observe.findings;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.api.FindingGroups;
import io.meshd.api.Overviews;
import io.meshd.api.Overviews.Observed;
import io.meshd.api.Overviews.Reading;
import io.meshd.daemon.observe.doctor.access.AccessFindings;
import io.meshd.daemon.observe.doctor.access.RuleFindings;
import io.meshd.daemon.observe.doctor.access.SocketFindings;
import io.meshd.daemon.observe.doctor.access.SourceFindings;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.cluster.ComposeFindings;
import io.meshd.daemon.observe.doctor.cluster.ImageFindings;
import io.meshd.daemon.observe.doctor.cluster.PayloadFindings;
import io.meshd.daemon.observe.doctor.cluster.QuorumCheck;
import io.meshd.daemon.observe.doctor.cluster.SchedulerFindings;
import io.meshd.daemon.observe.doctor.cluster.ServiceCheck;
import io.meshd.daemon.observe.doctor.cluster.StartOrderFindings;
import io.meshd.daemon.observe.doctor.cluster.SubnetFindings;
import io.meshd.daemon.observe.doctor.cluster.VolumeFindings;
import io.meshd.daemon.observe.doctor.peers.LinkFindings;
import io.meshd.daemon.state.ClusterState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Makes the list, with the checks that have passed. The worst findings come first.
 *
 * @param self hostname of the manager that makes it
 * @param readings the current ones, by node ID
 * @param failures why a node that is up has none, by node ID
 */
public record ClusterFindings(
    String self,
    ClusterState state,
    Map<String, Reading> readings,
    Map<String, Throwable> failures,
    Instant now) {

  /** {@code scheduling}: see {@link SchedulerFindings}. */
  public List<Finding> withLeader(Map<String, String> scheduling, Incidents incidents) {
    Notes notes = new Notes(self, "quorum");
    QuorumCheck.noteTwoManagers(state, notes);
    NodeFindings.report(state, failures, notes.of("nodes"));
    notes.addAll(SchedulerFindings.of(self, scheduling, state));
    notes.addAll(ServiceCheck.of(self, state, now));
    notes.addAll(StartOrderFindings.of(self, state));
    notes.addAll(VolumeFindings.of(self, state, now));
    notes.addAll(ComposeFindings.of(self, state));
    notes.addAll(SubnetFindings.of(self, state));
    notes.addAll(PayloadFindings.of(self, state));
    notes.addAll(ImageFindings.of(self, state));
    notes.addAll(SocketFindings.of(self, state));
    notes.addAll(SourceFindings.of(self, state));
    notes.addAll(RuleFindings.of(self, state));
    notes.addAll(RuleFindings.unmatched(self, state));
    notes.addAll(AccessFindings.of(self, state));
    addReported(notes);
    List<Finding> past = incidents.findings(self, state, now);
    List<Finding> all = new ArrayList<>(notes.findings());
    // The state knows some rollbacks too, but not their time.
    all.removeIf(
        one -> one.is(FindingCode.UPDATE_ROLLED_BACK) && past.stream().anyMatch(same(one)));
    all.addAll(past);
    return sorted(all);
  }

  private static Predicate<Finding> same(Finding one) {
    return other -> other.code().equals(one.code()) && other.subject().equals(one.subject());
  }

  /** {@code live}: the state as gossip corrects it, because the managers' own stands still. */
  public List<Finding> withoutLeader(ClusterState live) {
    Notes notes = new Notes(self, "quorum");
    QuorumCheck.reportNoLeader(false, notes);
    ServiceCheck.judgeWithoutLeader(live, notes.of("services"));
    addReported(notes);
    return sorted(notes.findings());
  }

  private void addReported(Notes notes) {
    List<Finding> reported = new ArrayList<>();
    List<Overviews.Attempts> attempts = new ArrayList<>();
    new TreeMap<>(readings)
        .values()
        .forEach(
            reading -> {
              Observed observed = reading.observed();
              if (observed != null) {
                reported.addAll(observed.findings());
                attempts.addAll(observed.attempts());
              }
            });
    notes.addAll(LinkFindings.merge(reported, self));
    ClientFindings.report(attempts, state, now, notes.of("clients"));
  }

  private static List<Finding> sorted(List<Finding> findings) {
    return FindingGroups.merge(findings).stream()
        .sorted(
            Comparator.comparing(Finding::result)
                .reversed()
                .thenComparing(finding -> !finding.is(FindingCode.NO_LEADER))
                .thenComparing(Finding::subject)
                .thenComparing(Finding::node))
        .toList();
  }
}
