package io.meshd.daemon.cluster.orchestrate;

import io.meshd.daemon.cluster.command.AuditedProposer;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.view.ChangePace;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's loop: proposes the commands of {@link Decisions} until there are none, then waits
 * for a new state or for the time that the last decision named. Runs on the leader only, between
 * {@link #start} and {@link #stop}. Besides the state it uses only {@link TaskStarts} and {@link
 * RemovedPorts}, which every manager keeps, so a new leader needs nothing from the last one.
 *
 * <p>A refused command or an exception delays one step of one service, and is reported by {@link
 * #problems}. No exception ends the loop.
 */
public final class Orchestrator {
  private static final Logger LOG = LoggerFactory.getLogger(Orchestrator.class);

  /** The key in {@link #problems} of what concerns all services. */
  public static final String ALL = "";

  /** Pause after a proposal that reached no majority, or an exception of the loop itself. */
  private static final Duration UNAVAILABLE_PAUSE = Duration.ofSeconds(1);

  /** Longest wait without a look at the clock, which may have been set meanwhile. */
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  /** Time between decisions while changes follow one another. The first is decided on at once. */
  private static final Duration INTERVAL = Duration.ofMillis(10);

  private final Proposer proposer;
  private final InstantSource clock;
  private final Supplier<Decisions> newDecisions;
  final ServiceProblems problems = new ServiceProblems();
  private final CreationBurst burst = new CreationBurst(System.nanoTime());

  /** Null while this node does not lead. Changed under this object's lock. */
  private volatile @Nullable Term term;

  /**
   * @param subscribe registers a listener for every version applied on this node
   */
  public Orchestrator(
      Proposer proposer, Consumer<StateListener> subscribe, InstantSource clock, Ids ids) {
    this.proposer = proposer;
    this.clock = clock;
    TaskStarts starts = new TaskStarts();
    RemovedPorts removedPorts = new RemovedPorts();
    newDecisions = () -> new Decisions(ids, starts, removedPorts, new RecentFailures(), problems);
    subscribe.accept(starts);
    subscribe.accept(removedPorts);
    subscribe.accept(this::onState);
  }

  private void onState(ClusterState state) {
    burst.count(state.services().size(), System.nanoTime());
    Term now = term;
    if (now != null) {
      now.loop.wake();
    }
  }

  /** What keeps failing, as text for users, by service ID or {@link #ALL}; empty when stopped. */
  public Map<String, String> problems() {
    return problems.report();
  }

  /** Starts the loop on a new leader, once its log is caught up. A second call does nothing. */
  public synchronized void start() {
    if (term == null) {
      Term begun = new Term();
      term = begun;
      begun.loop.start();
    }
  }

  /** Stops the loop when leadership is lost; returns when it proposes nothing more. */
  public synchronized void stop() {
    Term ended = term;
    term = null;
    if (ended != null) {
      ended.loop.close();
      ended.loop.finish();
      problems.clear();
    }
  }

  /** The rounds of one leadership. */
  private final class Term {
    final ControlLoop loop = new ControlLoop("orchestrator", "schedule tasks", this::run);
    private final ChangePace pace = new ChangePace(System.nanoTime());
    private Decisions decisions = newDecisions.get();
    private long nextRound = System.nanoTime();

    private void run() throws InterruptedException {
      Thread.sleep(Duration.ofNanos(nextRound - System.nanoTime()));
      try {
        round();
      } catch (RuntimeException e) {
        problems.failed(ALL, Step.DECIDE, "internal error: " + e, e, clock.instant());
        decisions = newDecisions.get(); // its tables may be half updated
        repeatAfter(UNAVAILABLE_PAUSE);
      }
    }

    private void round() throws InterruptedException {
      awaitEndOfBurst();
      loop.pause(Duration.ZERO); // this round serves the changes so far
      nextRound = System.nanoTime() + INTERVAL.toNanos();
      Decisions.Decision decision = decisions.decide(proposer.state(), clock.instant());
      boolean available = propose(decision.batches());
      problems.forget(ALL);
      Instant wakeAt = decision.wakeAt();
      if (!available) {
        repeatAfter(UNAVAILABLE_PAUSE);
      } else if (!decision.batches().isEmpty()) {
        repeatAfter(pace.next(System.nanoTime()));
      } else if (wakeAt != null) {
        Duration left = Duration.between(clock.instant(), wakeAt);
        loop.repeatIn(
            left.isNegative() ? Duration.ZERO : left.compareTo(MAX_WAIT) < 0 ? left : MAX_WAIT);
      }
    }

    private void repeatAfter(Duration pause) {
      nextRound = System.nanoTime() + pause.toNanos();
      loop.wake();
    }
  }

  private void awaitEndOfBurst() throws InterruptedException {
    long due = System.nanoTime();
    Duration delay = burst.delay(due, due);
    while (delay.isPositive()) {
      Thread.sleep(delay);
      delay = burst.delay(due, System.nanoTime());
    }
  }

  /**
   * Proposes the commands. After a refusal it skips only the rest of that step of that service.
   *
   * @return false if a command reached no majority. It may still take effect, so the rest is
   *     dropped
   */
  boolean propose(List<Batches.Batch> batches) throws InterruptedException {
    Map<Step, Set<String>> refusedServices = new EnumMap<>(Step.class);
    for (Batches.Batch batch : batches) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      Set<String> skipped = refusedServices.computeIfAbsent(batch.step(), _ -> new HashSet<>());
      if (skipped.containsAll(batch.serviceIds())) {
        continue;
      }
      if (!(propose(batch.command()) instanceof Outcome.Refused refused)) {
        batch.serviceIds().stream()
            .filter(id -> !skipped.contains(id))
            .forEach(id -> problems.succeeded(id, batch.step()));
        if (batch.command() instanceof Command.SetVolumeHomes homes) {
          VolumeHomes.log(homes, proposer.state());
        } else if (batch.command() instanceof Command.SetDesiredState ends) {
          OneOffRemoval.log(ends, proposer.state());
        }
        continue;
      }
      skipped.addAll(batch.serviceIds());
      for (String id : batch.serviceIds()) {
        problems.failed(id, batch.step(), refused.message(), null, clock.instant());
      }
      if (refused.reason() == Outcome.Reason.UNAVAILABLE
          || refused.reason() == Outcome.Reason.UNKNOWN) {
        return false;
      }
      if (batch.command() instanceof Command.UpdateService rollback) {
        pauseUpdate(rollback, refused);
      }
    }
    return true;
  }

  private Outcome propose(Command command) {
    try {
      return (isRollback(command) ? AuditedProposer.byLeader(proposer) : proposer).propose(command);
    } catch (RuntimeException e) {
      LOG.error("a command of type {} failed", command.getClass().getSimpleName(), e);
      return new Outcome.Refused(Outcome.Reason.UNKNOWN, "internal error: " + e);
    }
  }

  /** False for the command of {@link FailedSpec}, which leaves the spec as it is. */
  private boolean isRollback(Command command) {
    if (!(command instanceof Command.UpdateService update)) {
      return false;
    }
    ServiceRecord service = proposer.state().services().get(update.service());
    return service != null && !service.spec().equals(update.spec());
  }

  /** Pauses an update whose rollback was refused. */
  private void pauseUpdate(Command.UpdateService rollback, Outcome.Refused refused) {
    ServiceRecord service = proposer.state().services().get(rollback.service());
    if (service != null && service.version() == rollback.version()) {
      var _ =
          propose(Plan.notRolledBack(service, Times.format(clock.instant()), refused.message()));
    }
  }
}
