package io.meshd.daemon.observe.doctor;

import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Takes the targets of {@link TaskPaths} from the cluster's state. */
final class TaskPathCheck implements Check {
  /** Leaves time for two lost SYNs, and afterwards for finding the cause. */
  private static final Duration LIMIT = Duration.ofSeconds(4);

  @Override
  public void run(CheckContext context, Notes notes) throws IOException, InterruptedException {
    TaskPaths.Peer peer =
        context.peers().stream()
            .filter(node -> isIpv4(node.address()))
            .findFirst()
            .map(
                node ->
                    new TaskPaths.Peer(node.hostname(), node.address(), ControlCheck.portOf(node)))
            .orElse(null);
    NodeRecord self = context.self();
    // Otherwise another node connects to them, through the real interface: see FirewallCheck.
    boolean ownPorts = context.alone() || context.others().isEmpty();
    TaskPaths.Ports ports =
        self == null || !ownPorts
            ? null
            : new TaskPaths.Ports(
                isIpv4(self.address()) && isLocal(self.address()) ? self.address() : null,
                FirewallCheck.tcp(FirewallCheck.published(context, self)),
                FirewallCheck.hostMode(context.state(), self));
    new TaskPaths(context.tasks(), tasks(context), peer, ports, LIMIT).examine(notes);
  }

  private static List<TaskPaths.Task> tasks(CheckContext context) {
    List<TaskPaths.Task> tasks = new ArrayList<>();
    for (TaskRecord task : context.state().tasks().values()) {
      if (task.nodeId().equals(context.nodeId()) && task.running() && !managesItsNetwork(task)) {
        List<TaskPaths.Overlay> overlays = new ArrayList<>();
        for (Attachment attachment : task.ownAttachments(context.state())) {
          NetworkRecord network = context.state().networks().get(attachment.networkId());
          if (network != null) {
            overlays.add(
                new TaskPaths.Overlay(network.name(), attachment.address(), network.gateway()));
          }
        }
        tasks.add(new TaskPaths.Task(task.id(), task.name(), overlays));
      }
    }
    return tasks;
  }

  /** A VPN client, for example, has routes and a firewall of its own. */
  private static boolean managesItsNetwork(TaskRecord task) {
    List<String> added = task.spec().containerSpec().capabilityAdd();
    return added != null && added.stream().anyMatch(c -> c.matches("(?i)(CAP_)?(NET_ADMIN|ALL)"));
  }

  private static boolean isIpv4(String address) {
    return address.indexOf(':') < 0;
  }

  /** False behind NAT. */
  private static boolean isLocal(String address) throws IOException {
    return NetworkInterface.getByInetAddress(InetAddress.ofLiteral(address)) != null;
  }
}
