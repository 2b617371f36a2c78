package io.meshd.daemon.observe.trace;

import io.meshd.api.Traces;
import io.meshd.daemon.host.firewall.DockerUserDenial;
import io.meshd.daemon.host.firewall.HostFirewall;
import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.host.socket.ListeningSockets;
import io.meshd.daemon.network.dns.NameTrial;
import io.meshd.daemon.network.dns.NodeNames;
import io.meshd.daemon.network.floating.FloatingStatus;
import io.meshd.daemon.network.forwarding.PortNames;
import io.meshd.daemon.network.forwarding.TaskConflicts;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.network.ingress.PortDryRun;
import io.meshd.daemon.network.ingress.PortProblem;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.FastPathStatus;
import io.meshd.dataplane.FlowCarrier;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.PathQuality;
import io.meshd.dataplane.PolicyVerdict;
import io.meshd.dataplane.Probe;
import io.meshd.dataplane.ProbeStep;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Answers {@link Traces.Question}s from this node's tables. Changes nothing, and counts nothing
 * except the probes of {@link UnderlayPath} and {@link TaskConflicts}.
 *
 * <p>Limit: Of the host's firewall, {@code trace} reads only {@code DOCKER-USER}, and only for
 * ingress ports. Workaround: Run {@code meshctl doctor}, which also examines the other chains.
 */
public final class NodeTrace {
  /** The reason of a trace that ends at a port whose tc filter or device is out of order. */
  private static final String FAST_PATH_BROKEN = "fast_path_broken";

  private final Dataplane dataplane;
  private final NodeNames names;
  private final Ingress ingress;
  private final Function<String, Optional<ListeningSockets>> servers;
  private final TaskConflicts conflicts;
  private final List<FloatingStatus> floating;
  private final HostFirewall firewall;

  public NodeTrace(
      Dataplane dataplane,
      NodeNames names,
      Ingress ingress,
      Function<String, Optional<ListeningSockets>> servers,
      TaskConflicts conflicts,
      List<FloatingStatus> floating,
      HostFirewall firewall) {
    this.dataplane = dataplane;
    this.names = names;
    this.ingress = ingress;
    this.servers = servers;
    this.conflicts = conflicts;
    this.floating = floating;
    this.firewall = firewall;
  }

  /**
   * @throws IllegalArgumentException when an address or a datagram cannot be parsed
   */
  public Traces.Found answer(Traces.Question question) throws IOException, InterruptedException {
    return switch (question) {
      case Traces.Name name -> {
        NameTrial trial = names.tryName(name.gateway(), name.asker(), name.name());
        yield new Traces.Found(
            new Traces.Names(trial.outcome(), trial.addresses()), null, null, null);
      }
      case Traces.Send send -> {
        ProbeStep step = dataplane.tryFromPort(port(send), probe(send));
        // A source that is not the port's own decides who forwards the flow.
        Ipv4Address other = send.source().equals(send.own()) ? step.destination() : step.source();
        yield frame(step, port(send), other, step.balanced() != null);
      }
      case Traces.Receive receive -> {
        ProbeStep step =
            dataplane.tryFromUnderlay(
                IpAddress.parse(receive.vtep()), Base64.getDecoder().decode(receive.datagram()));
        String port = step.ports().isEmpty() ? null : step.ports().getFirst();
        yield frame(step, port, step.source(), false);
      }
      case Traces.Connect connect -> new Traces.Found(null, null, connect(connect), null);
      case Traces.Listen listen -> new Traces.Found(null, null, null, server(listen));
      case Traces.Floating asked -> new Traces.Found(null, null, null, null, holders(asked), null);
      case Traces.Egress asked -> new Traces.Found(null, null, null, null, null, egress(asked));
    };
  }

  private Traces.@Nullable Holders holders(Traces.Floating asked) {
    return floating.stream()
        .filter(status -> status.address().equals(asked.address()))
        .map(status -> new Traces.Holders(status.holders(), status.text()))
        .findAny()
        .orElse(null);
  }

  /** Connecting a UDP socket chooses its address, and sends nothing. */
  private @Nullable String egress(Traces.Egress asked) throws IOException {
    Path netns = conflicts.netns().apply(asked.taskId());
    if (netns == null) {
      return null;
    }
    try (DatagramSocket socket = Netns.callIo(netns, DatagramSocket::new)) {
      socket.connect(new InetSocketAddress(InetAddress.ofLiteral(asked.destination()), 1));
      return IpAddress.parse(socket.getLocalAddress().getHostAddress()).toString();
    } catch (SocketException | IllegalArgumentException _) {
      return null; // no route, or only one of a single link
    }
  }

  private Traces.Server server(Traces.Listen listen) {
    String destination = listen.destination();
    InetAddress to = destination == null ? null : InetAddress.ofLiteral(destination);
    TaskRecord task =
        listen.fromNodes() == null ? null : conflicts.state().tasks().get(listen.taskId());
    return new Traces.Server(
        servers
            .apply(listen.taskId())
            .map(sockets -> sockets.missing(listen.protocol(), listen.port(), to))
            .orElse(null),
        task == null || !listen.protocol().equals("tcp")
            ? null
            : describe(conflicts.firewall(task, listen.port())),
        task == null ? null : describe(conflicts.address(task)));
  }

  private static @Nullable String describe(TaskConflicts.@Nullable Conflict conflict) {
    return conflict == null ? null : conflict.text() + ". To fix that, " + conflict.fix();
  }

  private static String port(Traces.Send send) {
    return PortNames.of(
        new PortNames.Owner(send.owner().kind(), send.owner().id()), send.networkId());
  }

  private static Probe probe(Traces.Send send) {
    return new Probe(
        send.protocol(),
        Ipv4Address.parse(send.source()),
        send.sourcePort(),
        Ipv4Address.parse(send.destination()),
        send.destinationPort(),
        Ipv4Address.parse(send.own()),
        Ipv4Address.parse(send.nextHop()),
        send.answer());
  }

  private @Nullable String carrier(
      ProbeStep step, String port, Ipv4Address other, boolean balanced, boolean detached) {
    ProbeStep.PreservedFlow preserved = step.preserved();
    FlowCarrier carrier =
        preserved == null ? dataplane.carrier(port, other) : dataplane.carrier(port, preserved);
    if ((carrier == FlowCarrier.KERNEL || carrier == FlowCarrier.BYPASSED) && detached) {
      carrier = FlowCarrier.DETACHED;
    } else if (carrier == FlowCarrier.KERNEL && balanced) {
      carrier = FlowCarrier.KERNEL_SOON;
    }
    return carrier == null ? null : carrier.meaning();
  }

  /**
   * Adds the kernel's state to the switch's decision: frames of a port with a veth reach the switch
   * only through tc filters.
   *
   * @param port this node's end of the flow; null if the frame reaches none
   * @param other the address of the other end
   */
  private Traces.Found frame(
      ProbeStep step, @Nullable String port, Ipv4Address other, boolean viaVirtualIp)
      throws IOException, InterruptedException {
    String dropped = step.dropped() == null ? null : "dropped." + step.dropped();
    PolicyVerdict verdict = step.policy();
    boolean denied = verdict != null && verdict.outcome() == PolicyVerdict.Outcome.DENIED;
    String policy = verdict == null ? null : PolicyText.sentence(verdict);
    String meaning = denied ? policy : step.meaning();
    boolean detached = false;
    for (FastPathStatus.Fault fault : dataplane.fastPath().faults()) {
      if (fault.port() == null) {
        // The underlay matters unless the frame goes from this port to another one of the node.
        detached = step.ports().isEmpty() || step.ports().getFirst().equals(port);
      } else if (Objects.equals(fault.port(), port) || step.ports().contains(fault.port())) {
        dropped = FAST_PATH_BROKEN;
        meaning = fault.text() + "; meshd tries to repair this every 5 seconds";
      }
    }
    String carrier = port == null ? null : carrier(step, port, other, viaVirtualIp, detached);
    UnderlayPath path =
        step.vteps().isEmpty() ? null : UnderlayPath.ask(dataplane, step.vteps().getFirst());
    PathQuality quality = path == null ? PathQuality.UNKNOWN : path.quality();
    ProbeStep.Balanced balanced = step.balanced();
    Traces.Frame frame =
        new Traces.Frame(
            step.network(),
            step.vni(),
            step.encrypted(),
            step.neighbor() == null ? null : step.neighbor().toString(),
            balanced == null ? null : balanced.service(),
            balanced != null && balanced.byClient(),
            balanced == null ? null : backends(balanced),
            step.source().toString(),
            step.destination().toString(),
            step.ports().stream()
                .map(PortNames::owner)
                .map(owner -> new Traces.Owner(owner.kind(), owner.id()))
                .toList(),
            step.vteps().stream().map(IpAddress::toString).toList(),
            path == null ? 0 : path.mtu(),
            path == null ? null : path.answers(),
            quality.loss(),
            quality.roundTrip() == null ? null : quality.roundTrip().toNanos() / 1000,
            path == null || path.lostPorts().isEmpty() ? null : path.lostPorts(),
            Base64.getEncoder().encodeToString(step.datagram()),
            step.answer(),
            dropped,
            meaning,
            carrier,
            denied ? null : policy);
    return new Traces.Found(null, frame, null, null);
  }

  private static List<Traces.Candidate> backends(ProbeStep.Balanced balanced) {
    return balanced.backends().stream()
        .map(
            backend ->
                new Traces.Candidate(
                    backend.id(),
                    null,
                    backend.address().toString(),
                    backend.weight(),
                    backend.weightNow(),
                    backend.openFlows(),
                    backend.draining(),
                    backend.local(),
                    backend.ejected(),
                    backend.id().equals(balanced.chosen())))
        .toList();
  }

  private Traces.@Nullable Port connect(Traces.Connect connect) {
    PortDryRun trial =
        ingress.tryConnection(
            IngressPort.Protocol.valueOf(connect.protocol().toUpperCase(Locale.ROOT)),
            connect.port(),
            InetAddress.ofLiteral(connect.client()),
            InetAddress.ofLiteral(connect.asked()));
    if (trial == null) {
      return null;
    }
    String fallback = trial.fallback();
    PortProblem failure = trial.failure();
    InetSocketAddress standIn = trial.standIn();
    return new Traces.Port(
        trial.service(),
        trial.problem(),
        switch (trial.clientAddress()) {
          case SNAT -> "snat";
          case OVERLAY -> "overlay";
          case PROXY_V2 -> "proxy-v2";
          case PRESERVE -> "preserve";
        },
        fallback == null ? null : "ingress.preserve." + trial.port() + ".fallback." + fallback,
        trial.preservedFrom(),
        trial.byClient(),
        trial.backends().stream()
            .map(
                backend ->
                    new Traces.Candidate(
                        backend.taskId(),
                        null,
                        backend.address(),
                        backend.weight(),
                        100,
                        backend.open(),
                        false,
                        backend.local(),
                        backend.ejected(),
                        backend.taskId().equals(trial.chosen())))
            .toList(),
        trial.backends().stream()
            .filter(backend -> backend.taskId().equals(trial.chosen()))
            .mapToInt(PortDryRun.BackendState::port)
            .findFirst()
            .orElse(0),
        standIn == null ? null : new Traces.StandIn(standIn.getHostString(), standIn.getPort()),
        trial.source(),
        trial.refusal(),
        firewallRule(connect),
        failure == null ? null : failure.text());
  }

  private Traces.@Nullable FirewallRule firewallRule(Traces.Connect connect) {
    ListeningPort port = new ListeningPort(connect.protocol(), null, connect.port());
    try {
      DockerUserDenial denial =
          firewall.denials(InetAddress.ofLiteral(connect.client()), List.of(port)).get(port);
      return denial == null ? null : new Traces.FirewallRule(denial.certain(), denial.text());
    } catch (IOException | IllegalArgumentException e) {
      return new Traces.FirewallRule(false, "cannot read DOCKER-USER: " + e.getMessage());
    }
  }
}
