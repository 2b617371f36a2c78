package io.meshd.daemon.observe.doctor;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Notes the ingress ports that this node's DOCKER-USER closes to the node that probes them in
 * {@link FirewallCheck}. Such a rule is the administrator's decision, so the leader shows the note
 * instead of that node's error. A rule that admits nobody gets a warning.
 */
final class RestrictedPortCheck implements Check {
  private static final String FIX =
      "nothing, if the port is meant only for certain clients; otherwise change that rule";

  @Override
  public void run(CheckContext context, Notes notes) throws IOException {
    NodeRecord self = context.self();
    List<NodeRecord> others = context.others();
    if (self == null || others.isEmpty()) {
      return;
    }
    NodeRecord prober = CheckContext.next(others, self, others.size()).getLast();
    Map<String, String> hostMode = FirewallCheck.hostMode(context.state(), self);
    List<ListeningPort> ports =
        FirewallCheck.tcp(FirewallCheck.published(context, self)).stream()
            .filter(port -> !hostMode.containsKey(port + "/tcp"))
            .map(port -> new ListeningPort("tcp", null, port))
            .toList();
    context
        .firewall()
        .denials(InetAddress.ofLiteral(prober.address()), ports)
        .forEach(
            (port, denial) -> {
              String text =
                  FirewallCheck.unreachableText(port.port(), prober.hostname(), denial.text());
              if (denial.everybody()) {
                notes.warning(
                    text,
                    "that rule denies every address on the interface: admit the port's clients before it");
              } else if (denial.certain()) {
                notes.note(text, FIX);
              } else if (context.alone()) {
                notes.note(
                    "published port %s may be closed to %s (%s)"
                        .formatted(port, prober.hostname(), denial.text()),
                    FIX);
              }
            });
  }

  /** Removes the errors that a finding of this check explains from the findings of all nodes. */
  static void removeExplained(List<Finding> findings) {
    Set<String> explained =
        findings.stream()
            .filter(
                finding -> finding.result() != Result.ERROR && finding.check().equals("firewall"))
            .map(RestrictedPortCheck::subject)
            .collect(Collectors.toSet());
    findings.removeIf(
        finding -> finding.result() == Result.ERROR && explained.contains(subject(finding)));
  }

  /** The node and the text, without the cause in parentheses. */
  private static String subject(Finding finding) {
    return finding.node() + " " + finding.text().split(" \\(", 2)[0];
  }
}
