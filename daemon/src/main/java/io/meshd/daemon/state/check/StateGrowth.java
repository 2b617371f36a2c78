package io.meshd.daemon.state.check;

import com.google.common.math.LongMath;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.References;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.format.StateLimit;
import io.meshd.daemon.state.format.StateSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Admits commands to the log as long as the state stays within its {@link StateLimit}, and the
 * services within the {@link NodeCapacity}.
 *
 * <p>Only what users add counts as growth. Removals, scaling down, rollbacks, small edits, the
 * status of nodes and tasks, and tasks that replace others always pass, so a full cluster goes on
 * running and can be repaired. Thread-safe.
 */
public final class StateGrowth {
  /** An edit that adds no more JSON than this passes: another image, or a client's defaults. */
  private static final int SMALL_EDIT_BYTES = 1024;

  /** Growth of the commands that are on their way through the log. */
  private long reserved;

  /** The specs of these commands. */
  private final List<Services.ServiceSpec> pending = new ArrayList<>();

  /** Guarded by {@link #pending}. */
  private final CostBound bound = new CostBound();

  /**
   * The decision on a command.
   *
   * @param bytes reserved until {@link #release}
   * @param spec counts as the service's until then
   */
  public record Admission(
      long bytes, Services.@Nullable ServiceSpec spec, Outcome.@Nullable Refused refusal) {}

  private static final Admission PASSES = new Admission(0, null, null);

  /** Decides on a command for the newest state. */
  public Admission admit(ClusterState state, Command command) {
    if (command instanceof Command.UpsertNode join && !state.nodes().containsKey(join.nodeId())) {
      String tooSmall = new NodeCapacity(state, List.of()).refusal(join.description());
      if (tooSmall != null) {
        return refused(tooSmall);
      }
      return isManager(join.spec()) ? admitManager(state, join.description()) : PASSES;
    }
    if (command instanceof Command.UpdateNodeSpec update && isManager(update.spec())) {
      NodeRecord node = state.nodes().get(update.nodeId());
      if (node != null && !node.manager()) {
        return admitManager(state, node.description());
      }
    }
    Admission size = admitSize(state, command);
    Services.ServiceSpec spec = size.refusal == null ? newSpec(state, command) : null;
    return spec == null ? size : admitSpec(state, spec, size);
  }

  /** The spec that a user gives a service; null for other commands, and for an invalid one. */
  private static Services.@Nullable ServiceSpec newSpec(ClusterState state, Command command) {
    if (command instanceof Command.CreateService create) {
      return NodeCapacity.valid(state, create.spec());
    }
    return command instanceof Command.UpdateService update && update.rollback() == null
        ? NodeCapacity.valid(state, update.spec())
        : null;
  }

  private Admission admitSpec(ClusterState state, Services.ServiceSpec spec, Admission size) {
    String refusal;
    // Not the lock of the reserved bytes, for which the creation of tasks would wait.
    synchronized (pending) {
      refusal =
          bound.surelyFits(state, pending, spec)
              ? null
              : new NodeCapacity(state, pending).refusal(spec);
      if (refusal == null) {
        pending.add(spec);
        return new Admission(size.bytes, spec, null);
      }
    }
    release(size);
    return refused(refusal);
  }

  private Admission admitSize(ClusterState state, Command command) {
    long growth = growth(state, command);
    if (growth <= 0) {
      return PASSES;
    }
    long size = StateSize.of(state);
    StateLimit limit = StateLimit.of(state);
    synchronized (this) {
      size += reserved;
      if (growth <= limit.bytes() - size) {
        reserved += growth;
        return new Admission(growth, null, null);
      }
    }
    if (command instanceof Command.CreateTasks create && onlyReplaces(state, create)) {
      return PASSES;
    }
    return refused(
        "the cluster state is limited to %s; it uses %s, and this change adds %s: %s"
            .formatted(
                StateSize.text(limit.bytes()),
                StateSize.text(size),
                growth < 1 << 20 ? "%d bytes".formatted(growth) : StateSize.text(growth),
                limit.advice()));
  }

  /** To be called when the command has been applied, or has failed. */
  public void release(Admission admission) {
    synchronized (this) {
      reserved -= admission.bytes;
    }
    if (admission.spec != null) {
      synchronized (pending) {
        pending.remove(admission.spec);
      }
    }
  }

  /** Counts a service's tasks from now on, for a dry run, in which nothing creates them. */
  public synchronized void reserveTasks(ClusterState state, Services.ServiceSpec spec) {
    reserved += ofTasks(state, spec);
  }

  private static Admission refused(String message) {
    return new Admission(0, null, new Outcome.Refused(Outcome.Reason.NO_SPACE, message));
  }

  private static boolean isManager(Nodes.NodeSpec spec) {
    return NodeRole.MANAGER.matches(spec.role());
  }

  private static Admission admitManager(ClusterState state, Nodes.NodeDescription node) {
    StateLimit limit = StateLimit.ofManager(node);
    long size = StateSize.of(state);
    return size <= limit.bytes()
        ? PASSES
        : refused(
            "the cluster state uses %s, but as a manager %s can hold only %s: %s"
                .formatted(
                    StateSize.text(size),
                    node.hostname(),
                    StateSize.text(limit.bytes()),
                    limit.advice()));
  }

  private static long growth(ClusterState state, Command command) {
    return switch (command) {
      // The first part reserves the others, so that no payload is refused halfway.
      case Command.CreatePayload c ->
          StateSize.ofRecord(c) + (c.parts() - 1L) * StateSize.PART_BYTES;
      case Command.CreateService c ->
          LongMath.saturatedAdd(StateSize.ofRecord(c), ofTasks(state, c.spec()));
      case Command.UpdateService c -> c.rollback() == null ? ofUpdate(state, c) : 0;
      case Command.CreateTasks c -> {
        ServiceRecord service = state.services().get(c.serviceId());
        yield service == null
            ? 0
            : c.tasks().size() * StateSize.ofNewTask(service.spec().taskTemplate());
      }
      case Command.UpdatePayload c -> {
        PayloadRecord old = state.payloads().records().get(c.id());
        yield old == null ? 0 : ofEdit(old.labels(), c.labels());
      }
      case Command.UpdateNodeSpec c -> {
        NodeRecord old = state.nodes().get(c.nodeId());
        yield old == null ? 0 : ofEdit(old.spec(), c.spec());
      }
      case Command.CreateNetwork _,
          Command.CreateOneOff _,
          Command.CreateNodeLocalNetwork _,
          Command.AttachEndpoint _,
          Command.AttachContainer _ ->
          StateSize.ofRecord(command);
      case Command.AdoptNetwork c -> isAdopted(state, c.swarmId()) ? 0 : StateSize.ofRecord(c);
      case Command.FollowServices c -> {
        NetworkRecord network = References.find(state.networks(), NetworkRecord::name, c.network());
        AdoptedNetwork old = network == null ? null : network.swarm();
        yield old == null ? 0 : ofEdit(old.services(), c.services());
      }
      case Command.NameContainers c ->
          c.containers().stream().mapToLong(named -> ofNames(state, named)).sum();
      // Counted with the command that came before: CreatePayload, or the service's.
      case Command.AddPayloadPart _, Command.AssignTasks _ -> 0;
      // At most one entry's size for each node or task, and needed to repair a full cluster.
      case Command.UpsertNode _, Command.DescribeNode _, Command.ReportTasks _ -> 0;
      case Command.SetVolumeHomes _, Command.RequestPulls _, Command.ReportPull _ -> 0;
      case Command.BeginMove _, Command.EndMove _, Command.ForgetVolumes _ -> 0;
      // The cluster's own record, which has the limit, and a backup of any size.
      case Command.InitCluster _,
          Command.UpdateCluster _,
          Command.RotateToken _,
          Command.SetUnlockKey _,
          Command.RequestKeyRotation _,
          Command.AdvanceKeyRotation _,
          Command.RotateAuthority _,
          Command.FinishAuthority _,
          Command.RestoreState _,
          Command.TakeOver _ ->
          0;
      // These replace a short value, or remove.
      case Command.SetNodeStatus _,
          Command.BeginDeploy _,
          Command.AnnounceRelease _,
          Command.BeginTerm _,
          Command.SetDefaultPolicy _,
          Command.SetUpdateStatus _,
          Command.SetDesiredState _,
          Command.RemoveNode _,
          Command.RemoveNetwork _,
          Command.RemoveIngress _,
          Command.RemoveNodeLocalNetwork _,
          Command.RemoveService _,
          Command.RemoveTasks _,
          Command.RemovePayload _,
          Command.DetachEndpoint _ ->
          0;
    };
  }

  private static boolean isAdopted(ClusterState state, String swarmId) {
    return state.networks().values().stream()
        .anyMatch(network -> network.swarm() != null && network.swarm().id().equals(swarmId));
  }

  private static long ofNames(ClusterState state, Command.ContainerName named) {
    EndpointRecord endpoint = state.endpoints().get(named.endpointId());
    EndpointRecord.Container old = endpoint == null ? null : endpoint.container();
    return endpoint == null || old == null
        ? 0
        : ofEdit(
            new Command.ContainerName(endpoint.id(), old.id(), endpoint.name(), old.aliases()),
            named);
  }

  private static long ofEdit(Object old, Object next) {
    return StateCodec.encodedBytes(next) - StateCodec.encodedBytes(old) <= SMALL_EDIT_BYTES
        ? 0
        : StateSize.ofRecord(next) - StateSize.ofRecord(old);
  }

  private static long ofUpdate(ClusterState state, Command.UpdateService update) {
    ServiceRecord old = References.find(state.services(), ServiceRecord::name, update.service());
    if (old == null) {
      return 0;
    }
    long edit = ofEdit(old.spec(), update.spec());
    if (edit <= 0 && tasks(state, update.spec()) <= tasks(state, old.spec())) {
      return 0;
    }
    return LongMath.saturatedAdd(edit, ofTasks(state, update.spec()) - ofTasks(state, old.spec()));
  }

  /** The size of a service's tasks. A job keeps one for each completion. */
  private static long ofTasks(ClusterState state, Services.ServiceSpec spec) {
    if (spec.taskTemplate() == null) {
      return 0; // the state machine refuses it
    }
    long addresses = (long) ServiceSpecs.attachments(spec).size() * StateSize.ATTACHMENT_BYTES;
    return LongMath.saturatedMultiply(
        tasks(state, spec), StateSize.ofNewTask(spec.taskTemplate()) + addresses);
  }

  private static long tasks(ClusterState state, Services.ServiceSpec spec) {
    if (ServiceSpecs.global(spec)) {
      return state.presentNodes().size();
    }
    return Math.max(0, ServiceSpecs.replicas(spec));
  }

  /** Whether each new task's slot, or in a global service its node, has a task already. */
  private static boolean onlyReplaces(ClusterState state, Command.CreateTasks create) {
    ServiceRecord service = state.services().get(create.serviceId());
    boolean global = service != null && ServiceSpecs.global(service.spec());
    Set<Object> taken =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(create.serviceId()))
            .<Object>map(task -> global ? task.nodeId() : task.slot())
            .collect(Collectors.toSet());
    return create.tasks().stream()
        .allMatch(task -> taken.contains(global ? task.nodeId() : task.slot()));
  }
}
