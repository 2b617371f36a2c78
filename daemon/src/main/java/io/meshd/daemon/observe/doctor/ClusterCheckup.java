package io.meshd.daemon.observe.doctor;

import static io.meshd.daemon.observe.doctor.check.NodeWords.status;

import io.meshd.api.Checkups;
import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.NodeRequests.Question;
import io.meshd.daemon.observe.doctor.ClockSkew.Reading;
import io.meshd.daemon.observe.doctor.check.Clocks;
import io.meshd.daemon.observe.doctor.check.EphemeralPorts;
import io.meshd.daemon.observe.doctor.check.NodeWords;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.firewall.RestrictedPortCheck;
import io.meshd.daemon.observe.doctor.peers.ControlFailure;
import io.meshd.daemon.observe.doctor.peers.LinkFindings;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Examines all nodes, from the leader. A node that does not answer is a finding. The clocks are
 * compared first, while the network is quiet.
 *
 * <p>In a cluster of more than {@value #AT_ONCE} nodes not all are examined at the same time: each
 * also answers others, and on machines without much CPU time all would be late.
 */
final class ClusterCheckup {
  private static final long APART_MILLIS = 1000;
  private static final int READINGS = 3;

  private static final int AT_ONCE = 12;

  /** Part of a large cluster that is examined at the same time, so that it does not take long. */
  private static final int LARGE_PART = 8;

  /** Longer than requests and checks take by their own limits. */
  private static final Duration LIMIT = Duration.ofMinutes(10);

  /** For the first response of nodes that are not ready; most of them give none. */
  private static final Duration UNREADY_LIMIT = Duration.ofSeconds(4);

  private final ClusterState state;
  private final String self;
  private final Clocks times;
  private final Question<NodeRecord, Checkup> examined;
  private final PortProbe ports;
  private final RoundTrip links;
  private final Clock clock;
  private final Notes notes;

  /** The nodes that did not answer in time, and why. */
  private final Map<NodeRecord, NodeRequests.Answer<?, ?>> late = new LinkedHashMap<>();

  /** Connects to the nodes' :2377. */
  @FunctionalInterface
  interface PortProbe {
    /** Returns the nodes whose kernel accepts the connection. */
    Set<NodeRecord> accepting(List<NodeRecord> nodes) throws InterruptedException;
  }

  /** {@code examined}: makes a node examine itself. */
  ClusterCheckup(
      ClusterState state,
      String self,
      Clocks times,
      Question<NodeRecord, Checkup> examined,
      PortProbe ports,
      RoundTrip links,
      Clock clock) {
    this.links = links;
    this.state = state;
    this.self = self;
    this.times = times;
    this.examined = examined;
    this.ports = ports;
    this.clock = clock;
    notes = new Notes(state.hostname(self), "nodes");
  }

  Checkup run() throws InterruptedException {
    List<NodeRecord> all =
        state.nodes().values().stream()
            .sorted(Comparator.comparing(NodeRecord::hostname).thenComparing(NodeRecord::id))
            .toList();
    all.stream().filter(NodeWords::isAway).forEach(this::addAway);
    List<NodeRecord> up =
        compareClocks(worthAsking(all.stream().filter(node -> !NodeWords.isAway(node)).toList()));
    List<String> answered = new ArrayList<>();
    List<Finding> reported = new ArrayList<>();
    for (var answer : NodeRequests.ask(up, atOnce(up.size()), LIMIT, examined)) {
      NodeRecord node = answer.target();
      if (answer.answer() == null) {
        addSilent(answer);
      } else {
        reported.addAll(answer.answer().findings());
        answered.add(node.hostname());
        addResponding(node);
      }
    }
    addLate();
    RestrictedPortCheck.removeExplained(reported);
    List<Finding> findings = new ArrayList<>(notes.findings());
    findings.addAll(LinkFindings.merge(reported, state.hostname(self)));
    findings.sort(Comparator.comparing(Finding::node)); // each node's in the order of its checks
    return new Checkup(answered, List.copyOf(findings));
  }

  static int atOnce(int nodes) {
    return Math.max(AT_ONCE, nodes / LARGE_PART);
  }

  /** A node that is not ready is examined too if it responds, because it knows the cause best. */
  private List<NodeRecord> worthAsking(List<NodeRecord> all) throws InterruptedException {
    List<NodeRecord> unready =
        all.stream().filter(node -> !isReady(node) && !node.id().equals(self)).toList();
    List<NodeRecord> asked = new ArrayList<>(all);
    for (var answer :
        NodeRequests.ask(
            unready, links.extend(UNREADY_LIMIT, ClusterClient.REQUEST_TRIPS), this::readOnce)) {
      if (answer.answer() == null) {
        addSilent(answer);
        asked.remove(answer.target());
      }
    }
    return asked;
  }

  private static boolean isReady(NodeRecord node) {
    return node.status() == NodeState.READY;
  }

  private void addResponding(NodeRecord node) {
    if (isReady(node)) {
      notes.on(node).ok("answers");
    } else {
      notes
          .on(node)
          .error(
              FindingCode.NODE_NOT_READY,
              status(node) + ", but its meshd responds",
              "see the other findings about this node, and its meshd log");
    }
  }

  private void addAway(NodeRecord node) {
    notes
        .on(node)
        .error(
            FindingCode.NODE_UNREACHABLE,
            status(node) + NodeWords.lostServices(node, state),
            NodeWords.awayFix(node));
  }

  private void addSilent(NodeRequests.Answer<NodeRecord, ?> answer) {
    if (answer.late()) {
      late.put(answer.target(), answer);
    } else {
      addUnchecked(answer.target(), answer, false);
    }
  }

  /** Tells nodes that are only too busy to answer from those that cannot be reached. */
  private void addLate() throws InterruptedException {
    Set<NodeRecord> busy = ports.accepting(List.copyOf(late.keySet()));
    late.forEach((node, failed) -> addUnchecked(node, failed, busy.contains(node)));
  }

  private void addUnchecked(NodeRecord node, NodeRequests.Answer<?, ?> failed, boolean busy) {
    if (node.lacksAddress()) {
      notes.on(node).error(FindingCode.ADDRESS_MISSING, status(node), NodeWords.ADDRESS_FIX);
      return;
    }
    if (EphemeralPorts.lackedFor(failed.error())) {
      EphemeralPorts.report(node, notes);
      return;
    }
    ControlFailure cause = ControlFailure.of(failed, busy);
    boolean perhapsGone =
        node.status() == NodeState.DOWN && !busy && cause != ControlFailure.OTHER_NODE;
    notes
        .on(node)
        .add(
            busy && isReady(node) ? Result.WARNING : Result.ERROR,
            busy ? FindingCode.PEER_UNRESPONSIVE : FindingCode.NODE_UNREACHABLE,
            "%s, and the leader could not check it: %s: %s%s"
                .formatted(
                    status(node),
                    cause.observation(node),
                    failed.failure(),
                    NodeWords.lostServices(node, state)),
            cause.fix(node, "the managers")
                + (perhapsGone
                    ? "; if it is permanently gone, run " + NodeWords.removal(node)
                    : ""));
  }

  /** Compares the clocks; returns the nodes that answer. */
  private List<NodeRecord> compareClocks(List<NodeRecord> up) throws InterruptedException {
    Map<NodeRecord, Reading> readings = new LinkedHashMap<>();
    for (var answer : NodeRequests.ask(up, atOnce(up.size()), LIMIT, this::reading)) {
      if (answer.answer() == null) {
        addSilent(answer);
      } else {
        readings.put(answer.target(), answer.answer());
      }
    }
    long agreed = ClockSkew.agreed(readings.values());
    readings.forEach(
        (node, reading) -> clock(node, reading.ahead() - agreed, reading.uncertainty()));
    return List.copyOf(readings.keySet());
  }

  private void clock(NodeRecord node, long ahead, long doubt) {
    if (Math.abs(ahead) - doubt <= APART_MILLIS) {
      notes
          .of("clock")
          .on(node)
          .ok(
              "clock is in sync with the other nodes (measured to within %d ms)"
                  .formatted(doubt + 1));
      return;
    }
    notes
        .of("clock")
        .on(node)
        .warning(
            FindingCode.CLOCK_SKEW,
            "the node's clock is %.1f s %s the other nodes"
                .formatted(Math.abs(ahead) / 1000.0, ahead > 0 ? "ahead of" : "behind"),
            "synchronize the node's clock (`timedatectl set-ntp true`, or chrony): certificate"
                + " validation depends on it");
  }

  /** The reading with the shortest round trip. */
  private Reading reading(NodeRecord node) throws IOException, InterruptedException {
    if (node.id().equals(self)) {
      return new Reading(0, 0, 0);
    }
    Reading best = readOnce(node);
    for (int i = 1; i < READINGS; i++) {
      Reading next = readOnce(node);
      best = next.uncertainty() < best.uncertainty() ? next : best;
    }
    return best;
  }

  private Reading readOnce(NodeRecord node) throws IOException, InterruptedException {
    long sent = clock.millis();
    Checkups.Time time = times.ask(node, 0);
    return new Reading(sent, time.unixMillis(), clock.millis());
  }
}
