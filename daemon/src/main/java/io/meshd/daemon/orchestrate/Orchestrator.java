package io.meshd.daemon.orchestrate;

import io.meshd.daemon.command.Ids;
import io.meshd.daemon.command.Proposer;
import io.meshd.daemon.state.ChangePace;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Command;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.Times;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's loop: proposes the commands of {@link Decisions} until there are none, then waits
 * for a new state or for the time that the last decision named. Runs on the leader only, between
 * {@link #start} and {@link #stop}. Besides the state it uses only {@link TaskStarts} and {@link
 * RemovedPorts}, which every manager keeps, so a new leader needs nothing from the last one.
 */
public final class Orchestrator {
  private static final Logger LOG = LoggerFactory.getLogger(Orchestrator.class);

  /** Pause after a proposal that reached no majority. */
  private static final Duration UNAVAILABLE_PAUSE = Duration.ofSeconds(1);

  /** Pause after a refusal: the state has changed since the plan was made. */
  private static final Duration REFUSED_PAUSE = Duration.ofMillis(200);

  /** Time between decisions while changes follow one another. The first is decided on at once. */
  private static final Duration INTERVAL = Duration.ofMillis(10);

  private final Proposer proposer;
  private final InstantSource clock;
  private final Decisions decisions;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private long newest;

  /** Refusals of the last round, so that a repeated one is logged once. */
  private Set<String> lastRefusals = Set.of();

  private @Nullable Thread loop;

  /**
   * @param subscribe registers a listener for every version applied on this node
   */
  public Orchestrator(
      Proposer proposer, Consumer<StateListener> subscribe, InstantSource clock, Ids ids) {
    this.proposer = proposer;
    this.clock = clock;
    TaskStarts starts = new TaskStarts();
    RemovedPorts removedPorts = new RemovedPorts();
    this.decisions = new Decisions(ids, starts, removedPorts);
    subscribe.accept(starts);
    subscribe.accept(removedPorts);
    subscribe.accept(this::onState);
  }

  private void onState(ClusterState state) {
    lock.lock();
    try {
      newest = state.version();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Starts the loop on a new leader, once its log is caught up. A second call does nothing. */
  public void start() {
    lock.lock();
    try {
      if (loop == null) {
        loop = Thread.ofVirtual().name("orchestrator").start(this::run);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Stops the loop when leadership is lost; returns when it proposes nothing more. */
  public void stop() {
    Thread running;
    lock.lock();
    try {
      running = loop;
      loop = null;
    } finally {
      lock.unlock();
    }
    if (running == null) {
      return;
    }
    running.interrupt();
    try {
      running.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    ChangePace pace = new ChangePace(System.nanoTime());
    try {
      while (!Thread.currentThread().isInterrupted()) {
        long began = System.nanoTime();
        ClusterState state = proposer.state();
        Plan.Decision decision = decide(state);
        Duration pause = propose(decision);
        if (!pause.isZero()) {
          Thread.sleep(pause);
        } else if (decision.commands().isEmpty()) {
          await(state.version(), decision.wakeAt());
          Thread.sleep(INTERVAL.minusNanos(System.nanoTime() - began));
        } else {
          Thread.sleep(pace.next(System.nanoTime()));
        }
      }
    } catch (InterruptedException e) {
      LOG.debug("the orchestrator stops");
    }
  }

  private Plan.Decision decide(ClusterState state) {
    try {
      return decisions.decide(state, clock.instant());
    } catch (RuntimeException e) {
      // A fault with one state must not end the loop.
      LOG.error("no decision for version {} of the state", state.version(), e);
      return new Plan.Decision(List.of(), null);
    }
  }

  /**
   * Proposes all commands, also after a refused one.
   *
   * @return how long to wait before the next decision; zero if no command was refused
   */
  private Duration propose(Plan.Decision decision) throws InterruptedException {
    Duration pause = Duration.ZERO;
    Set<String> refusals = new HashSet<>();
    for (Command command : decision.commands()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      if (proposer.propose(command) instanceof Outcome.Refused refused) {
        if (refused.reason() == Outcome.Reason.UNAVAILABLE
            || refused.reason() == Outcome.Reason.UNKNOWN) {
          return UNAVAILABLE_PAUSE;
        }
        refusals.add(refused(command, refused));
        pause = REFUSED_PAUSE;
      }
    }
    lastRefusals = refusals;
    return pause;
  }

  /** Logs a refusal unless it is a repeated one; pauses an update whose rollback was refused. */
  private String refused(Command command, Outcome.Refused refused) {
    String message = command.getClass().getSimpleName() + " was refused: " + refused.message();
    if (!lastRefusals.contains(message)) {
      LOG.info("{}", message);
    }
    if (command instanceof Command.UpdateService rollback) {
      ServiceRecord service = proposer.state().services().get(rollback.service());
      if (service != null && service.version() == rollback.version()) {
        var _ =
            proposer.propose(
                Plan.notRolledBack(service, Times.format(clock.instant()), refused.message()));
      }
    }
    return message;
  }

  private void await(long seenVersion, @Nullable Instant wakeAt) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (newest <= seenVersion) {
        if (wakeAt == null) {
          changed.await();
          continue;
        }
        long nanos = Duration.between(clock.instant(), wakeAt).toNanos();
        if (nanos <= 0 || changed.awaitNanos(nanos) <= 0) {
          return;
        }
      }
    } finally {
      lock.unlock();
    }
  }
}
