package io.meshd.cli.service;

import io.meshd.api.ApiEnum;
import io.meshd.api.MonitorTime;
import io.meshd.api.Services;
import io.meshd.api.UpdateState;
import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.SignalHandler;
import io.meshd.cli.command.Stopwatches;
import io.meshd.cli.command.WaitClock;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Failure;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The wait of the {@code service} commands, with the output and the exit codes of Docker's. It ends
 * when the {@link Rollout} has converged for the monitor period, by default five seconds, or when a
 * job is complete. Where Docker would wait for ever, it fails as {@code stack deploy} does. Ctrl-C
 * ends the waiting, not the operation, and is no failure. Any other end before is one, as by
 * SIGTERM.
 */
final class Convergence {
  /** As in Docker. */
  private static final Duration POLL = Duration.ofMillis(200);

  private final WaitClock clock;
  private final Progress progress;
  private final TaskProgress tasks;
  private final JobProgress job;
  private final Prospects prospects;
  private final Stopwatches watches;
  private boolean wasRunning;
  private boolean converged;
  private long convergedAt;
  private List<String> runIds = List.of();
  private boolean rollback;
  private @Nullable String rolledBack;
  private @Nullable String schedulingError;

  private Convergence(WaitClock clock, Progress progress) {
    this.clock = clock;
    this.progress = progress;
    tasks = new TaskProgress(progress);
    job = new JobProgress(progress);
    prospects = new Prospects(clock);
    watches = new Stopwatches(clock);
  }

  /**
   * Returns 0 once the service converged, or the job is complete.
   *
   * @throws Failure if an update was paused, or only a person can help the service
   */
  static int await(Session session, String reference, boolean quiet) {
    Progress progress = Progress.of(session, quiet);
    WaitClock clock = session.clock();
    Convergence wait = new Convergence(clock, progress);
    RolloutReader reader = new RolloutReader(session.api());
    ClusterPoll poll =
        new ClusterPoll(clock, error -> progress.show("retrying", HumanText.ellipsis(error, 68)));
    try (SignalHandler _ =
        SignalHandler.leaving(session.out(), quiet ? null : "meshctl service ps " + reference)) {
      while (true) {
        Optional<Rollout> last = poll.attempt(() -> reader.service(reference)).filter(wait::isOver);
        if (last.isPresent()) {
          last.get().volumeWarnings(true).forEach(session.err()::println);
          last.get().unreadyNodeWarnings().forEach(session.err()::println);
          return 0;
        }
        clock.pause(POLL);
      }
    }
  }

  private boolean isOver(Rollout rollout) {
    Services.Service service = rollout.service();
    if (rollout.isStopped()) {
      if (wasRunning) {
        throw new Failure("service %s was stopped meanwhile".formatted(service.spec().name()));
      }
      return true; // the daemon has warned of that
    }
    wasRunning = true;
    Services.UpdateStatus status = service.updateStatus();
    if (status != null) {
      follow(status);
      // As in Docker, also if the update has continued after failures.
      if (status.is(UpdateState.COMPLETED) && !converged && tasks.isDrawn()) {
        return true;
      }
    }
    showSchedulingError(rollout.reason());
    boolean before = converged;
    converged = rollout.hasConverged() && !rollout.lacksSuitableNode();
    if (rollout.isJob()) {
      job.show(rollout);
      if (converged) {
        progress.show("", "job complete");
        return true;
      }
    } else {
      tasks.show(rollout, rollback);
      if (isStable(rollout, before)) {
        return true;
      }
    }
    requireProspects(rollout);
    return false;
  }

  private void follow(Services.UpdateStatus status) {
    String message = status.message() == null ? "" : status.message();
    switch (ApiEnum.find(UpdateState.values(), status.state())) {
      case UPDATING -> rollback = false;
      case PAUSED -> throw new Failure("service update paused: " + message);
      case ROLLBACK_PAUSED -> throw new Failure("service rollback paused: " + message);
      case ROLLBACK_STARTED -> {
        if (!rollback && !message.isEmpty()) {
          progress.show("rollback", message);
        }
        rollback = true;
      }
      case ROLLBACK_COMPLETED -> {
        rolledBack = converged && rollback ? rolledBack : message;
        rollback = true;
      }
      case COMPLETED -> {}
      case null -> {}
    }
  }

  /** Counts the monitor period down. {@code before}: whether the last reading had converged. */
  private boolean isStable(Rollout rollout, boolean before) {
    if (!converged) {
      if (before) {
        progress.show("verify", "Detected task failure");
      } else if (rollout.awaitsTakeover()) {
        progress.show("verify", "Waiting for the new tasks to listen...");
      }
      return false;
    }
    long now = clock.nanoTime();
    convergedAt = before && runIds.equals(rollout.runIds()) ? convergedAt : now;
    runIds = rollout.runIds();
    long left =
        MonitorTime.of(rollout.service().spec().updateConfig()).toNanos()
            - Math.max(now - convergedAt, rollout.settledFor().toNanos());
    if (left > 0) {
      progress.show(
          "verify",
          "Waiting %d seconds to verify that tasks are stable..."
              .formatted(left / 1_000_000_000L + 1));
      return false;
    }
    progress.show("verify", "Service converged");
    if (rolledBack != null) {
      progress.show("rollback", rolledBack);
    }
    return true;
  }

  private void requireProspects(Rollout rollout) {
    String name = rollout.service().spec().name();
    boolean busy = prospects.follow(rollout);
    // A job's other tasks run to their end first. A failed task looks given up until its restart.
    Optional<String> givenUp = rollout.givenUp().filter(_ -> !(rollout.isJob() && busy));
    if (watches.hasHeld("given up", givenUp.isPresent(), Rollout.STABLE)) {
      throw new Failure(
          rollout.isJob()
              ? "job failed: %d out of %d tasks did not complete, and the restart policy allows no more attempts"
                  .formatted(rollout.wanted() - rollout.good(), rollout.wanted())
              : "service %s has failed: %s".formatted(name, givenUp.orElseThrow()));
    }
    Rollout.Verdict verdict = rollout.judge(clock.now());
    if (busy) {
      prospects.forgive();
    } else if (converged || rollout.awaitedService().isPresent()) {
      prospects.restartIdleTime();
    }
    String why = converged ? null : prospects.hopeless(rollout);
    if (why != null) {
      throw new Failure(
          "service %s has not converged, and the cluster keeps trying: %s (%s)"
              .formatted(name, verdict.text(), why));
    }
  }

  /** The leader keeps trying, so the wait continues, as it does for a task without a node. */
  private void showSchedulingError(@Nullable String error) {
    if (!Objects.equals(error, schedulingError)) {
      progress.show("scheduler", Objects.requireNonNullElse(error, "proceeding"));
      schedulingError = error;
    }
  }
}
