package io.meshd.daemon.state;

import com.google.common.math.LongMath;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Admits commands to the log as long as the state stays within its {@link StateLimit}.
 *
 * <p>Only what users add counts as growth. Removals, scaling down, rollbacks, small edits, all that
 * nodes report, and tasks that replace others always pass, so a full cluster goes on running and
 * can be repaired. Thread-safe.
 */
public final class StateGrowth {
  /** An edit that adds no more JSON than this passes: another image, or a client's defaults. */
  private static final int SMALL_EDIT_BYTES = 1024;

  /** Growth of the commands that are on their way through the log. */
  private long reserved;

  /**
   * The decision on a command.
   *
   * @param bytes reserved until {@link #release}
   */
  public record Admission(long bytes, Outcome.@Nullable Refused refusal) {}

  private static final Admission PASSES = new Admission(0, null);

  /** Decides on a command for the newest state. */
  public Admission admit(ClusterState state, Command command) {
    Nodes.NodeDescription manager = newManager(state, command);
    if (manager != null) {
      return admitManager(state, manager);
    }
    long growth = growth(state, command);
    if (growth <= 0) {
      return PASSES;
    }
    long size = StateSize.of(state);
    StateLimit limit = StateLimit.of(state);
    synchronized (this) {
      if (growth <= limit.bytes() - size - reserved) {
        reserved += growth;
        return new Admission(growth, null);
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
  public synchronized void release(Admission admission) {
    reserved -= admission.bytes;
  }

  private static Admission refused(String message) {
    return new Admission(0, new Outcome.Refused(Outcome.Reason.NO_SPACE, message));
  }

  /** The description of the node that the command makes a manager, or null. */
  private static Nodes.@Nullable NodeDescription newManager(ClusterState state, Command command) {
    return switch (command) {
      case Command.UpsertNode c
          when "manager".equals(c.spec().role()) && !state.nodes().containsKey(c.nodeId()) ->
          c.description();
      case Command.UpdateNodeSpec c when "manager".equals(c.spec().role()) -> {
        NodeRecord node = state.nodes().get(c.nodeId());
        yield node == null || node.manager() ? null : node.description();
      }
      default -> null;
    };
  }

  private static Admission admitManager(ClusterState state, Nodes.NodeDescription node) {
    StateLimit limit = StateLimit.of(node, true);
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
      case Command.CreateNetwork _, Command.CreateNodeLocalNetwork _, Command.AttachEndpoint _ ->
          StateSize.ofRecord(command);
      default -> 0;
    };
  }

  private static long ofEdit(Object old, Object next) {
    return StateCodec.encodedBytes(next) - StateCodec.encodedBytes(old) <= SMALL_EDIT_BYTES
        ? 0
        : StateSize.ofRecord(next) - StateSize.ofRecord(old);
  }

  private static long ofUpdate(ClusterState state, Command.UpdateService update) {
    ServiceRecord old = Draft.find(state.services(), ServiceRecord::name, update.service());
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
    return spec.taskTemplate() == null
        ? 0 // the state machine refuses it
        : LongMath.saturatedMultiply(tasks(state, spec), StateSize.ofNewTask(spec.taskTemplate()));
  }

  private static long tasks(ClusterState state, Services.ServiceSpec spec) {
    if (ServiceSpecs.global(spec)) {
      return state.nodes().size();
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
