package io.meshd.daemon.observe.doctor.check;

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
  public Notes(String hostname, String check) {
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
  public Notes of(String otherCheck) {
    return new Notes(hostname, otherCheck, subject, ports, findings);
  }

  /** Adds what must be fixed on that node, which becomes the subject too. */
  public Notes on(NodeRecord node) {
    return new Notes(node.hostname(), check, subject, ports, findings).about(node);
  }

  /** Names the subject. Findings with the same code and subject are grouped. */
  public Notes about(String kind, String name) {
    return new Notes(hostname, check, kind + "/" + name, ports, findings);
  }

  public Notes about(NodeRecord node) {
    return new Notes(hostname, check, Finding.subjectOf(node.hostname()), ports, findings);
  }

  public Notes about(ServiceRecord service) {
    return about("service", service.name());
  }

  public Notes about(NetworkRecord network) {
    return about("network", network.name());
  }

  /** Names the published port that is concerned. */
  public Notes port(int published, String protocol) {
    return port(published + "/" + protocol);
  }

  /** {@code label}: such as 8080/tcp. */
  public Notes port(String label) {
    return new Notes(hostname, check, subject, List.of(label), findings);
  }

  /** Adds what was measured where nothing is wrong. */
  public void ok(String text) {
    add(Result.OK, FindingCode.OK, text, null);
  }

  public void note(FindingCode code, String text, @Nullable String fix) {
    add(Result.NOTE, code, text, fix);
  }

  public void warning(FindingCode code, String text, String fix) {
    add(Result.WARNING, code, text, fix);
  }

  public void error(FindingCode code, String text, String fix) {
    add(Result.ERROR, code, text, fix);
  }

  public void add(Result result, FindingCode code, String text, @Nullable String fix) {
    findings.add(Finding.of(hostname, check, result, code, subject, ports, text, fix));
  }

  public void addAll(List<Finding> found) {
    findings.addAll(found);
  }

  /** Whether there is no finding under this check's name. */
  public boolean isEmpty() {
    return findings.stream().noneMatch(finding -> finding.check().equals(check));
  }

  public List<Finding> findings() {
    return List.copyOf(findings);
  }
}
