package io.meshd.daemon.state.view;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.pcollections.PMap;

/**
 * The assignments that a node has learned by gossip and that are newer than its state.
 *
 * <ul>
 *   <li>An assignment that is not newer than the state has no effect: the state either has it, or
 *       knows that it has ended.
 *   <li>The newest assignment wins an address. Whatever had the address before has ended, and stays
 *       so after the winner's end, because the winner is remembered until the state catches up. So
 *       this holds at most one entry for each address of the node's networks.
 *   <li>An assignment adds a member to a service. Rules, published ports and virtual IPs come from
 *       the state alone.
 * </ul>
 *
 * <p>Not thread-safe.
 */
public final class NewerAssignments {
  /** By {@link #key}. */
  private final Map<String, Assignment> byAddress = new HashMap<>();

  /** Whether the assignment says something that the state does not, or may do so. */
  public static boolean isNews(Assignment assignment, ClusterState state) {
    if (assignment.version() <= state.version()) {
      return false;
    }
    TaskRecord task = state.tasks().get(assignment.id());
    if (task != null && task.status().state().terminal()) {
      return false;
    }
    NodeRecord node = state.nodes().get(assignment.node().id());
    NodeAddress address = state.nodeAddresses().get(assignment.id());
    boolean known =
        task != null
            ? isPlaced(task, assignment)
            : address != null && assignment.attachments().contains(address.attachment());
    return !known || node == null || node.status() == NodeState.DISCONNECTED;
  }

  private static boolean isPlaced(TaskRecord task, Assignment assignment) {
    return task.nodeId().equals(assignment.node().id())
        && task.attachments().equals(assignment.attachments());
  }

  /** Adds an assignment whose signature is valid. */
  public void add(Assignment assignment) {
    for (Attachment at : assignment.attachments()) {
      byAddress.merge(key(at), assignment, (old, now) -> now.version() > old.version() ? now : old);
    }
  }

  /** Forgets those of a history that has skipped past this state's. */
  public void dropOtherHistories(ClusterState state) {
    byAddress.values().removeIf(each -> History.hasGap(state.version(), each.version()));
  }

  public void clear() {
    byAddress.clear();
  }

  /** The oldest first. */
  public List<Assignment> all() {
    return byAddress.values().stream()
        .distinct()
        .sorted(Comparator.comparingLong(Assignment::version))
        .toList();
  }

  /** The state with the assignments that are newer than it; forgets the others. */
  public ClusterState applyTo(ClusterState state) {
    byAddress.values().removeIf(assignment -> assignment.version() <= state.version());
    if (byAddress.isEmpty()) {
      return state;
    }
    Records records = new Records(state);
    records.releaseAddresses();
    for (Assignment assignment : all()) {
      if (assignment.attachments().stream().noneMatch(at -> isLost(key(at), assignment.id()))) {
        records.add(assignment);
      }
    }
    return new ClusterState(
        state.version(),
        state.cluster(),
        records.nodes,
        state.networks(),
        records.services,
        records.tasks,
        records.endpoints,
        records.addresses,
        state.allocation(),
        state.payloads(),
        state.nodeLocalNetworks());
  }

  private boolean isLost(String address, String holder) {
    Assignment newest = byAddress.get(address);
    return newest != null && !newest.id().equals(holder);
  }

  private static String key(Attachment at) {
    return at.networkId() + " " + at.address();
  }

  private static String key(Services.VirtualIp vip) {
    return vip.networkId() + " " + vip.addr().substring(0, vip.addr().indexOf('/'));
  }

  /** The records that assignments change. */
  private final class Records {
    PMap<String, NodeRecord> nodes;
    PMap<String, ServiceRecord> services;
    PMap<String, TaskRecord> tasks;
    PMap<String, EndpointRecord> endpoints;
    PMap<String, NodeAddress> addresses;

    Records(ClusterState state) {
      nodes = state.nodes();
      services = state.services();
      tasks = state.tasks();
      endpoints = state.endpoints();
      addresses = state.nodeAddresses();
    }

    void releaseAddresses() {
      for (TaskRecord task : tasks.values()) {
        if (task.attachments().stream().anyMatch(at -> isLost(key(at), task.id()))) {
          // The record stays: the task may still run here, and need its allow-lists.
          tasks =
              tasks.plus(
                  task.id(),
                  task.withAttachments(List.of()).with(TaskState.SHUTDOWN, task.status()));
        }
      }
      for (EndpointRecord endpoint : endpoints.values()) {
        if (isLost(key(endpoint.attachment()), endpoint.id())) {
          endpoints = endpoints.minus(endpoint.id());
        }
      }
      for (NodeAddress address : addresses.values()) {
        if (isLost(key(address.attachment()), address.key())) {
          addresses = addresses.minus(address.key());
        }
      }
      for (ServiceRecord service : services.values()) {
        ServiceRecord.Edit edit = service.new Edit();
        edit.virtualIps =
            service.virtualIps().stream().filter(vip -> !isLost(key(vip), service.id())).toList();
        if (!edit.virtualIps.equals(service.virtualIps())) {
          services = services.plus(service.id(), edit.build());
        }
      }
    }

    void add(Assignment assignment) {
      String nodeId = assignment.node().id();
      NodeRecord node = nodes.get(nodeId);
      if (node == null) {
        nodes = nodes.plus(nodeId, assignment.nodeRecord());
      } else if (node.status() == NodeState.DISCONNECTED) {
        // The daemon that the state still waits for has called a manager.
        nodes = nodes.plus(nodeId, node.withStatus(NodeState.READY));
      }
      Assignment.OfTask task = assignment.task();
      Assignment.OfEndpoint endpoint = assignment.endpoint();
      if (task != null) {
        addTask(assignment, task);
      } else if (endpoint != null) {
        endpoints = endpoints.plus(assignment.id(), assignment.endpointRecord(endpoint));
      } else {
        NodeAddress address = new NodeAddress(nodeId, assignment.attachments().getFirst());
        addresses = addresses.plus(address.key(), address);
      }
    }

    private void addTask(Assignment assignment, Assignment.OfTask task) {
      TaskRecord known = tasks.get(assignment.id());
      if (known != null && (known.status().state().terminal() || isPlaced(known, assignment))) {
        return;
      }
      tasks = tasks.plus(assignment.id(), assignment.taskRecord(task));
      ServiceRecord service = services.get(task.serviceId());
      if (service != null) {
        Map<Long, List<Services.PortConfig>> ports = new HashMap<>(service.portsBefore());
        ports.put(
            task.ownSpecVersion(), task.ports().stream().map(Assignment.Port::config).toList());
        ServiceRecord.Edit edit = service.new Edit();
        edit.earlierPorts = ports;
        services = services.plus(service.id(), edit.build());
      }
    }
  }
}
