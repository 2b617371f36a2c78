package io.meshd.daemon.observe.doctor;

import io.meshd.api.Checkups.Finding;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Adds the findings that need no probes to those of doctor's probes. Where both report the same
 * fault, only the probe's stays, because it knows more about the cause.
 */
final class ProbedFindings {
  private static final Set<String> LINK_CHECKS = Set.of("link", "loss", "vxlan", "gossip");

  private ProbedFindings() {}

  static List<Finding> combine(List<Finding> probed, List<Finding> known) {
    Set<List<String>> reported = new HashSet<>();
    Set<String> withBadLink = new HashSet<>();
    for (Finding finding : probed) {
      reported.add(key(finding));
      if (finding.result().faulty() && LINK_CHECKS.contains(finding.check())) {
        withBadLink.add(Finding.subjectOf(finding.node()));
        withBadLink.add(finding.subject());
      }
    }
    List<Finding> all = new ArrayList<>(probed);
    known.stream()
        .filter(finding -> !reported.contains(key(finding)))
        .filter(one -> !(LINK_CHECKS.contains(one.check()) && withBadLink.contains(one.subject())))
        .forEach(all::add);
    return all;
  }

  /** The probe of a node has the last word on its status, whichever code it finds. */
  private static List<String> key(Finding finding) {
    String code = finding.check().equals("nodes") ? "" : finding.code();
    return List.of(finding.node(), finding.check(), code, finding.subject());
  }
}
