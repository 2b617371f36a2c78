package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.PathProbes;
import java.util.stream.Collectors;

/** Reports a path that loses the datagrams of some source ports, for {@link PathCheck}. */
final class SourcePortFindings {
  private SourcePortFindings() {}

  /** {@code here}: this node's hostname. */
  static void judge(String here, NodeRecord node, PathProbes probes, int dataPort, Notes notes) {
    if (probes.lostPorts().isEmpty()) {
      return;
    }
    notes
        .about(node)
        .warning(
            FindingCode.SOURCE_PORTS_LOST,
            ("the path from %s to %s (%s) loses all datagrams from %d of the %d UDP source ports"
                    + " tested (%s): meshd sends from the others")
                .formatted(
                    here,
                    node.hostname(),
                    node.vtep(),
                    probes.lostPorts().size(),
                    probes.ports(),
                    probes.lostPorts().stream()
                        .map(String::valueOf)
                        .collect(Collectors.joining(", "))),
            ("look for a broken member of a bond or ECMP group between the nodes, and for a"
                    + " firewall rule that restricts the source ports of UDP %d")
                .formatted(dataPort));
  }
}
