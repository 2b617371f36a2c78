package io.meshd.cli.stack;

import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.SourceKind;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.UpdateState;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.http.ApiFailure;
import io.meshd.cli.service.Rollout;
import io.meshd.cli.service.RolloutReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rolls back the services that one deploy has changed, and says why it leaves any of them. It
 * removes nothing, and runs no job again.
 */
final class DeployUndo {
  private static final List<TaskState> STARTED =
      List.of(TaskState.STARTING, TaskState.RUNNING, TaskState.COMPLETE, TaskState.FAILED);

  private final Session session;
  private final String stack;
  private final boolean quiet;

  /** The services of the deploy that keep their spec, each with the reason. */
  private final List<String> left = new ArrayList<>();

  private boolean refused;

  DeployUndo(Session session, String stack, boolean quiet) {
    this.session = session;
    this.stack = stack;
    this.quiet = quiet;
  }

  /** Undoes the stack's last deploy that changed something. */
  void last(GoDuration timeout, boolean detach) {
    Collection<Rollout> all = read();
    if (all.isEmpty()) {
      throw new Failure("nothing found in stack: " + stack);
    }
    String id =
        all.stream()
            .flatMap(one -> Stream.ofNullable(one.service().deploy()))
            .max(Comparator.comparingLong(Services.Deploy::index))
            .orElseThrow(
                () ->
                    new Failure(
                        "no deploy by meshctl is recorded for stack %s: use `meshctl service rollback`, or deploy the older file"
                            .formatted(stack)))
            .id();
    DeployedSpecs sent = send(all, id, false);
    left.forEach(session.out()::println);
    List<String> others = all.stream().filter(one -> !isOf(id, one)).map(DeployUndo::name).toList();
    if (!others.isEmpty()) {
      session.out().println("Not changed by the last deploy: " + String.join(", ", others));
    }
    if (sent.names().isEmpty() && !refused) {
      throw new Failure(
          "the last deploy of stack %s has left nothing to roll back: to go further back, deploy the older file"
              .formatted(stack));
    }
    if (!detach) {
      await(sent, timeout);
    }
    if (refused) {
      throw new Failure("the rollback of stack %s is incomplete".formatted(stack));
    }
    if (!detach) {
      session.out().println("Stack " + stack + " is rolled back");
    }
  }

  /** Undoes a deploy that has just failed, and returns the end of its error. */
  String afterFailure(String id, GoDuration timeout) {
    DeployedSpecs sent = send(read(), id, true);
    left.forEach(session.err()::println);
    await(sent, timeout);
    return sent.names().isEmpty()
        ? "the deploy of stack %s has failed, and no further service was rolled back"
            .formatted(stack)
        : "the deploy of stack %s has failed, and these services were rolled back: %s"
            .formatted(stack, String.join(", ", sent.names()));
  }

  private Collection<Rollout> read() {
    return new RolloutReader(session.api()).stack(stack, List.of()).values();
  }

  /** Returns the services that are on their way back, also those that the leader rolls back. */
  private DeployedSpecs send(Collection<Rollout> all, String id, boolean protectsData) {
    DeployedSpecs sent = new DeployedSpecs(session.api(), stack);
    for (Rollout one : all.stream().filter(each -> isOf(id, each)).toList()) {
      Services.UpdateStatus update = one.service().updateStatus();
      String reason = obstacle(one, protectsData);
      if (update != null && update.is(UpdateState.ROLLBACK_STARTED)) {
        sent.onSent(name(one));
      } else if (reason != null) {
        left.add("Service %s stays as it is: %s".formatted(name(one), reason));
      } else if (rollBack(one.service())) {
        session.out().println("Rolling back service " + name(one));
        sent.onSent(name(one));
      }
    }
    session.out().flush();
    return sent;
  }

  private boolean rollBack(Services.Service service) {
    String path =
        "%s/%s/update?version=%d&rollback=previous"
            .formatted(Paths.SERVICES, service.id(), service.version().index());
    try {
      session.api().call("POST", path, service.spec());
      return true;
    } catch (ApiFailure e) {
      refused = true;
      left.add("Service %s cannot be rolled back: %s".formatted(service.spec().name(), e.text()));
      return false;
    }
  }

  private void await(DeployedSpecs sent, GoDuration timeout) {
    if (!sent.names().isEmpty()) {
      new StackWatch(session, stack, sent, DeployStages.none(), quiet).awaitRollback(timeout);
    }
  }

  private static @Nullable String obstacle(Rollout rollout, boolean protectsData) {
    Services.Service service = rollout.service();
    Services.ServiceSpec previous = service.previousSpec();
    if (!Objects.requireNonNull(service.deploy()).current()) {
      return service.updateStatus() != null && service.updateStatus().rollback()
          ? "it is rolled back already"
          : "it was changed after that deploy";
    }
    if (previous == null) {
      return "that deploy has created it";
    }
    if (rollout.runsOnce()) {
      return "a rollback would run it again";
    }
    boolean newImage =
        !Objects.equals(container(previous).image(), container(service.spec()).image());
    return protectsData
            && newImage
            && storesData(service)
            && rollout.current().stream().anyMatch(DeployUndo::hasRun)
        ? "its new image has run, and may have changed its data. If the old one can read that, run `meshctl service rollback %s`"
            .formatted(name(rollout))
        : null;
  }

  private static boolean storesData(Services.Service service) {
    return Stream.ofNullable(container(service.spec()).mounts())
        .flatMap(List::stream)
        .anyMatch(SourceKind::writesData);
  }

  private static boolean hasRun(Tasks.Task task) {
    return STARTED.stream().anyMatch(task::is)
        || (task.status().hasEnded()
            && task.status().containerStatus() != null
            && !task.is(TaskState.REJECTED));
  }

  private static Services.ContainerSpec container(Services.ServiceSpec spec) {
    return spec.taskTemplate().containerSpec();
  }

  private static boolean isOf(String id, Rollout rollout) {
    Services.Deploy deploy = rollout.service().deploy();
    return deploy != null && deploy.id().equals(id);
  }

  private static String name(Rollout rollout) {
    return rollout.service().spec().name();
  }
}
