package io.meshd.daemon.observe.doctor.firewall;

import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.NodeRequests.Question;
import io.meshd.daemon.host.firewall.DockerUserReview;
import io.meshd.daemon.host.firewall.FirewallFinding;
import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Reports where the host's firewall rules leave it more open than it was with Docker. */
public final class FirewallRulesCheck {
  private static final int LAST_PORT = 65_535;
  private static final Duration NODES_LIMIT = Duration.ofSeconds(20);

  private FirewallRulesCheck() {}

  /** Adds nothing if all is well: {@link FirewallCheck} reports under the same name. */
  public static void report(List<FirewallFinding> findings, Notes notes) {
    for (FirewallFinding finding : findings) {
      if (finding.error()) {
        notes.error(finding.code(), finding.text(), finding.fix());
      } else {
        notes.warning(finding.code(), finding.text(), finding.fix());
      }
    }
  }

  /**
   * Examines DOCKER-USER for ports that are not published yet. The node need not be in a cluster.
   *
   * @param ports such as 8080/tcp,53/udp
   */
  public static Checkup ofPlannedPorts(String hostname, String ports) {
    Notes notes = new Notes(hostname, "firewall");
    try {
      report(DockerUserReview.examine(null, parse(ports)), notes);
    } catch (IOException e) {
      notes.error(
          FindingCode.CHECK_FAILED,
          "cannot read the firewall rules: " + e.getMessage(),
          "check that `iptables -S` works");
    }
    return new Checkup(List.of(hostname), notes.findings());
  }

  /**
   * The same for all nodes. The result names only those that have checked the ports.
   *
   * @param question has a node run {@link #ofPlannedPorts}
   */
  public static Checkup ofNodes(
      List<NodeRecord> nodes, String ports, Question<NodeRecord, Checkup> question)
      throws InterruptedException {
    var _ = parse(ports); // refuses a bad list before it is sent on
    List<String> checked = new ArrayList<>();
    List<Finding> findings = new ArrayList<>();
    for (var answer : NodeRequests.ask(nodes, NODES_LIMIT, question)) {
      Checkup checkup = answer.answer();
      if (checkup != null) {
        checked.addAll(checkup.nodes());
        findings.addAll(checkup.findings());
      }
    }
    return new Checkup(checked, findings);
  }

  private static List<ListeningPort> parse(String ports) {
    List<ListeningPort> planned = new ArrayList<>();
    for (String port : ports.split(",", -1)) {
      String[] parts = port.split("/", 2);
      if (!port.matches("[1-9][0-9]{0,4}/(tcp|udp)") || Integer.parseInt(parts[0]) > LAST_PORT) {
        throw new ApiException(
            400, "ingress-ports must be a list such as 8080/tcp,53/udp, not \"" + port + "\"");
      }
      planned.add(new ListeningPort(parts[1], null, Integer.parseInt(parts[0])));
    }
    return planned;
  }
}
