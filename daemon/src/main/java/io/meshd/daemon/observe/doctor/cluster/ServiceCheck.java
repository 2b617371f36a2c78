package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.UpdateState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.service.BlockedUpdate;
import io.meshd.daemon.observe.service.ServiceCondition;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.WaitingSlot;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * Reports the {@link ServiceCondition}s. The leader does that once for the cluster, and any node
 * that is examined alone does it from its own copy of the state.
 */
public record ServiceCheck(ExaminedNode here, ClusterState live, QuorumCheck quorum)
    implements Check {

  /** Of one service, that wait for their data. */
  private static final int NAMED_SLOTS = 5;

  private static final int SHORT_ID = 12;

  @Override
  public void run(Notes notes) throws InterruptedException {
    if (!here.alone()) {
      return;
    }
    if (here.locked() || quorum.isLeaderless()) {
      judgeWithoutLeader(live, notes);
    } else {
      judge(here.state(), Instant.now(), notes);
    }
  }

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state, Instant now) {
    Notes notes = new Notes(leader, "services");
    judge(state, now, notes);
    return notes.findings();
  }

  private static void judge(ClusterState state, Instant now, Notes notes) {
    List<ServiceCondition> all = ServiceCondition.all(state, now);
    all.forEach(condition -> report(condition, state, notes.about(condition.service())));
    if (notes.isEmpty()) {
      notes.ok("no service is missing tasks (%d)".formatted(all.size()));
    }
    noteStopped(state, notes);
  }

  private static void noteStopped(ClusterState state, Notes notes) {
    Map<String, Set<String>> byStack = new TreeMap<>();
    for (ServiceRecord service : state.services().values()) {
      Map<String, String> labels = Objects.requireNonNullElse(service.spec().labels(), Map.of());
      String stack = labels.get(SpecOutline.STACK_LABEL);
      if (stack != null && ComposeLabels.isStopped(service.spec())) {
        byStack.computeIfAbsent(stack, _ -> new TreeSet<>()).add(service.name());
      }
    }
    byStack.forEach(
        (stack, names) ->
            notes
                .about("stack", stack)
                .note(
                    FindingCode.STACK_STOPPED,
                    "stack %s has stopped services: %s".formatted(stack, String.join(", ", names)),
                    "`meshctl stack start %s` or a deploy starts them".formatted(stack)));
  }

  /**
   * The state stands still, so only gossip tells which tasks are left, and no gap will close by
   * itself. Only services without any ready task are reported.
   *
   * @param live the state as gossip corrects it
   */
  public static void judgeWithoutLeader(ClusterState live, Notes notes) {
    for (ServiceCondition condition : ServiceCondition.all(live, Instant.now())) {
      if (lacksAllTasks(condition)) {
        notes
            .about(condition.service())
            .error(
                FindingCode.SERVICE_DOWN,
                shortage(condition),
                "start the nodes of its tasks, or restore the quorum so that they are replaced");
      }
    }
  }

  private static void report(ServiceCondition condition, ClusterState state, Notes notes) {
    String name = condition.service().name();
    String tasks = "`meshctl service ps --no-trunc %s`".formatted(name);
    String fix = remedy(condition, state) + "; on a manager, " + tasks + " shows each task's error";
    // For a node that merely lacks capacity, only the task's error has the cause.
    List<WaitingSlot> waiting =
        condition.waiting().stream()
            .filter(slot -> slot.reason() != SlotHold.Reason.AT_HOME && !slot.fix().isEmpty())
            .toList();
    if (condition.missing() > 0) {
      Result result = condition.down() ? Result.ERROR : Result.WARNING;
      FindingCode code = condition.down() ? FindingCode.SERVICE_DOWN : FindingCode.REPLICAS_MISSING;
      if (waiting.size() < condition.missing()) {
        notes.add(result, code, shortage(condition), fix);
      }
      for (WaitingSlot slot : waiting.stream().limit(NAMED_SLOTS).toList()) {
        notes.add(
            result,
            code,
            shortage(condition, slot.name() + " is " + slot.text()),
            slot.fix() + "; " + tasks + " shows each task's error");
      }
    } else if (lacksAllTasks(condition)) {
      notes.note(
          FindingCode.SERVICE_STARTING,
          "service %s is unavailable, with 0 of %d tasks ready: %s"
              .formatted(name, condition.desired(), condition.reason()),
          null);
    }
    String logs = "see `meshctl service logs %s` and %s".formatted(name, tasks);
    ServiceCondition.Restarts restarts = condition.restarts();
    if (condition.crashLooping() > 0) {
      notes.warning(
          FindingCode.CRASH_LOOP,
          "service %s: tasks keep failing soon after their start, in %d of %d replicas: %s"
              .formatted(
                  name, condition.crashLooping(), condition.desired(), condition.lastCrash()),
          logs);
    } else if (restarts != null) {
      long seconds = restarts.interval().toSeconds();
      notes.add(
          restarts.faulty() ? Result.WARNING : Result.NOTE,
          FindingCode.KEEPS_RESTARTING,
          "service %s restarts about every %s: %s"
              .formatted(
                  name,
                  seconds < 180 ? seconds + " s" : seconds / 60 + " minutes",
                  restarts.last()),
          restarts.faulty() ? logs : "unless that is intended, " + logs);
    }
    if (condition.jobFailure() != null) {
      notes.warning(
          FindingCode.JOB_FAILED,
          "job %s has failed, and is not tried again: %s".formatted(name, condition.jobFailure()),
          "%s; then run it again with `meshctl service update --force %s`, or remove it"
              .formatted(logs, name));
    }
    reportUpdate(condition, state, tasks, notes);
  }

  /** {@code tasks}: the command that lists them. */
  private static void reportUpdate(
      ServiceCondition condition, ClusterState state, String tasks, Notes notes) {
    String name = condition.service().name();
    BlockedUpdate blocked = condition.blockedUpdate();
    if (blocked != null) {
      notes.warning(
          FindingCode.UPDATE_BLOCKED,
          "service %s: its %s cannot proceed: %s"
              .formatted(
                  name, condition.service().rolledBack() ? "rollback" : "update", blocked.reason()),
          blocked.fix());
    }
    Services.UpdateStatus update = condition.service().updateStatus();
    String noImage = ImagePull.failureIn(update);
    if (noImage != null && condition.service().updateIs(UpdateState.ROLLBACK_COMPLETED)) {
      notes.note(
          FindingCode.UPDATE_ROLLED_BACK,
          "service %s: its update was rolled back because %s".formatted(name, noImage),
          "correct the image or the registry's login, and deploy again");
    }
    if (update != null && update.paused()) {
      boolean rollback = update.is(UpdateState.ROLLBACK_PAUSED);
      boolean undoable = condition.service().rollbackUndoesUpdate(state.tasks().values());
      notes.warning(
          FindingCode.UPDATE_PAUSED,
          "service %s: its %s is paused (%s)"
              .formatted(name, rollback ? "rollback" : "update", update.message()),
          "%scorrect the service with `meshctl service update OPTIONS %s`%s"
              .formatted(
                  noImage == null ? "see " + tasks + "; then " : "",
                  name,
                  rollback || noImage != null || !undoable
                      ? ""
                      : ", or run `meshctl service rollback " + name + "`"));
    }
  }

  /** Says how to start what stays stopped, or names the constraints if they leave no node. */
  private static String remedy(ServiceCondition condition, ClusterState state) {
    if (ComposeLabels.stoppedFor(condition.service().spec()) != null) {
      return "unless that deploy still runs, deploy its project again; or, if the job has not changed its data, start it unchanged with `meshctl service update --label-rm %s %s`"
          .formatted(ComposeLabels.STOPPED_FOR, condition.service().name());
    }
    TaskRecord stopped = condition.stopped();
    if (stopped != null) {
      return "it stays stopped until you run `docker start %s` on %s, or deploy its project again"
          .formatted(
              StringUtils.left(stopped.status().containerId(), SHORT_ID),
              state.hostname(stopped.nodeId()));
    }
    List<String> all = Constraint.of(condition.service().spec().taskTemplate());
    Predicate<List<String>> unmet =
        some ->
            state.nodes().values().stream()
                .filter(node -> node.up() && node.active())
                .noneMatch(node -> Constraint.allMatch(some, node));
    if (condition.missing() == 0 || all.isEmpty() || !unmet.test(all)) {
      return "remove the cause";
    }
    Map<String, String> labels =
        Objects.requireNonNullElse(condition.service().spec().labels(), Map.of());
    NodeRecord home = state.nodes().get(labels.getOrDefault(ComposeLabels.NODE, ""));
    if (home != null && !home.up() && all.contains(ComposeLabels.tieTo(home.id()))) {
      return "start %s, the node of its project; if that is lost, %s"
          .formatted(
              home.hostname(),
              ComposeLabels.howToLeave(
                  labels.getOrDefault(SpecOutline.STACK_LABEL, "STACK"), home.hostname()));
    }
    List<String> alone = all.stream().filter(one -> unmet.test(List.of(one))).toList();
    return "no ready and active node has `%s`: change a node, or the service's constraints"
        .formatted(String.join("` and `", alone.isEmpty() ? all : alone));
  }

  private static boolean lacksAllTasks(ServiceCondition condition) {
    return condition.ready() == 0
        && condition.desired() > 0
        && !ServiceSpecs.job(condition.service().spec());
  }

  private static String shortage(ServiceCondition condition) {
    return shortage(condition, condition.reason());
  }

  private static String shortage(ServiceCondition condition, @Nullable String reason) {
    return "service %s has %d of %d tasks ready: %s"
        .formatted(condition.service().name(), condition.ready(), condition.desired(), reason);
  }
}
