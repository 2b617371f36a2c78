package io.meshd.daemon.observe.trace;

import io.meshd.api.Traces;
import io.meshd.api.Traces.Candidate;
import io.meshd.api.Traces.End;
import io.meshd.api.Traces.Frame;
import io.meshd.api.Traces.Outcome;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Traces a packet over one network: the sender's switch, VXLAN, the receiver's, and back. */
final class OverlayTrace {

  private static final String POLICY_DENIED = "dropped.policy_denied";

  private final TraceRun run;
  private final int protocol;
  private @Nullable String lastPolicy;

  /** {@code protocol}: as in the IPv4 header. */
  OverlayTrace(TraceRun run, int protocol) {
    this.run = run;
    this.protocol = protocol;
  }

  /** Addresses of a packet; ports are 0 for ICMP. */
  record Packet(String source, int sourcePort, String destination, int destinationPort) {
    Packet reversed() {
      return new Packet(
          /* source= */ destination,
          /* sourcePort= */ destinationPort,
          /* destination= */ source,
          /* destinationPort= */ sourcePort);
    }
  }

  /** {@code own}: the sender's own address on the network. */
  void follow(String nodeId, Traces.Owner owner, String networkId, Packet packet, String own)
      throws TraceRun.Stop, InterruptedException {
    Frame sent = send(nodeId, owner, networkId, packet, own, packet.destination(), false);
    if (sent.neighbor() != null) {
      run.hop(nodeId, "neighbour", "%s is at %s".formatted(packet.destination(), sent.neighbor()));
    }
    if (sent.service() != null && sent.answered() == null && sent.dropped() == null) {
      String chosen =
          run.named(sent.backends()).stream()
              .filter(Candidate::chosen)
              .findFirst()
              .map(TraceRun::nameOf)
              .orElse(sent.destination());
      run.hop(
          nodeId,
          "virtual-ip",
          "%s (%s) selects %s at %s, %s"
              .formatted(
                  sent.service(),
                  packet.destination(),
                  chosen,
                  sent.destination(),
                  run.how(nodeId, run.named(sent.backends()), sent.byClient(), "flows")),
          run.named(sent.backends()));
    } else if (sent.service() != null && !POLICY_DENIED.equals(sent.dropped())) {
      run.hop(
          nodeId,
          "virtual-ip",
          "%s (%s) has %d backends"
              .formatted(sent.service(), packet.destination(), run.named(sent.backends()).size()),
          run.named(sent.backends()));
    }
    requirePassed(nodeId, "switch", sent);
    if (sent.answered() != null) {
      answeredBySwitch(nodeId, sent);
      return;
    }
    run.hop(
        nodeId,
        "switch",
        "network %s (VNI %d): source %s belongs to the %s, destination %s is known"
                .formatted(
                    sent.network(), sent.vni(), packet.source(), owner.kind(), sent.destination())
            + later(sent));
    Arrival arrival = deliver(nodeId, sent, "deliver");
    requireServer(
        arrival.nodeId, arrival.owner, arrival.frame.destination(), packet.destinationPort());
    if (sent.service() != null && arrival.owner.equals(owner)) {
      // A dry run stores no flow, so the switch would take this reply for a new connection.
      run.hop(
          nodeId,
          "answer",
          "the source is its own backend, and replies through " + packet.destination());
      return;
    }
    Packet back =
        new Packet(
                arrival.frame.source(),
                packet.sourcePort(),
                arrival.frame.destination(),
                packet.destinationPort())
            .reversed();
    NetworkRecord network = run.lookup().network(networkId);
    boolean onLink = TraceLookup.isIn(network, back.destination());
    Frame answer =
        send(
            arrival.nodeId,
            arrival.owner,
            networkId,
            back,
            back.source(),
            onLink ? back.destination() : network.gateway(),
            true);
    requirePassed(arrival.nodeId, "answer", answer);
    Arrival returned = deliver(arrival.nodeId, answer, null);
    run.hop(
        returned.nodeId,
        "answer",
        "reply from %s reaches %s".formatted(back.source(), own)
            + (sent.service() == null
                ? ""
                : ", with its source rewritten to " + packet.destination()));
  }

  /** Ends the trace if no server in the task listens. Does not check other containers. */
  void requireServer(String nodeId, Traces.Owner owner, String address, int port)
      throws TraceRun.Stop, InterruptedException {
    String taskId = run.lookup().taskId(owner);
    if (taskId != null) {
      run.requireServer(nodeId, taskId, protocol, port, address);
    }
  }

  private record Arrival(String nodeId, Traces.Owner owner, Frame frame) {}

  /**
   * Traces a frame from the sender's switch to its receiver.
   *
   * @param step name of the hop; null to record no hop
   */
  private Arrival deliver(String nodeId, Frame sent, @Nullable String step)
      throws TraceRun.Stop, InterruptedException {
    if (sent.vteps().isEmpty()) {
      return arrived(nodeId, sent, step, "");
    }
    String vtep = sent.vteps().getFirst();
    NodeRecord there = run.lookup().nodeOfVtep(vtep);
    if (there == null) {
      throw TraceRun.end(End.UNKNOWN_NODE);
    }
    if (step != null) {
      run.hop(
          nodeId,
          "vxlan",
          "to %s (%s), %s%s"
                  .formatted(
                      there.hostname(),
                      vtep,
                      sent.encrypted() ? "encrypted with AES-256-GCM" : "in plaintext",
                      sent.pathMtu() == 0 ? "" : ", path MTU " + sent.pathMtu())
              + quality(sent));
    }
    if (Boolean.FALSE.equals(sent.pathAnswers())) {
      throw new TraceRun.Stop(
          Outcome.ENDS,
          End.PATH_SILENT.word(),
          ("%s does not respond to %s on UDP %d: allow the port in both directions between"
                  + " the nodes")
              .formatted(vtep, run.node(nodeId).hostname(), run.dataPort()));
    }
    if (sent.pathLostPorts() != null) {
      run.hop(
          nodeId,
          "vxlan",
          "the path to %s loses the UDP source ports %s, so meshd sends from others"
              .formatted(
                  there.hostname(),
                  String.join(", ", sent.pathLostPorts().stream().map(String::valueOf).toList())));
    }
    Frame received =
        frame(run.ask(there.id(), new Traces.Receive(run.node(nodeId).vtep(), sent.datagram())));
    requirePassed(there.id(), step == null ? "answer" : "deliver", received);
    return arrived(there.id(), received, step, later(received));
  }

  /** Says whether the kernel or meshd forwards a flow's later frames. */
  private static String later(Frame frame) {
    return frame.carrier() == null ? "" : "; later frames are forwarded " + frame.carrier();
  }

  private static String quality(Frame sent) {
    Long micros = sent.pathRoundTripMicros();
    String figures =
        new PathQuality(micros == null ? null : Duration.ofNanos(micros * 1000), sent.pathLoss())
            .describe();
    return figures.isEmpty() ? "" : ", " + figures;
  }

  private Arrival arrived(String nodeId, Frame frame, @Nullable String step, String later) {
    Traces.Owner owner =
        frame.owners().isEmpty() ? new Traces.Owner("node", "") : frame.owners().getFirst();
    if (step != null) {
      String name = owner.kind().equals("node") ? "the node itself" : run.lookup().name(owner.id());
      run.hop(
          nodeId,
          step,
          "to %s %s at %s"
                  .formatted(
                      owner.kind().equals("node") ? "" : owner.kind(),
                      name == null ? owner.id() : name,
                      frame.destination())
                  .replace("  ", " ")
              + later);
    }
    return new Arrival(nodeId, owner, frame);
  }

  private void answeredBySwitch(String nodeId, Frame sent) throws TraceRun.Stop {
    String counter = Objects.requireNonNull(sent.answered());
    if (counter.equals("virtual.echo_replies")) {
      run.hop(nodeId, "answer", "the client's node replies to pings for the virtual IP");
      return;
    }
    String said = counter.equals("virtual.rsts") ? "a TCP reset" : "ICMP port unreachable";
    throw new TraceRun.Stop(
        Outcome.ENDS,
        counter,
        "no backend accepts new connections, so the switch replies with " + said);
  }

  private void requirePassed(String nodeId, String step, Frame frame) throws TraceRun.Stop {
    String policy = frame.policy();
    // The nodes of the client and of the server may both report the same verdict.
    if (policy != null && !policy.equals(lastPolicy)) {
      lastPolicy = policy;
      run.hop(nodeId, "policy", policy);
    }
    String reason = frame.dropped();
    if (reason != null) {
      String meaning = Objects.requireNonNullElse(frame.meaning(), "");
      run.hop(nodeId, step, "dropped: " + meaning);
      throw new TraceRun.Stop(Outcome.ENDS, reason, meaning);
    }
  }

  private Frame send(
      String nodeId,
      Traces.Owner owner,
      String networkId,
      Packet packet,
      String own,
      String nextHop,
      boolean answer)
      throws TraceRun.Stop, InterruptedException {
    return frame(
        run.ask(
            nodeId,
            new Traces.Send(
                owner,
                networkId,
                protocol,
                packet.source(),
                packet.sourcePort(),
                packet.destination(),
                packet.destinationPort(),
                own,
                nextHop,
                answer)));
  }

  private static Frame frame(Traces.Found found) {
    return Objects.requireNonNull(found.frame());
  }
}
