package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.link.BridgePort;
import io.meshd.daemon.host.link.IpChanges;
import io.meshd.daemon.host.link.Ipv6Interface;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.linux.UserNamespace;
import io.meshd.daemon.tasks.egress.EgressTable;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.dataplane.sys.netlink.AddressOption;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.vxlan.VxlanOverhead;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A task's network namespace and its interfaces: a TAP for each overlay, which the data plane makes
 * and this class configures, then a veth to a bridge of the node. All calls can be repeated.
 */
final class TaskInterfaces {
  private final NetworkNamespaces namespaces;
  private final @Nullable Path hostNetns;
  private final NodeBridges.Subnets subnets;

  TaskInterfaces(
      NetworkNamespaces namespaces, @Nullable Path hostNetns, NodeBridges.Subnets subnets) {
    this.namespaces = namespaces;
    this.hostNetns = hostNetns;
    this.subnets = subnets;
  }

  Path netns(String taskId) {
    return namespaces.path(taskId);
  }

  /** The namespace that the task runs in: its own, or the node's. */
  Path netns(DesiredTask task) {
    if (!task.onHostNetwork()) {
      return netns(task.id());
    }
    return hostNetns == null
        ? Path.of("/proc", Long.toString(ProcessHandle.current().pid()), "ns/net")
        : hostNetns;
  }

  /** Makes the namespace, with the settings that must precede the first device. */
  void prepare(DesiredTask task) throws IOException {
    if (task.onHostNetwork()) {
      return;
    }
    String taskId = task.id();
    namespaces.ensure(taskId);
    Map<String, String> settings = new LinkedHashMap<>(NodeNamespace.withoutIpv6());
    // As in Docker's containers: no root is needed to ping or to listen on port 80.
    settings.put("ipv4/ip_unprivileged_port_start", "0");
    settings.put("ipv4/ping_group_range", "0 " + UserNamespace.own().lastGroup());
    Sysctls.apply(netns(taskId), settings);
  }

  /** Sets the addresses of the TAPs, which must exist, and makes the veth. */
  void connect(StoredTask stored) throws IOException {
    DesiredTask task = stored.task();
    if (task.onHostNetwork()) {
      return;
    }
    IpChanges inside = new IpChanges().up("lo");
    int index = 0;
    for (DesiredTask.TaskNetwork network : task.networks()) {
      if (task.hasRestrictedEgress()) {
        inside.group("eth" + index, EgressTable.OVERLAY_GROUP);
      }
      overlay(inside, "eth" + index++, network);
    }
    BridgePort port = bridgePort(stored, "eth" + index);
    if (port != null) {
      IpChanges outside = new IpChanges();
      port.hostChanges(outside);
      outside.apply(hostNetns);
      port.insideChanges(inside);
    }
    inside.apply(netns(task.id()));
    index = 0;
    for (DesiredTask.TaskNetwork network : task.networks()) {
      String device = "eth" + index++;
      if (network.ipv6() != null) {
        Ipv6Interface.configure(netns(task.id()), device, network.ipv6());
      }
    }
  }

  /** Removes namespace and veth; the TAPs must be detached. */
  void remove(String taskId) throws IOException {
    ErrorList errors = new ErrorList();
    errors.attempt(() -> namespaces.remove(taskId));
    errors.attempt(() -> BridgePort.remove(BridgePort.hostDevice(taskId), hostNetns));
    errors.throwIfAny();
  }

  /** Addresses with prefix length, in the order of the interfaces. */
  List<String> addresses(StoredTask stored) {
    List<String> all = new ArrayList<>();
    for (DesiredTask.TaskNetwork network : stored.task().networks()) {
      all.add(network.address() + "/" + network.prefixLength());
    }
    if (stored.bridgeAddress() != null) {
      all.add(NodeBridges.withPrefix(stored.bridgeAddress(), bridgeSubnet(stored.task())));
    }
    return all;
  }

  private static void overlay(IpChanges changes, String device, DesiredTask.TaskNetwork network) {
    changes
        .mac(device, network.mac())
        .mtu(device, network.mtu())
        .gsoMaxSegments(device, VxlanOverhead.segmentsPerBatch(network.mtu()))
        .up(device)
        .address(device, network.address() + "/" + network.prefixLength(), AddressOption.BROADCAST);
    if (network.moreSubnets() != null) {
      for (String subnet : network.moreSubnets()) {
        changes.route(IpRoute.to(subnet, device).from(network.address()));
      }
    }
  }

  private @Nullable BridgePort bridgePort(StoredTask stored, String device) {
    String address = stored.bridgeAddress();
    if (address == null) {
      return null;
    }
    DesiredTask task = stored.task();
    boolean gateway = !task.networks().isEmpty();
    return new BridgePort(
        BridgePort.hostDevice(task.id()),
        netns(task.id()),
        device,
        gateway ? NodeBridges.GATEWAY : NodeBridges.LOCAL,
        bridgeSubnet(task),
        address,
        gateway);
  }

  private String bridgeSubnet(DesiredTask task) {
    return task.networks().isEmpty() ? subnets.local() : subnets.gateway();
  }
}
