package io.meshd.daemon.state.machine;

import io.meshd.api.ApiEnum;
import io.meshd.api.Availability;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.volume.RemovedVolumes;
import java.util.Objects;

/** Applies commands that add, change and remove nodes. */
final class NodeTransitions {
  private NodeTransitions() {}

  static String upsert(Draft draft, Command.UpsertNode command) {
    NodeRecord old = draft.nodes.get(command.nodeId());
    if (old == null ? command.spec().is(NodeRole.MANAGER) : old.manager()) {
      CommandFormat.requireManager(draft.nodes.values(), command.description());
    }
    if (old == null) {
      put(
          draft,
          new NodeRecord(
              command.nodeId(),
              draft.version(),
              draft.at(),
              draft.at(),
              checked(command.spec()),
              command.description(),
              command.vtep(),
              command.controlAddress(),
              NodeRecord.NodeState.UNKNOWN,
              null,
              null,
              null,
              null,
              null,
              null,
              null));
    } else if (!old.description().equals(command.description())
        || !old.vtep().equals(command.vtep())
        || !old.controlAddress().equals(command.controlAddress())) {
      NodeRecord.Edit edit = old.new Edit();
      edit.description = command.description();
      edit.vtep = command.vtep();
      edit.controlAddress = command.controlAddress();
      put(draft, edit.build(draft));
      SourceChanges.onDescription(draft, old);
    }
    // A node joins even if a network is full; it has no ingress there until an address is freed.
    NodeAddresses.complete(draft);
    return command.nodeId();
  }

  /** Updates a node's description; refused for a removed node, which must not come back. */
  static String describe(Draft draft, Command.DescribeNode command) {
    NodeRecord old = draft.nodes.get(command.nodeId());
    if (old == null) {
      throw Refusal.notFound("node", command.nodeId());
    }
    if (!command.description().equals(old.description())) {
      if (old.manager()) {
        CommandFormat.requireManager(draft.nodes.values(), command.description());
      }
      NodeRecord.Edit edit = old.new Edit();
      edit.description = command.description();
      RuleSupport.described(draft, old, edit);
      put(draft, edit.build(draft));
      SourceChanges.onDescription(draft, old);
      if (RuleSupport.upgraded(draft, old, command.description())) {
        NodeAddresses.complete(draft);
      }
    }
    return old.id();
  }

  static String setStatus(Draft draft, Command.SetNodeStatus command) {
    NodeRecord old = draft.node(command.nodeId());
    if (old.status() == command.status()
        && Objects.equals(old.statusMessage(), command.message())) {
      return old.id();
    }
    NodeRecord.Edit edit = old.new Edit();
    edit.status = command.status();
    edit.statusMessage = command.message();
    edit.abandonedAt = null;
    put(draft, edit.build(draft));
    if (old.gone() && draft.means(CommandFormat.GONE_NODES)) {
      NodeAddresses.complete(draft);
    }
    return old.id();
  }

  static String updateSpec(Draft draft, Command.UpdateNodeSpec command) {
    NodeRecord old = draft.node(command.nodeId());
    Refusal.requireSameVersion(old.version(), command.version());
    Nodes.NodeSpec spec = checked(command.spec());
    if (old.manager() && spec.is(NodeRole.WORKER) && managers(draft) == 1) {
      // swarmkit manager/controlapi/node.go
      throw Refusal.precondition("attempting to demote the last manager of the swarm");
    }
    if (!old.manager() && spec.is(NodeRole.MANAGER)) {
      CommandFormat.requireManager(draft.nodes.values(), old.description());
    }
    NodeRecord.Edit edit = old.new Edit();
    edit.spec = spec;
    if (draft.means(CommandFormat.NODE_EXCLUSION) && excludes(draft, old, edit.build(draft))) {
      edit.exclusionVersion = draft.version();
    }
    put(draft, edit.build(draft));
    return old.id();
  }

  /** Whether a changed node no longer meets the constraints of a service that it met before. */
  private static boolean excludes(Draft draft, NodeRecord old, NodeRecord next) {
    return draft.services.values().stream()
        .map(service -> Constraint.of(service.spec().taskTemplate()))
        .anyMatch(all -> Constraint.allMatch(all, old) && !Constraint.allMatch(all, next));
  }

  static String takeOver(Draft draft, Command.TakeOver command) {
    NodeRecord self = draft.node(command.nodeId());
    HistoryTransitions.force(draft, draft.version() - 1);
    draft.skipVersions(0);
    for (NodeRecord node : Draft.sorted(draft.nodes)) {
      boolean isSelf = node.id().equals(self.id());
      NodeRole role = isSelf ? NodeRole.MANAGER : NodeRole.WORKER;
      Nodes.NodeSpec old = node.spec();
      if (isSelf || !role.matches(old.role())) {
        NodeRecord.Edit edit = node.new Edit();
        edit.spec = new Nodes.NodeSpec(old.name(), old.labels(), role.word(), old.availability());
        edit.statusMessage = isSelf ? null : node.statusMessage();
        if (draft.means(CommandFormat.DEMOTED_BY_TAKEOVER)
            && excludes(draft, node, edit.build(draft))) {
          edit.exclusionVersion = draft.version();
        }
        put(draft, edit.build(draft));
      }
    }
    return self.id();
  }

  private static long managers(Draft draft) {
    return draft.nodes.values().stream().filter(NodeRecord::manager).count();
  }

  private static Nodes.NodeSpec checked(Nodes.NodeSpec spec) {
    if (ApiEnum.find(NodeRole.values(), spec.role()) == null) {
      throw Refusal.invalid("invalid Role: \"" + spec.role() + "\"");
    }
    if (ApiEnum.find(Availability.values(), spec.availability()) == null) {
      throw Refusal.invalid("invalid Availability: \"" + spec.availability() + "\"");
    }
    return spec;
  }

  /** Removes a node by Swarm's rules, with its addresses and endpoints, and orphans its tasks. */
  static String remove(Draft draft, Command.RemoveNode command) {
    NodeRecord node = draft.node(command.nodeId());
    if (node.manager()) {
      throw Refusal.precondition(
          "node "
              + node.id()
              + " is a cluster manager and is a member of the raft cluster."
              + " It must be demoted to worker before removal");
    }
    if (!command.force() && node.status() == NodeRecord.NodeState.READY) {
      throw Refusal.precondition("node " + node.id() + " is not down and can't be removed");
    }
    draft.nodes = draft.nodes.minus(node.id());
    if (draft.means(CommandFormat.HELD_SLOTS)) {
      RemovedVolumes.afterRemoval(node, draft.nodes)
          .ifPresent(keeper -> draft.nodes = draft.nodes.plus(keeper.id(), keeper));
    }
    NodeAddresses.release(draft, node.id());
    for (EndpointRecord endpoint : Draft.sorted(draft.endpoints)) {
      if (endpoint.nodeId().equals(node.id())) {
        draft.endpoints = draft.endpoints.minus(endpoint.id());
      }
    }
    for (TaskRecord task : Draft.sorted(draft.tasks)) {
      if (task.nodeId().equals(node.id()) && !task.status().state().terminal()) {
        TaskTransitions.orphan(draft, task);
      }
    }
    KeyTransitions.nodeRemoved(draft);
    NodeAddresses.takeFreed(draft);
    return node.id();
  }

  private static void put(Draft draft, NodeRecord node) {
    draft.nodes = draft.nodes.plus(node.id(), node);
  }
}
