package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.Checkups;
import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Clocks;
import io.meshd.daemon.observe.doctor.check.EphemeralPorts;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.check.TcpProbe;
import io.meshd.daemon.state.ControlAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.RoundTrip;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Checks that :2377 of the other nodes answers, and which address they see this node at. A node
 * that is too busy to answer is distinguished from one behind a firewall.
 */
public record ControlCheck(ExaminedNode here, Clocks clocks) implements Check {
  private static final Duration LIMIT = Duration.ofSeconds(5);

  @Override
  public void run(Notes notes) throws InterruptedException {
    NodeRecord self = here.self();
    String own = self == null ? "" : self.address();
    if (judge(here.locked(), here.peers(), clocks, own, here.links(), notes)) {
      notes.ok("%s respond over mTLS (%d)".formatted(here.peersText(), here.peers().size()));
    }
  }

  /**
   * Queries the nodes concurrently.
   *
   * @param locked whether this is a locked manager: it has no certificate, so no node answers it
   * @param own this node's advertised address; empty if unknown
   * @return whether all have answered
   */
  static boolean judge(
      boolean locked,
      List<NodeRecord> peers,
      Clocks clocks,
      String own,
      RoundTrip links,
      Notes notes)
      throws InterruptedException {
    if (locked) {
      notes.error(
          FindingCode.MANAGER_LOCKED,
          "this manager is locked and does not count toward the quorum; it keeps the tasks and access rules that it last received",
          "run `meshctl swarm unlock` on this node");
      return false;
    }
    Map<NodeRecord, NodeRequests.Answer<?, ?>> silent = new LinkedHashMap<>();
    List<NodeRecord> late = new ArrayList<>();
    for (var answer :
        NodeRequests.ask(
            peers, links.extend(LIMIT, ClusterClient.REQUEST_TRIPS), node -> clocks.ask(node, 0))) {
      NodeRecord node = answer.target();
      Checkups.Time time = answer.answer();
      if (time == null) {
        silent.put(node, answer);
        if (answer.late()) {
          late.add(node);
        }
      } else if (!own.isEmpty() && !time.seen().equals(own)) {
        notes.note(
            FindingCode.ADDRESS_TRANSLATED,
            "%s sees this node at %s, but this node advertises %s"
                .formatted(node.hostname(), time.seen(), own),
            "if the cause is NAT, disable it between the nodes, or leave the swarm and"
                + " rejoin with --advertise-addr "
                + time.seen());
      }
    }
    Set<NodeRecord> slow = TcpProbe.accepting(late, ControlCheck::portOf, links);
    // A single refusal may come from a node whose state is old.
    boolean member = peers.stream().anyMatch(node -> node.manager() && !silent.containsKey(node));
    silent.forEach(
        (node, failed) -> {
          ControlFailure cause = ControlFailure.of(failed, slow.contains(node));
          String text = cause.observation(node) + ": " + failed.failure();
          if (EphemeralPorts.lackedFor(failed.error())) {
            EphemeralPorts.report(node, notes);
          } else if (cause == ControlFailure.REMOVED && node.manager() && !member) {
            notes.error(
                FindingCode.NODE_REMOVED,
                "this node is no longer a member of the swarm: the managers refuse its requests",
                cause.fix(node, ""));
          } else if (cause == ControlFailure.CERTIFICATE) {
            notes
                .about(node)
                .error(FindingCode.CONTROL_HANDSHAKE_FAILED, text, cause.fix(node, own));
          } else if (cause == ControlFailure.HUNG) {
            notes.about(node).warning(FindingCode.PEER_UNRESPONSIVE, text, cause.fix(node, own));
          } else {
            notes.about(node).error(FindingCode.CONTROL_UNREACHABLE, text, cause.fix(node, own));
          }
        });
    return silent.isEmpty();
  }

  /**
   * The nodes that accept connections on :2377 and do not answer in time, because meshd there is
   * too busy or hangs.
   */
  static Set<NodeRecord> unresponsive(
      List<NodeRecord> nodes, Clocks clocks, Duration limit, RoundTrip links)
      throws InterruptedException {
    Set<NodeRecord> waiting = ConcurrentHashMap.newKeySet();
    var _ =
        NodeRequests.ask(
            nodes,
            links.extend(limit, ClusterClient.REQUEST_TRIPS),
            node -> {
              if (TcpProbe.connect(node.address(), portOf(node), links)) {
                waiting.add(node);
              }
              Checkups.Time time = clocks.ask(node, 0);
              waiting.remove(node);
              return time;
            });
    return Set.copyOf(waiting);
  }

  public static int portOf(NodeRecord node) {
    return ControlAddress.parse(node.controlAddress()).port();
  }
}
