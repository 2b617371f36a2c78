package io.meshd.daemon.observe.doctor.firewall;

import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.peers.ControlCheck;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Takes the targets of {@link TaskPaths} from the cluster's state. */
public record TaskPathCheck(ExaminedNode here, List<PortStatus> ports, TaskHost host)
    implements Check {
  /** Leaves time for two lost SYNs, and afterwards for finding the cause. */
  private static final Duration LIMIT = Duration.ofSeconds(4);

  @Override
  public void run(Notes notes) throws IOException, InterruptedException {
    TaskPaths.Peer peer =
        here.peers().stream()
            .filter(node -> isIpv4(node.address()))
            .findFirst()
            .map(
                node ->
                    new TaskPaths.Peer(node.hostname(), node.address(), ControlCheck.portOf(node)))
            .orElse(null);
    NodeRecord self = here.self();
    // Otherwise another node connects to them, through the real interface: see FirewallCheck.
    boolean ownPorts = here.alone() || here.others().isEmpty();
    TaskPaths.Ports own =
        self == null || !ownPorts
            ? null
            : new TaskPaths.Ports(
                isIpv4(self.address()) && isLocal(self.address()) ? self.address() : null,
                FirewallCheck.tcp(FirewallCheck.published(here.state(), ports, self, null)),
                FirewallCheck.hostMode(here.state(), self));
    new TaskPaths(host, tasks(), peer, own, here.links().extend(LIMIT, 1)).examine(notes);
  }

  private List<TaskPaths.Task> tasks() {
    List<TaskPaths.Task> tasks = new ArrayList<>();
    for (TaskRecord task : here.state().tasks().values()) {
      if (task.nodeId().equals(here.nodeId())
          && task.running()
          && !ServiceSpecs.managesItsNetwork(task.spec())) {
        List<TaskPaths.Overlay> overlays = new ArrayList<>();
        for (Attachment attachment : task.ownAttachments(here.state())) {
          NetworkRecord network = here.state().networks().get(attachment.networkId());
          if (network != null) {
            overlays.add(
                new TaskPaths.Overlay(network.name(), attachment.address(), network.gateway()));
          }
        }
        tasks.add(
            new TaskPaths.Task(
                task.id(), task.name(), overlays, task.spec().hasRestrictedEgress()));
      }
    }
    return tasks;
  }

  private static boolean isIpv4(String address) {
    return address.indexOf(':') < 0;
  }

  /** False behind NAT. */
  private static boolean isLocal(String address) throws IOException {
    return NetworkInterface.getByInetAddress(InetAddress.ofLiteral(address)) != null;
  }
}
