package io.meshd.cli.stack;

import io.meshd.cli.format.HumanText;
import io.meshd.cli.service.Progress;
import io.meshd.cli.stack.plan.StartCondition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/** The services that a deploy holds back until their dependencies are ready. */
final class DeployStages {
  /** Each one's unmet dependencies, by name. */
  private final Map<String, Map<String, StartCondition>> held = new LinkedHashMap<>();

  private final Set<String> optional = new HashSet<>();

  /** The services that were stopped for others. */
  private final Set<String> stopped = new HashSet<>();

  private final Function<String, List<String>> stopper;
  private final Consumer<String> sender;
  private List<String> stopping = List.of();
  private final boolean detach;
  private Function<String, List<String>> jobsInTheWay = _ -> List.of();

  /** The running jobs that hold back due services. */
  private final Set<String> jobs = new TreeSet<>();

  /**
   * @param dependencies of each service, in an order in which the services can start
   * @param stopper stops what must not run beside a service, and returns those that still do
   * @param detach whether the deploy ends when it has sent the last service
   */
  DeployStages(
      Map<String, Map<String, StartCondition>> dependencies,
      Function<String, List<String>> stopper,
      Consumer<String> sender,
      boolean detach) {
    this.stopper = stopper;
    this.sender = sender;
    this.detach = detach;
    dependencies.forEach(
        (name, targets) -> {
          held.put(name, new TreeMap<>(targets));
          optional.addAll(targets.keySet());
        });
    optional.removeIf(
        name ->
            dependencies.values().stream()
                .anyMatch(targets -> targets.containsKey(name) && targets.get(name).required()));
  }

  /** Holds a due service back while the function names running jobs that it would interrupt. */
  DeployStages waitingFor(Function<String, List<String>> running) {
    jobsInTheWay = running;
    return this;
  }

  /** Sends the services that wait for nothing. One that fails stays due. */
  void sendDue() {
    stopping = new ArrayList<>();
    jobs.clear();
    for (String name :
        held.entrySet().stream()
            .filter(one -> one.getValue().isEmpty())
            .map(Map.Entry::getKey)
            .toList()) {
      // A job also waits if its running attempt holds back a service that it needs.
      List<String> inTheWay = jobs.contains(name) ? List.of(name) : jobsInTheWay.apply(name);
      if (!inTheWay.isEmpty()) {
        jobs.addAll(inTheWay);
        continue;
      }
      List<String> running = stopper.apply(name);
      stopping.addAll(running);
      stopped.addAll(running);
      if (running.isEmpty()) {
        sender.accept(name);
        held.remove(name);
      }
    }
  }

  /** Ends the wait for a service. */
  void release(String dependency) {
    held.values().forEach(targets -> targets.remove(dependency));
  }

  /** Ends the waits that need only the service's start. */
  void releaseStarted(String dependency) {
    held.values()
        .forEach(
            targets ->
                targets.computeIfPresent(dependency, (_, one) -> one.onlyStart() ? null : one));
  }

  /** Ends the waits that do not need this failed or unhealthy service to be ready. */
  void releaseFailed(String dependency) {
    held.values()
        .forEach(
            targets ->
                targets.computeIfPresent(
                    dependency, (_, one) -> one.needsReadiness() ? one : null));
  }

  /**
   * Whether there are services to send in spite of the failed ones. Those that are merely {@code
   * unhealthy} hold back only the services that need them, as under Compose. Nor does a failure
   * leave a service stopped that does not need the failed one.
   */
  boolean continuesWithout(Set<String> failed, Set<String> unhealthy) {
    return (!unblocked(unhealthy).isEmpty()
            && failed.stream()
                .allMatch(name -> optional.contains(name) || unhealthy.contains(name)))
        || unblocked(failed).stream().anyMatch(stopped::contains);
  }

  /** The held services that can be sent although these will not be ready. */
  private Set<String> unblocked(Set<String> unready) {
    Set<String> free = new HashSet<>(held.keySet());
    held.forEach(
        (name, targets) ->
            targets.forEach(
                (target, condition) -> {
                  if ((held.containsKey(target) && !free.contains(target))
                      || (unready.contains(target) && condition.needsReadiness())) {
                    free.remove(name);
                  }
                }));
    return free;
  }

  /** Whether {@link #sendDue} has new work. */
  boolean hasDue() {
    return stopping.isEmpty() && jobs.isEmpty() && held.values().stream().anyMatch(Map::isEmpty);
  }

  boolean allSent() {
    return held.isEmpty();
  }

  /** A line for an error that names the held services which were stopped for others; or empty. */
  String describeStopped() {
    List<String> names = held.keySet().stream().filter(stopped::contains).toList();
    return names.isEmpty() ? "" : "\nThese stay stopped until then: " + String.join(", ", names);
  }

  boolean mayDetach() {
    return detach && allSent();
  }

  void show(Progress progress) {
    held.forEach(
        (name, targets) ->
            progress.show(
                name,
                HumanText.ellipsis(
                    targets.isEmpty() && !jobs.isEmpty()
                        ? "waiting for the end of " + String.join(", ", jobs)
                        : targets.isEmpty() && !stopping.isEmpty()
                            ? "waiting for the stop of " + String.join(", ", stopping)
                            : "waiting for " + String.join(", ", targets.keySet()),
                    Math.max(12, 76 - name.length()))));
  }

  /** A line for an error, after a line feed; empty if all services were sent. */
  String describeHeld(String repeat) {
    return allSent()
        ? ""
        : "\nThese services were held back, and change only when you %s again: %s"
                .formatted(repeat, String.join(", ", held.keySet()))
            + (jobs.isEmpty() ? "" : "\nThese jobs still run: " + String.join(", ", jobs));
  }
}
