package io.meshd.api;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Groups equal findings: those with the same check, result, code and subject. A few of them stay
 * apart if their texts differ, because each text has its own details. Passed checks are never
 * grouped.
 */
public final class FindingGroups {
  private static final int FEW = 3;

  private FindingGroups() {}

  /** Merges each node's equal findings, for the API: a finding always has one node there. */
  public static List<Finding> merge(List<Finding> findings) {
    return by(findings, Finding::node).stream()
        .flatMap(ofNode -> of(ofNode).stream())
        .map(FindingGroups::merged)
        .toList();
  }

  /** Returns the groups across nodes, in the order of their first findings. */
  public static List<List<Finding>> of(List<Finding> findings) {
    return by(findings, FindingGroups::key).stream().flatMap(FindingGroups::split).toList();
  }

  private static Stream<List<Finding>> split(List<Finding> equal) {
    if (equal.getFirst().result() == Result.OK) {
      return equal.stream().map(List::of);
    }
    Collection<List<Finding>> texts = by(equal, finding -> finding.text() + finding.mend());
    boolean many = texts.size() > FEW || equal.stream().anyMatch(finding -> finding.count() > 1);
    return many ? Stream.of(equal) : texts.stream();
  }

  private record Key(String check, Result result, String code, String subject) {}

  /** What several nodes say about themselves is equal too. */
  private static Key key(Finding finding) {
    String subject = finding.subject();
    if (subject.equals(Finding.subjectOf(finding.node()))) {
      subject = "";
    }
    return new Key(finding.check(), finding.result(), finding.code(), subject);
  }

  private static Finding merged(List<Finding> group) {
    Finding first = group.getFirst();
    return new Finding(
        first.node(),
        first.check(),
        first.result(),
        first.code(),
        first.subject(),
        group.stream().flatMap(finding -> finding.ports().stream()).distinct().toList(),
        group.stream().mapToInt(Finding::count).sum(),
        first.text(),
        first.mend());
  }

  private static <K> Collection<List<Finding>> by(
      List<Finding> findings, Function<Finding, K> key) {
    return findings.stream().collect(groupingBy(key, LinkedHashMap::new, toList())).values();
  }
}
