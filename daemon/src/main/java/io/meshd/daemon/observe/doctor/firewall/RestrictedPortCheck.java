package io.meshd.daemon.observe.doctor.firewall;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.host.firewall.HostFirewall;
import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Notes the published ports that this node's DOCKER-USER closes to the node that probes them in
 * {@link FirewallCheck}. Such a rule is the administrator's decision, so the leader shows the note
 * instead of that node's error. A rule that admits nobody gets a warning.
 */
public record RestrictedPortCheck(
    ExaminedNode here, List<PortStatus> ports, TaskHost host, HostFirewall firewall)
    implements Check {
  private static final String FIX =
      "nothing, if the port is meant only for certain clients; otherwise change that rule";

  @Override
  public void run(Notes notes) throws IOException {
    NodeRecord self = here.self();
    List<NodeRecord> others = here.others();
    if (self == null || others.isEmpty()) {
      return;
    }
    NodeRecord prober = ExaminedNode.next(others, self, others.size()).getLast();
    Map<String, String> hostMode = FirewallCheck.hostMode(here.state(), self);
    List<ListeningPort> ingress = new ArrayList<>();
    Map<ListeningPort, InetSocketAddress> targets = new LinkedHashMap<>();
    for (int number :
        FirewallCheck.tcp(FirewallCheck.published(here.state(), ports, self, prober))) {
      ListeningPort port = new ListeningPort("tcp", null, number);
      String taskId = hostMode.get(port.toString());
      if (taskId == null) {
        ingress.add(port);
      } else {
        target(taskId, number, prober).ifPresent(target -> targets.put(port, target));
      }
    }
    InetAddress client = InetAddress.ofLiteral(prober.address());
    var denials = new LinkedHashMap<>(firewall.denials(client, ingress));
    denials.putAll(firewall.hostModeDenials(client, targets));
    denials.forEach(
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
          } else if (here.alone()) {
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

  /**
   * Where NAT leads a host-mode port: to the address from which its task reaches the prober. Empty
   * for a task on the network {@code host}, and for one that has just stopped.
   */
  private Optional<InetSocketAddress> target(String taskId, int published, NodeRecord prober) {
    Path netns = host.netns().apply(taskId);
    TaskRecord task = here.state().tasks().get(taskId);
    List<PortConfig> ports = task == null ? null : task.status().hostPorts();
    if (netns == null || ports == null) {
      return Optional.empty();
    }
    String address;
    try {
      address = new NamespaceClient(netns, Duration.ZERO).sourceTo(prober.address());
    } catch (IOException _) {
      return Optional.empty(); // the prober's finding stays
    }
    if (address == null) {
      return Optional.empty();
    }
    InetAddress ip = InetAddress.ofLiteral(address);
    return ports.stream()
        .filter(port -> port.hostIp() == null && ServiceSpecs.protocol(port).equals("tcp"))
        .filter(port -> ServiceSpecs.publishedPort(port) == published)
        .map(port -> new InetSocketAddress(ip, port.targetPort()))
        .findFirst();
  }

  /** Removes the errors that a finding of this check explains from the findings of all nodes. */
  public static void removeExplained(List<Finding> findings) {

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
}
