package io.meshd.daemon.state.machine;

import static io.meshd.api.Availability.DRAIN;

import io.meshd.api.Nodes;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SpecGate;
import io.meshd.daemon.state.SpecGate.Rule;
import io.meshd.daemon.state.format.Command;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps rules away from nodes that would ignore them. Rules are the settings that every node has to
 * enforce: some of services ({@link SpecGate}), and the default policies of networks.
 *
 * <ul>
 *   <li>A new or changed rule is refused while the cluster has an older node, even one that is
 *       down.
 *   <li>While rules exist, an older node cannot join.
 *   <li>A worker that is downgraded while rules exist is drained, and loses its own addresses on
 *       the overlays, from which its published ports reach the tasks.
 * </ul>
 *
 * All this begins when the managers agree on {@link CommandFormat#ACCESS_AND_ADDRESSES}, so logs of
 * earlier versions give the same state as before. Until then the API refuses rules.
 */
public final class RuleSupport {

  private RuleSupport() {}

  /** Refuses a command that would bring a rule and an older node together. */
  static void check(Draft draft, Command command) {
    switch (command) {
      case Command.CreateService create -> checkRules(draft, SpecGate.rulesOf(create.spec()));
      case Command.CreateOneOff create -> checkRules(draft, SpecGate.rulesOf(create.spec()));
      case Command.UpdateService update -> {
        // The leader's rollback of a failed update must succeed. The doctor then names the node.

        List<Rule> rules = new ArrayList<>(SpecGate.rulesOf(update.spec()));
        if (update.byUser() && !rules.isEmpty()) {
          rules.removeAll(SpecGate.rulesOf(draft.service(update.service()).spec()));
          checkRules(draft, rules);
        }
      }
      case Command.CreateNetwork create ->
          checkDefault(
              draft,
              NetworkRecord.defaultPolicy(create.request().labels(), create.request().options()));
      case Command.SetDefaultPolicy set -> checkDefault(draft, set.policy());
      case Command.AdoptNetwork adopt when !isAdopted(draft, adopt.swarmId()) ->
          checkDefault(draft, NetworkRecord.defaultPolicy(null, adopt.options()));
      case Command.UpsertNode join when !draft.nodes.containsKey(join.nodeId()) ->
          checkNode(draft, join.description(), "joins");
      case Command.UpdateNodeSpec update when !DRAIN.matches(update.spec().availability()) -> {
        NodeRecord node = draft.node(update.nodeId());
        if (DRAIN.matches(node.spec().availability())) {
          checkNode(draft, node.description(), "runs tasks");
        }
      }
      case Command.InitCluster _,
          Command.RotateToken _,
          Command.SetUnlockKey _,
          Command.UpsertNode _,
          Command.SetNodeStatus _,
          Command.UpdateNodeSpec _,
          Command.RemoveNode _,
          Command.RemoveNetwork _,
          Command.RemoveIngress _,
          Command.SetUpdateStatus _,
          Command.SetVolumeHomes _,
          Command.BeginMove _,
          Command.EndMove _,
          Command.ForgetVolumes _,
          Command.BeginDeploy _,
          Command.AnnounceRelease _,
          Command.RequestPulls _,
          Command.ReportPull _,
          Command.RemoveService _,
          Command.CreateTasks _,
          Command.AssignTasks _,
          Command.SetDesiredState _,
          Command.ReportTasks _,
          Command.RemoveTasks _,
          Command.AttachEndpoint _,
          Command.DetachEndpoint _,
          Command.AttachContainer _,
          Command.NameContainers _,
          Command.UpdateCluster _,
          Command.RequestKeyRotation _,
          Command.AdvanceKeyRotation _,
          Command.RestoreState _,
          Command.TakeOver _,
          Command.BeginTerm _,
          Command.RotateAuthority _,
          Command.FinishAuthority _,
          Command.DescribeNode _,
          Command.AdoptNetwork _,
          Command.FollowServices _,
          Command.CreatePayload _,
          Command.AddPayloadPart _,
          Command.UpdatePayload _,
          Command.RemovePayload _,
          Command.CreateNodeLocalNetwork _,
          Command.RemoveNodeLocalNetwork _ -> {}
    }
  }

  private static boolean isAdopted(Draft draft, String swarmId) {
    return draft.networks.values().stream()
        .anyMatch(network -> network.swarm() != null && network.swarm().id().equals(swarmId));
  }

  private static void checkDefault(Draft draft, String policy) {
    if (!policy.equals("allow")) {
      checkRules(
          draft, List.of(new Rule("a default policy", policy, CommandFormat.ACCESS_AND_ADDRESSES)));
    }
  }

  private static void checkRules(Draft draft, List<Rule> rules) {
    for (Rule rule : rules) {
      List<NodeRecord> older = older(draft.nodes.values(), rule.format());
      if (!older.isEmpty() && begun(draft)) {
        throw Refusal.precondition(
            ("%s must be enforced by every node, but meshd is too old on %s: upgrade it there, or"
                    + " remove the node")
                .formatted(rule.kind(), names(older.stream())));
      }
    }
  }

  private static void checkNode(Draft draft, Nodes.NodeDescription node, String action) {
    String rule = unenforced(draft, node);
    if (rule != null) {
      throw Refusal.precondition(
          "%s, which meshd on %s is too old to enforce: upgrade it before the node %s"
              .formatted(rule, node.hostname(), action));
    }
  }

  /** Says which rule a node with this description would ignore; null for none. */
  static @Nullable String unenforced(Draft draft, Nodes.NodeDescription node) {
    String rule = ignoredBy(node, draft.services.values(), draft.networks.values());
    return rule != null && begun(draft) ? rule : null;
  }

  /** Says which rule a node is too old for, the same one on every manager; null for none. */
  public static @Nullable String ignoredBy(
      Nodes.NodeDescription node,
      Collection<ServiceRecord> services,
      Collection<NetworkRecord> networks) {
    int format = CommandFormat.of(node);
    if (format >= CommandFormat.CURRENT) {
      return null;
    }
    return Stream.concat(
            services.stream()
                .flatMap(
                    one ->
                        SpecGate.rulesOf(one.spec()).stream()
                            .filter(rule -> rule.format() > format)
                            .map(rule -> "service " + one.name() + " has " + rule.kind())),
            networks.stream()
                .filter(one -> isOlder(node) && !one.defaultPolicy().equals("allow"))
                .map(one -> "network " + one.name() + " has a default policy"))
        .min(Comparator.naturalOrder())
        .orElse(null);
  }

  /** Isolates a node that was downgraded while rules exist. */
  static void described(Draft draft, NodeRecord old, NodeRecord.Edit edit) {
    if (unenforced(draft, old.description()) == null
        && unenforced(draft, edit.description) != null) {
      Nodes.NodeSpec spec = old.spec();
      edit.spec = new Nodes.NodeSpec(spec.name(), spec.labels(), spec.role(), DRAIN.word());
      NodeAddresses.release(draft, old.id());
    }
  }

  /** Whether a node may have been without its addresses, and can have them again. */
  static boolean upgraded(Draft draft, NodeRecord old, Nodes.NodeDescription now) {
    return (isOlder(old.description()) && !isOlder(now) && begun(draft))
        || (unenforced(draft, old.description()) != null && unenforced(draft, now) == null);
  }

  /** The nodes that cannot enforce rules. */
  private static List<NodeRecord> older(Collection<NodeRecord> nodes) {
    return older(nodes, CommandFormat.ACCESS_AND_ADDRESSES);
  }

  /** The nodes that do not know this {@link CommandFormat}. */
  private static List<NodeRecord> older(Collection<NodeRecord> nodes, int format) {
    return nodes.stream().filter(node -> !node.knows(format)).toList();
  }

  private static boolean isOlder(Nodes.NodeDescription node) {
    return CommandFormat.of(node) < CommandFormat.ACCESS_AND_ADDRESSES;
  }

  private static boolean begun(Draft draft) {
    return older(draft.nodes.values()).stream().noneMatch(NodeRecord::manager);
  }

  private static String names(Stream<NodeRecord> nodes) {
    return nodes
        .map(
            node -> node.hostname() + (node.status() == NodeRecord.NodeState.DOWN ? " (down)" : ""))
        .sorted()
        .collect(Collectors.joining(", "));
  }
}
