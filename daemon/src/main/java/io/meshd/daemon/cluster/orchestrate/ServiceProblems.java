package io.meshd.daemon.cluster.orchestrate;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps that have failed for each service, by a refusal or an exception. A failed step is left
 * out of the service's plans for a delay that doubles, while all other work continues. It is
 * forgotten when it succeeds, is no longer needed, or the service's spec changes. Thread-safe.
 */
final class ServiceProblems {
  private static final Logger LOG = LoggerFactory.getLogger(ServiceProblems.class);

  private static final Duration FIRST_DELAY = Duration.ofMillis(200);
  private static final Duration MAX_DELAY = Duration.ofSeconds(10);

  /** Failures in a row that users are told of. One is normal: the state changed after the plan. */
  private static final int REPORTED_FROM = 3;

  private record Problem(int failures, Instant at, String reason) {
    Instant retry() {
      Duration delay = FIRST_DELAY.multipliedBy(1L << Math.min(failures - 1, 16));
      return at.plus(delay.compareTo(MAX_DELAY) < 0 ? delay : MAX_DELAY);
    }

    /** False after the clock was set back. */
    boolean waits(Instant now) {
      return !now.isBefore(at) && now.isBefore(retry());
    }
  }

  private final Map<String, Map<Step, Problem>> byService = new HashMap<>();

  /** Records a failure, unless the step's delay still runs. {@code cause}: for the log. */
  synchronized void failed(
      String serviceId, Step step, String reason, @Nullable Throwable cause, Instant now) {
    Map<Step, Problem> steps = byService.computeIfAbsent(serviceId, _ -> new EnumMap<>(Step.class));
    Problem old = steps.get(step);
    if (old != null && old.waits(now)) {
      return;
    }
    int failures = old == null ? 1 : old.failures + 1;
    steps.put(step, new Problem(failures, now, reason));
    String subject = serviceId.equals(Orchestrator.ALL) ? "all services" : "service " + serviceId;
    if (failures == 1 && cause != null) {
      LOG.error("{}: {}", subject, step.failure, cause);
    } else if (failures == 1) {
      LOG.info("{}: {}: {}", subject, step.failure, reason);
    } else if (failures == REPORTED_FROM) {
      LOG.warn("{}: {}, retrying: {}", subject, step.failure, reason);
    }
  }

  synchronized void succeeded(String serviceId, Step step) {
    Map<Step, Problem> steps = byService.get(serviceId);
    if (steps != null && steps.remove(step) != null && steps.isEmpty()) {
      byService.remove(serviceId);
    }
  }

  /** Forgets the steps whose delay is over and that the service no longer needs. */
  synchronized void retain(String serviceId, Collection<Step> needed, Instant now) {
    for (Step step : Set.copyOf(of(serviceId).keySet())) {
      if (!needed.contains(step) && !delayed(serviceId, now).contains(step)) {
        succeeded(serviceId, step);
      }
    }
  }

  synchronized void forget(String serviceId) {
    byService.remove(serviceId);
  }

  synchronized void clear() {
    byService.clear();
  }

  /** Whether the step's last attempt has failed. */
  synchronized boolean has(String serviceId, Step step) {
    return of(serviceId).containsKey(step);
  }

  /** The steps that must not be tried now. */
  synchronized Set<Step> delayed(String serviceId, Instant now) {
    Set<Step> delayed = EnumSet.noneOf(Step.class);
    of(serviceId)
        .forEach(
            (step, problem) -> {
              if (problem.waits(now)) {
                delayed.add(step);
              }
            });
    return delayed;
  }

  /** When the first delay of the service ends; null if none runs. */
  synchronized @Nullable Instant nextRetry(String serviceId, Instant now) {
    return of(serviceId).values().stream()
        .filter(problem -> problem.waits(now))
        .map(Problem::retry)
        .min(Instant::compareTo)
        .orElse(null);
  }

  /** The lasting problems as text for users, by service ID. */
  synchronized Map<String, String> report() {
    Map<String, String> report = new TreeMap<>();
    byService.forEach(
        (serviceId, steps) -> {
          String text =
              steps.entrySet().stream()
                  .filter(step -> step.getValue().failures >= REPORTED_FROM)
                  .map(step -> step.getKey().failure + ": " + step.getValue().reason)
                  .collect(Collectors.joining("; "));
          if (!text.isEmpty()) {
            report.put(serviceId, text);
          }
        });
    return report;
  }

  private Map<Step, Problem> of(String serviceId) {
    return byService.getOrDefault(serviceId, Map.of());
  }
}
