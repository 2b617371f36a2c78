package io.meshd.cli.stack;

import io.meshd.api.Services;
import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.Session;
import io.meshd.cli.command.Stopwatches;
import io.meshd.cli.command.WaitClock;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.service.Progress;
import io.meshd.cli.service.Prospects;
import io.meshd.cli.service.Rollout;
import io.meshd.cli.service.RolloutReader;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Waits until each service of a deploy has kept a final {@link Rollout.Verdict} for long enough.
 * Without a timeout, it also ends when the {@link Prospects} of one are hopeless.
 */
final class StackWatch {
  /** Time for another deploy to create an awaited service. */
  private static final Duration MISSING = Duration.ofMinutes(1);

  private static final Duration POLL = Duration.ofMillis(250);
  private static final Duration SLOW_POLL = Duration.ofMillis(750);

  // Each level of dependencies waits for a poll, and most deploys are short.
  private static final Duration QUICK_POLL = Duration.ofMillis(100);
  private static final Duration QUICK_POLLS_FOR = Duration.ofSeconds(10);

  private static final String UNHEALTHY_HINT =
      "\nAn unhealthy task runs on, as under Compose. If it is only slow to start, repeat the command once it is healthy.";

  private final Session session;
  private final WaitClock clock;
  private final String stack;
  private final DeployedSpecs deployed;
  private final DeployStages stages;
  private final Progress progress;
  private final CrashLog crashLog;
  private final Stopwatches missing;

  /** The services of the last reading, by name. */
  private final Map<String, Watched> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  /** The names of those that the deploy has sent. */
  private final Set<String> own = new TreeSet<>();

  private Set<String> failed = Set.of();
  private boolean ofRollback;
  private boolean ofStart;
  private Duration lastReading = Duration.ZERO;

  private final class Watched {
    final Prospects prospects = new Prospects(clock);
    Rollout rollout;
    Rollout.Verdict verdict;
    long sinceNanos = clock.nanoTime();

    Watched(Rollout first) {
      rollout = first;
      verdict = judge(first);
    }

    void update(Rollout next) {
      Rollout.Verdict before = verdict;
      rollout = next;
      verdict = judge(next);
      sinceNanos = before.equals(verdict) ? sinceNanos : clock.nanoTime();
    }

    String name() {
      return rollout.service().spec().name();
    }

    boolean is(Rollout.State state) {
      return verdict.state() == state && !proofLeft().isPositive();
    }

    private Duration proofLeft() {
      long settled = verdict.state() == Rollout.State.DONE ? rollout.settledFor().toNanos() : 0;
      return verdict.proof().minusNanos(Math.max(settled, clock.nanoTime() - sinceNanos));
    }

    /** Why a service that has converged is not done yet; empty for any other. */
    String missingProof() {
      if (verdict.state() != Rollout.State.DONE) {
        return "";
      }
      Duration left = proofLeft();
      return ", but it must stay so for another %d s, %s"
          .formatted(
              Math.max(1, left.toSeconds()),
              rollout.lastCrash().isPresent()
                  ? "because a task has failed recently"
                  : "until the end of its monitor time");
    }

    Optional<String> awaited() {
      return rollout.awaitedService();
    }

    String describe(String remark) {
      return "\n  " + name() + ": " + verdict.text() + remark;
    }
  }

  StackWatch(
      Session session, String stack, DeployedSpecs deployed, DeployStages stages, boolean quiet) {
    this.stages = stages;
    this.session = session;
    this.clock = session.clock();
    this.stack = stack;
    this.deployed = deployed;
    this.progress = Progress.of(session, quiet);
    this.crashLog = new CrashLog(session.api(), quiet);
    this.missing = new Stopwatches(clock);
  }

  private Rollout.Verdict judge(Rollout rollout) {
    if (ofStart && deployed.isUnchanged(rollout.service().spec().name())) {
      return rollout.judgeTasks(clock.now());
    }
    return ofRollback ? rollout.judgeRollback(clock.now()) : rollout.judge(clock.now());
  }

  /** Like {@link #await}, for services that are rolled back on purpose. */
  void awaitRollback(GoDuration timeout, long begunNanos) {
    ofRollback = true;
    await(timeout, begunNanos);
  }

  /** Like {@link #await}, for {@code stack start}. */
  void awaitStart(GoDuration timeout, long begunNanos) {
    ofStart = true;
    await(timeout, begunNanos);
  }

  private String subject() {
    return ofRollback ? "rollback" : ofStart ? "start" : "deploy";
  }

  /**
   * @param begunNanos the {@link WaitClock#nanoTime} from which the timeout counts
   * @throws Failure with the cause
   */
  void await(GoDuration timeout, long begunNanos) {
    try {
      converge(timeout, Math.max(1, timeout.nanos() - (clock.nanoTime() - begunNanos)));
    } finally {
      own()
          .forEach(
              one ->
                  one.rollout
                      .volumeWarnings(!deployed.isUnchanged(one.name()))
                      .forEach(session.err()::println));
    }
  }

  private void converge(GoDuration timeout, long leftNanos) {
    RolloutReader reader = new RolloutReader(session.api());
    ClusterPoll poll =
        new ClusterPoll(clock, error -> progress.show("retrying", HumanText.ellipsis(error, 68)));
    Supplier<Map<String, Rollout>> read =
        () -> {
          stages.sendDue();
          long asked = clock.nanoTime();
          Map<String, Rollout> rollouts =
              reader.stack(
                  stack, all.values().stream().flatMap(one -> one.awaited().stream()).toList());
          lastReading = Duration.ofNanos(clock.nanoTime() - asked);
          return rollouts;
        };
    long begun = clock.nanoTime();
    boolean done;
    while (true) {
      Optional<Map<String, Rollout>> rollouts = poll.attempt(read);
      done = rollouts.isPresent() && isDone(rollouts.get(), timeout.nanos() == 0);
      long elapsed = clock.nanoTime() - begun;
      if (done || (timeout.nanos() != 0 && elapsed >= leftNanos)) {
        break;
      }
      if (rollouts.isEmpty() || !stages.hasDue()) {
        clock.pause(untilNextPoll(elapsed));
      }
    }
    if (!done) {
      String rest =
          own()
              .filter(one -> !one.is(Rollout.State.DONE))
              .map(one -> one.describe(one.missingProof()))
              .collect(Collectors.joining());
      throw new Failure(
          "stack %s has not converged after %s, and its %s continues:%s"
                  .formatted(stack, timeout, subject(), rest)
              + lastLines(own().filter(one -> !one.is(Rollout.State.DONE))));
    }
  }

  /**
   * A large stack, or one on a busy manager, is read less often, because each reading takes CPU
   * time from the containers that start. A pause ends when the last service has proven itself.
   */
  private Duration untilNextPoll(long elapsedNanos) {
    Duration usual = elapsedNanos < QUICK_POLLS_FOR.toNanos() ? QUICK_POLL : POLL;
    Duration pause =
        Collections.max(
            List.of(usual, Collections.min(List.of(lastReading.multipliedBy(4), SLOW_POLL))));
    return own()
        .map(Watched::proofLeft)
        .max(Comparator.naturalOrder())
        .filter(left -> left.isPositive() && left.compareTo(pause) < 0)
        .orElse(pause);
  }

  /** The services whose failure has ended the wait; none after a timeout or another error. */
  Set<String> failed() {
    return failed;
  }

  private String lastLines(Stream<Watched> services) {
    return crashLog.of(services.map(one -> one.rollout), ofRollback);
  }

  private Stream<Watched> own() {
    return own.stream().flatMap(name -> Stream.ofNullable(all.get(name)));
  }

  private boolean isDone(Map<String, Rollout> rollouts, boolean mayGiveUp) {
    if (stages.mayDetach()) {
      return true;
    }
    for (String name : deployed.names()) {
      if (own.add(name)) {
        all.remove(name); // the time before it was sent proves nothing
      }
    }

    all.keySet().retainAll(rollouts.keySet());
    rollouts.forEach((name, now) -> all.computeIfAbsent(name, _ -> new Watched(now)).update(now));
    own.forEach(name -> show(requireUnchanged(name)));
    stages.show(progress);
    Map<String, String> failures = mayGiveUp ? hopeless() : new LinkedHashMap<>();
    own()
        .filter(one -> one.is(Rollout.State.FAILED))
        .forEach(one -> failures.put(one.name(), one.describe("")));
    Set<String> unhealthy =
        own()
            .filter(one -> failures.containsKey(one.name()) && one.rollout.hasUnhealthyTask())
            .map(Watched::name)
            .collect(Collectors.toSet());
    if (!failures.isEmpty() && !stages.continuesWithout(failures.keySet(), unhealthy)) {
      failed = failures.keySet();
      throw new Failure(
          "the "
              + subject()
              + " of stack "
              + stack
              + " has failed:"
              + String.join("", failures.values())
              + lastLines(all.values().stream().filter(one -> failed.contains(one.name())))
              + (unhealthy.isEmpty() ? "" : UNHEALTHY_HINT));
    }
    failures.keySet().forEach(stages::releaseFailed);
    own()
        .filter(one -> one.rollout.hasStarted(ofRollback))
        .map(Watched::name)
        .forEach(stages::releaseStarted);
    own()
        .filter(one -> one.is(Rollout.State.DONE) || one.rollout.isReady(ofRollback))
        .map(Watched::name)
        .forEach(stages::release);
    return stages.allSent() && own().allMatch(one -> one.is(Rollout.State.DONE));
  }

  private Watched requireUnchanged(String name) {
    Watched one = all.get(name);
    if (one == null) {
      throw new Failure("service " + name + " was removed during the " + subject());
    }
    Services.UpdateStatus update = one.rollout.service().updateStatus();
    // A rollback fails the deploy with its own cause.
    boolean rollback = !ofRollback && update != null && update.rollback();
    if (!rollback && deployed.isOvertaken(one.rollout.service().spec())) {
      throw new Failure(
          "the %s of stack %s was overtaken: somebody else has changed service %s meanwhile"
              .formatted(subject(), stack, name));
    }
    if (!rollback && deployed.isContested(name)) {
      throw new Failure(
          "the %s of stack %s may have been overtaken: somebody else changed service %s at the same time"
              .formatted(subject(), stack, name));
    }
    return one;
  }

  private void show(Watched one) {
    progress.show(
        one.name(),
        progress instanceof Progress.Terminal
            ? HumanText.ellipsis(one.verdict.text(), Math.max(12, 76 - one.name().length()))
            : one.verdict.text());
  }

  /** Describes the services that only a person can help, also those that are merely awaited. */
  private Map<String, String> hopeless() {
    Set<Watched> needed = new LinkedHashSet<>();
    own().forEach(one -> addWithAwaited(one, needed));
    boolean busy = false;
    for (Watched one : needed) {
      busy |= one.prospects.follow(one.rollout);
    }
    Map<String, String> found = new LinkedHashMap<>();
    for (Watched one : needed) {
      if (busy || one.is(Rollout.State.DONE)) {
        one.prospects.forgive();
      } else if (one.verdict.state() == Rollout.State.DONE || awaitsUnready(one)) {
        one.prospects.restartIdleTime();
      }
      boolean lacksTarget = one.awaited().filter(name -> !all.containsKey(name)).isPresent();
      String why = one.prospects.hopeless(one.rollout);
      if (missing.hasHeld(one.name(), lacksTarget, MISSING)) {
        found.put(one.name(), one.describe(""));
      } else if (why != null) {
        found.put(one.name(), one.describe(" (" + why + ")"));
      }
    }
    return found;
  }

  private void addWithAwaited(Watched one, Set<Watched> chain) {
    if (chain.add(one)) {
      one.awaited().map(all::get).ifPresent(next -> addWithAwaited(next, chain));
    }
  }

  /** Whether the service's wait leads to one that is not ready for a reason of its own. */
  private boolean awaitsUnready(Watched one) {
    Set<Watched> chain = new HashSet<>();
    addWithAwaited(one, chain);
    return chain.size() > 1
        && chain.stream()
            .anyMatch(last -> last.awaited().isEmpty() && !last.is(Rollout.State.DONE));
  }
}
