package io.meshd.daemon.observe.doctor.firewall;

import io.meshd.api.FindingCode;
import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.network.ingress.HalfOpenProbe;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.EphemeralPorts;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.check.TcpProbe;
import io.meshd.daemon.observe.doctor.peers.ControlCheck;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.RoundTrip;
import io.meshd.ipam.AddressSet;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Probes the published TCP ports of the next node by name, so that all nodes together check the
 * ports of all. Packets to a port in ingress mode pass the host's INPUT chain, which Docker's DNAT
 * bypasses; those to a port in host mode pass FORWARD. UDP ports cannot be checked from outside.
 */
public record FirewallCheck(ExaminedNode here, List<PortStatus> ports) implements Check {
  private static final int PAUSE_MILLIS = 500;
  static final int MOST_PORTS = 256;
  private static final String TCP = "/tcp";
  private static final String REFUSED = NamespaceClient.REFUSED;
  static final String HOST_MODE_FIX =
      "check that the task listens on the port, and allow the port in the host's DOCKER-USER and FORWARD chains";
  private static final Duration PROBE_LIMIT = Duration.ofSeconds(2);
  private static final Duration LIMIT = Duration.ofSeconds(6);

  @Override
  public void run(Notes notes) throws InterruptedException {
    List<NodeRecord> peers = here.peers();
    if (peers.isEmpty()) {
      return; // TaskPathCheck connects to this node's own ports
    }
    NodeRecord next = peers.getFirst();
    List<String> published = published(here.state(), ports, next, here.self());
    var answers =
        NodeRequests.ask(
            tcp(published),
            here.links().extend(LIMIT, 2),
            port -> connect(next.address(), port, here.links()));
    if (!answers.isEmpty()
        && answers.stream().allMatch(answer -> answer.answer() == null)
        && TcpProbe.accepting(List.of(next), ControlCheck::portOf, here.links()).isEmpty()) {
      // ControlCheck reports the link.
      notes
          .about(next)
          .note(
              FindingCode.PORTS_UNCHECKED,
              "neither the published ports of %s nor its control port respond"
                  .formatted(next.hostname()),
              null);
      return;
    }
    judge(next, here.hostname(), hostMode(here.state(), next), answers, notes);
    long udp = published.stream().filter(port -> port.endsWith("/udp")).count();
    if (udp > 0) {
      notes
          .about(next)
          .note(
              FindingCode.PORTS_UNCHECKED,
              ("published UDP ports of %s were not checked (%d): a blocked UDP port cannot be"
                      + " told from a silent server")
                  .formatted(next.hostname(), udp),
              "if clients get no response, allow these UDP ports in the host firewall");
    }
  }

  /**
   * The ports that should answer on all addresses of a node, such as 8080/tcp. Those whose
   * allow-list lacks the prober are left out; null stands for a test namespace.
   */
  static List<String> published(
      ClusterState state, List<PortStatus> ports, NodeRecord node, @Nullable NodeRecord prober) {
    Set<String> restricted = new HashSet<>();
    state.services().values().stream()
        .flatMap(service -> service.ports().stream())
        .filter(port -> !admits(port, prober))
        .forEach(
            port ->
                restricted.add(
                    ServiceSpecs.publishedPort(port) + "/" + ServiceSpecs.protocol(port)));
    return Stream.concat(
            ports.stream()
                .filter(port -> port.bound() && !port.backends().isEmpty())
                .filter(port -> port.failure() == null) // PortHealthCheck has the cause
                .map(PortStatus::port)
                .filter(port -> port.indexOf(':') < 0),
            hostMode(state, node).keySet().stream())
        .filter(port -> !restricted.contains(port))
        .toList();
  }

  static boolean admits(PortConfig port, @Nullable NodeRecord client) {
    return port.allow() == null
        || (client != null
            && AddressSet.parse(port.allow()).contains(InetAddress.ofLiteral(client.address())));
  }

  /** The numbers of the TCP ports to check. */
  static List<Integer> tcp(List<String> published) {
    return published.stream()
        .filter(port -> port.endsWith(TCP))
        .map(port -> Integer.parseInt(port.substring(0, port.indexOf('/'))))
        .sorted()
        .limit(MOST_PORTS)
        .toList();
  }

  /**
   * Reports ports that do not answer.
   *
   * @param asker hostname of this node
   * @param hostMode as {@link #hostMode} returns it
   * @param answers true for a port that accepts connections, false for one that refuses them
   */
  static void judge(
      NodeRecord node,
      String asker,
      Map<String, String> hostMode,
      List<NodeRequests.Answer<Integer, Boolean>> answers,
      Notes notes) {
    if (answers.stream().anyMatch(answer -> EphemeralPorts.lackedFor(answer.error()))) {
      EphemeralPorts.report(node, notes);
      return;
    }
    unreachable(hostMode, answers)
        .forEach(
            (port, problem) ->
                notes
                    .on(node)
                    .port(port, "tcp")
                    .error(
                        FindingCode.PORT_UNREACHABLE,
                        unreachableText(port, asker, problem),
                        hostMode.containsKey(port + TCP)
                            ? HOST_MODE_FIX
                            : ingressFix(port, problem)));
    if (notes.isEmpty()) {
      long open = answers.stream().filter(answer -> Boolean.TRUE.equals(answer.answer())).count();
      long closed = answers.size() - open;
      notes.ok(
          "all published TCP ports of %s are reachable (%d)".formatted(node.hostname(), open)
              + (closed == 0
                  ? ""
                  : ", except %d on which the task is not listening".formatted(closed)));
    }
  }

  static String unreachableText(int port, String asker, String cause) {
    return "published port %d/tcp is not reachable from %s (%s)".formatted(port, asker, cause);
  }

  private static String ingressFix(int port, String problem) {
    return REFUSED.equals(problem)
        ? "run `meshctl doctor --local` on that node: its meshd is not running or knows no ready task, or its DOCKER-USER or INPUT chain rejects the port"
        : ("run `meshctl doctor --local` on that node to look for the rule; unless DOCKER-USER"
                + " restricts the port, add `tcp dport %d accept` to its INPUT chain")
            .formatted(port);
  }

  /**
   * The ports that do not answer, and why. Some servers open ports only when they need them, such
   * as FTP's passive range. So a port in host mode may refuse if its task answers on another.
   */
  static Map<Integer, String> unreachable(
      Map<String, String> hostMode, List<NodeRequests.Answer<Integer, Boolean>> answers) {
    Set<String> answering = new HashSet<>();
    for (var answer : answers) {
      if (Boolean.TRUE.equals(answer.answer())) {
        answering.add(hostMode.getOrDefault(answer.target() + TCP, ""));
      }
    }
    Map<Integer, String> unreachable = new LinkedHashMap<>();
    for (var answer : answers) {
      String task = hostMode.get(answer.target() + TCP);
      String problem = Boolean.FALSE.equals(answer.answer()) ? REFUSED : answer.failure();
      if (problem != null
          && !(REFUSED.equals(problem) && task != null && answering.contains(task))) {
        unreachable.put(answer.target(), problem);
      }
    }
    return unreachable;
  }

  /**
   * Ports that tasks publish in host mode on all addresses of their node, such as 8080/tcp, with
   * the tasks' IDs. Empty for a node with an IPv6 address: the kernel forwards these ports over
   * IPv4 only.
   */
  static Map<String, String> hostMode(ClusterState state, NodeRecord node) {
    Map<String, String> ports = new LinkedHashMap<>();
    if (node.address().indexOf(':') >= 0) {
      return ports;
    }
    for (TaskRecord task : state.tasks().values()) {
      List<PortConfig> held = task.status().hostPorts();
      if (held != null && task.serving() && task.nodeId().equals(node.id())) {
        held.stream()
            .filter(port -> port.hostIp() == null)
            .map(port -> ServiceSpecs.publishedPort(port) + "/" + ServiceSpecs.protocol(port))
            .forEach(port -> ports.put(port, task.id()));
      }
    }
    return ports;
  }

  /**
   * Whether the port would accept a connection, or refuses it. Tries twice, because the port may
   * just pass from one task to another.
   */
  static boolean connect(String address, int port, RoundTrip link)
      throws IOException, InterruptedException {
    Duration limit = PROBE_LIMIT.plusNanos(link.allowance());
    try {
      HalfOpenProbe.probe(null, address, port, limit);
      return true;
    } catch (IOException e) {
      Thread.sleep(PAUSE_MILLIS);
    }
    try {
      HalfOpenProbe.probe(null, address, port, limit);
      return true;
    } catch (ConnectException e) {
      return false;
    }
  }
}
