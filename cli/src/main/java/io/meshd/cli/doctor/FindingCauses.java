package io.meshd.cli.doctor;

import static io.meshd.api.FindingCode.ADDRESS_MISSING;
import static io.meshd.api.FindingCode.CONTROL_UNREACHABLE;
import static io.meshd.api.FindingCode.GOSSIP_UNREACHABLE;
import static io.meshd.api.FindingCode.NODE_REMOVED;
import static io.meshd.api.FindingCode.NODE_UNREACHABLE;
import static io.meshd.api.FindingCode.NO_LEADER;
import static io.meshd.api.FindingCode.SERVICE_DOWN;
import static io.meshd.api.FindingCode.VXLAN_UNREACHABLE;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tells causes from their consequences. A finding is a consequence if its check could not have
 * passed, given an error that is shown. So a blocked port stays a finding of its own as long as
 * another port of that node responds, and so does whatever clients notice.
 */
final class FindingCauses {
  /** The faults that cause others, each before those that it can cause. */
  private static final List<FindingCode> CAUSES =
      List.of(
          NODE_REMOVED,
          ADDRESS_MISSING,
          FindingCode.INTERFACE_DOWN,
          FindingCode.CERTIFICATE_INVALID,
          FindingCode.DISK_FULL,
          FindingCode.DISK_HUNG,
          FindingCode.DISK_UNWRITABLE,
          FindingCode.MANAGER_LOCKED,
          FindingCode.HISTORY_CONFLICT,
          NO_LEADER,
          NODE_UNREACHABLE,
          FindingCode.CONTROL_HANDSHAKE_FAILED,
          CONTROL_UNREACHABLE,
          FindingCode.ENGINE_DISK_FULL,
          FindingCode.ENGINE_STOPPED,
          FindingCode.ENGINE_UNRESPONSIVE);

  /** One for each of the ports between two nodes. */
  private static final List<FindingCode> PORTS =
      List.of(CONTROL_UNREACHABLE, GOSSIP_UNREACHABLE, VXLAN_UNREACHABLE);

  /** What a removed node finds in its copy of the state, or by asking the managers. */
  private static final List<FindingCode> NEED_MEMBERSHIP =
      List.of(NO_LEADER, SERVICE_DOWN, FindingCode.NODE_MISSING, FindingCode.VXLAN_UNCHECKED);

  /** The subjects of the loops that only call the managers. */
  private static final Set<String> MANAGER_LOOPS = Set.of("loop/heartbeat", "loop/state-watch");

  /** Causes first, and then the worst results. */
  static final Comparator<Finding> ORDER =
      Comparator.comparingInt(FindingCauses::rank)
          .thenComparing(Finding::result, Comparator.reverseOrder());

  /** {@code reporter}: like the subject, such as node/n1. */
  private record Key(String reporter, String code, String subject) {}

  private final Set<Key> errors = new HashSet<>();

  FindingCauses(List<Finding> findings) {
    for (Finding one : findings) {
      if (one.result() == Result.ERROR) {
        errors.add(new Key(Finding.subjectOf(one.node()), one.code(), one.subject()));
      }
    }
  }

  private static int rank(Finding finding) {
    int rank = 0;
    while (rank < CAUSES.size() && !(finding.result().faulty() && finding.is(CAUSES.get(rank)))) {
      rank++;
    }
    return rank;
  }

  boolean isConsequence(Finding finding) {
    String node = Finding.subjectOf(finding.node());
    String peer = finding.subject();
    if (has(node, NODE_REMOVED, node)) {
      return (peer.startsWith(Finding.subjectOf("")) && !peer.equals(node))
          || NEED_MEMBERSHIP.stream().anyMatch(finding::is)
          || (finding.is(FindingCode.LOOP_FAILING) && MANAGER_LOOPS.contains(finding.subject()));
    }
    if (finding.is(FindingCode.NODE_NOT_READY)
        || (finding.is(FindingCode.LOOP_FAILING) && peer.equals("loop/state-cache"))) {
      // A node that cannot store the cluster's state reports itself as not ready.
      return errors.stream()
          .anyMatch(
              one -> one.reporter.equals(node) && one.code.equals(FindingCode.DISK_FULL.word()));
    }
    if (PORTS.stream().noneMatch(finding::is)
        || !PORTS.stream().allMatch(port -> has(node, port, peer))) {
      return false;
    }
    // No port responds. The control port's finding stands for all, unless one end has the cause.
    return !finding.is(CONTROL_UNREACHABLE) || isCutOff(node) || isCutOff(peer);
  }

  private boolean isCutOff(String node) {
    return has(node, ADDRESS_MISSING, node) || has(node, NODE_UNREACHABLE, node);
  }

  private boolean has(String reporter, FindingCode code, String subject) {
    return errors.contains(new Key(reporter, code.word(), subject));
  }
}
