package io.meshd.daemon.observe.doctor;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the findings of one check. Their subject is the node itself unless {@link #about} names
 * another. The methods that return {@code Notes} return a view that adds to the same findings. Not
 * thread-safe.
 */
public final class Notes {
  private final String hostname;
  private final String check;
  private final String subject;
  private final List<String> ports;
  private final List<Finding> findings;

  /** {@code hostname}: of the node that runs the check. */
  Notes(String hostname, String check) {
    this(hostname, check, Finding.subjectOf(hostname), List.of(), new ArrayList<>());
  }

  private Notes(
      String hostname, String check, String subject, List<String> ports, List<Finding> findings) {
    this.hostname = hostname;
    this.check = check;
    this.subject = subject;
    this.ports = ports;
    this.findings = findings;
  }

  /** Adds under another check's name. */
  Notes of(String otherCheck) {
    return new Notes(hostname, otherCheck, subject, ports, findings);
  }

  /** Adds what must be fixed on that node, which becomes the subject too. */
  Notes on(NodeRecord node) {
    return new Notes(node.hostname(), check, subject, ports, findings).about(node);
  }

  /** Names the subject. Findings with the same code and subject are grouped. */
  Notes about(String kind, String name) {
    return new Notes(hostname, check, kind + "/" + name, ports, findings);
  }

  Notes about(NodeRecord node) {
    return new Notes(hostname, check, Finding.subjectOf(node.hostname()), ports, findings);
  }

  Notes about(ServiceRecord service) {
    return about("service", service.name());
  }

  Notes about(NetworkRecord network) {
    return about("network", network.name());
  }

  /** Names the published port that is concerned. */
  Notes port(int published, String protocol) {
    return port(published + "/" + protocol);
  }

  /** {@code label}: such as 8080/tcp. */
  Notes port(String label) {
    return new Notes(hostname, check, subject, List.of(label), findings);
  }

  /** Adds what was measured where nothing is wrong. */
  void ok(String text) {
    add(Result.OK, FindingCode.OK, text, null);
  }

  void note(FindingCode code, String text, @Nullable String fix) {
    add(Result.NOTE, code, text, fix);
  }

  void warning(FindingCode code, String text, String fix) {
    add(Result.WARNING, code, text, fix);
  }

  void error(FindingCode code, String text, String fix) {
    add(Result.ERROR, code, text, fix);
  }

  void add(Result result, FindingCode code, String text, @Nullable String fix) {
    findings.add(Finding.of(hostname, check, result, code, subject, ports, text, fix));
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
}
