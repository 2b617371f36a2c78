package io.meshd.daemon.observe.doctor;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Notes the ingress ports that this node's DOCKER-USER closes to the node that probes them in
 * {@link FirewallCheck}. Such a rule is the administrator's decision, so the leader shows the note
 * instead of that node's error. A rule that admits nobody gets a warning.
 */
final class RestrictedPortCheck implements Check {
  private static final String FIX =
      "nothing, if the port is meant only for certain clients; otherwise change that rule";
  private static final Pattern TEXT_OF_0_4 =
      Pattern.compile("published port (\\d+/tcp) is not reachable from \\S+ \\(");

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
                notes
                    .port(port.port(), "tcp")
                    .warning(
                        FindingCode.PORT_RESTRICTED,
                        text,
                        "that rule denies every address on the interface: admit the port's clients before it");
              } else if (denial.certain()) {
                notes.port(port.port(), "tcp").note(FindingCode.PORT_RESTRICTED, text, FIX);
              } else if (context.alone()) {
                notes
                    .port(port.port(), "tcp")
                    .note(
                        FindingCode.PORT_MAYBE_RESTRICTED,
                        "published port %s may be closed to %s (%s)"
                            .formatted(port, prober.hostname(), denial.text()),
                        FIX);
              }
            });
  }

  /** Removes the errors that a finding of this check explains from the findings of all nodes. */
  static void removeExplained(List<Finding> findings) {
    findings.replaceAll(RestrictedPortCheck::withCode);
    Set<NodePorts> explained =
        findings.stream()
            .filter(finding -> finding.is(FindingCode.PORT_RESTRICTED))
            .map(NodePorts::of)
            .collect(Collectors.toSet());
    findings.removeIf(
        finding ->
            finding.is(FindingCode.PORT_UNREACHABLE) && explained.contains(NodePorts.of(finding)));
  }

  private record NodePorts(String node, List<String> ports) {
    static NodePorts of(Finding finding) {
      return new NodePorts(finding.node(), finding.ports());
    }
  }

  /** Gives these two findings their codes if they come from 0.4, whose texts no longer change. */
  private static Finding withCode(Finding finding) {
    Matcher text = TEXT_OF_0_4.matcher(finding.text());
    if (!finding.is(FindingCode.UNKNOWN) || !text.lookingAt()) {
      return finding;
    }
    return Finding.of(
        finding.node(),
        finding.check(),
        finding.result(),
        finding.result() == Result.ERROR
            ? FindingCode.PORT_UNREACHABLE
            : FindingCode.PORT_RESTRICTED,
        Finding.subjectOf(finding.node()),
        List.of(text.group(1)),
        finding.text(),
        finding.mend());
  }
}
