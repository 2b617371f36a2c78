package io.meshd.daemon.observe.doctor;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the findings of one check. Not thread-safe. */
final class Notes {
  private final String hostname;
  private final String check;
  private final List<Finding> findings;

  /** {@code hostname}: of the node that runs the check. */
  Notes(String hostname, String check) {
    this(hostname, check, new ArrayList<>());
  }

  private Notes(String hostname, String check, List<Finding> findings) {
    this.hostname = hostname;
    this.check = check;
    this.findings = findings;
  }

  /** Adds to these findings under another check's name. */
  Notes of(String otherCheck) {
    return new Notes(hostname, otherCheck, findings);
  }

  /** Adds what was measured where nothing is wrong. */
  void ok(String text) {
    add(hostname, Result.OK, text, null);
  }

  void note(String text, @Nullable String fix) {
    add(hostname, Result.NOTE, text, fix);
  }

  void warning(String text, String fix) {
    add(hostname, Result.WARNING, text, fix);
  }

  void error(String text, String fix) {
    add(hostname, Result.ERROR, text, fix);
  }

  /** Adds an error that must be fixed on another node. */
  void errorOn(String otherHostname, String text, String fix) {
    add(otherHostname, Result.ERROR, text, fix);
  }

  void addAll(List<Finding> found) {
    findings.addAll(found);
  }

  /** Whether there is no finding under this check's name. */
  boolean isEmpty() {
    return findings.stream().noneMatch(finding -> finding.check().equals(check));
  }

  List<Finding> findings() {
    return List.copyOf(findings);
  }

  private void add(String node, Result result, String text, @Nullable String fix) {
    findings.add(new Finding(node, check, result, text, fix));
  }
}
