package io.meshd.daemon.state.view;

import io.meshd.api.Containers;
import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.WaitFor;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordGroups;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds what a service with the label {@link WaitFor} waits for. Not thread-safe. */
public final class StartOrder {
  private final RecordGroups<ServiceRecord> byName =
      new RecordGroups<>(service -> List.of(service.name().toLowerCase(Locale.ROOT)));
  private final RecordGroups<TaskRecord> healthy =
      new RecordGroups<>(
          task ->
              task.running() && task.status().runsWell() ? List.of(task.serviceId()) : List.of());

  /**
   * @param text the awaited service's name, with the reason
   * @param mayNeverEnd whether it is a {@link #mistake}
   */
  public record Obstacle(String text, boolean mayNeverEnd) {}

  /** The service for which the leader holds back this one's update or tasks now, or null. */
  public static @Nullable String awaited(ClusterState state, ServiceRecord service) {
    if (WaitFor.of(service.spec()).isEmpty()) {
      return null;
    }
    Services.UpdateStatus update = service.updateStatus();
    Stream<String> ofTasks =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()) && task.wanted() && waits(task))
            .filter(service::isUpToDate)
            .map(task -> FixedText.TASK_AWAITS_SERVICE.detailOf(task.status().err()));
    String ofUpdate =
        update == null ? null : FixedText.UPDATE_AWAITS_SERVICE.detailOf(update.waiting());
    // These stored sentences have the text of an Obstacle, which begins with the name.
    return Stream.concat(Stream.ofNullable(ofUpdate), ofTasks)
        .map(text -> text.split("[ ,]", 2)[0])
        .findFirst()
        .orElse(null);
  }

  /** Whether the task is held back until an awaited service is ready. */
  public static boolean waits(TaskRecord task) {
    return task.nodeId().isEmpty() && FixedText.TASK_AWAITS_SERVICE.matches(task.status().err());
  }

  /**
   * The first awaited service without a healthy task that will stay, with the reason; null if there
   * is none.
   */
  public @Nullable Obstacle obstacle(ClusterState state, ServiceRecord service) {
    List<String> unready =
        WaitFor.of(service.spec()).stream().filter(name -> !isReady(state, name)).toList();
    if (unready.isEmpty()) {
      return WaitFor.of(service.spec()).stream()
          .flatMap(name -> find(state, name).stream())
          .filter(target -> isAboutToRestart(state, target) && !leadsTo(state, target, service))
          .map(target -> new Obstacle(target.name() + " to be updated", false))
          .findFirst()
          .orElse(null);
    }
    String first = unready.getFirst();
    return unready.stream()
        .flatMap(name -> mistake(state, service, name).stream())
        .map(text -> new Obstacle(text, true))
        .findFirst()
        .orElse(
            new Obstacle(
                first
                    + (isStopped(state, first)
                        ? " to be started (it is stopped)"
                        : lacksHealthCheck(state, first)
                            ? " to run (its spec has no health check)"
                            : " to be healthy"),
                false));
  }

  private boolean isStopped(ClusterState state, String name) {
    return find(state, name).filter(target -> ComposeLabels.isStopped(target.spec())).isPresent();
  }

  private boolean isAboutToRestart(ClusterState state, ServiceRecord target) {
    return target.mayBeUpdating()
        && healthy.of(state.tasks(), target.id()).stream().noneMatch(target::isUpToDate);
  }

  private boolean isReady(ClusterState state, String name) {
    return find(state, name).filter(target -> !ServiceSpecs.job(target.spec())).stream()
        .flatMap(target -> healthy.of(state.tasks(), target.id()).stream())
        .anyMatch(task -> !task.isOnLostNode(state.nodes()));
  }

  /** The mistakes that are certain even during a deploy: the names of jobs. */
  public List<String> awaitedJobs(ClusterState state, ServiceRecord service) {
    return WaitFor.of(service.spec()).stream()
        .filter(
            name -> find(state, name).filter(target -> ServiceSpecs.job(target.spec())).isPresent())
        .flatMap(name -> mistake(state, service, name).stream())
        .toList();
  }

  /** The name, with the reason why waiting for it may never end. */
  public Optional<String> mistake(ClusterState state, ServiceRecord service, String name) {
    ServiceRecord target = find(state, name).orElse(null);
    if (target == null) {
      String stack =
          service.spec().labels() == null
              ? null
              : service.spec().labels().get(SpecOutline.STACK_LABEL);
      String written =
          stack != null && name.startsWith(stack + "_") ? name.substring(stack.length() + 1) : name;
      return Optional.of(
          name
              + ", which does not exist"
              + find(state, written)
                  .map(other -> " (write service/" + other.name() + " for that full name)")
                  .orElse(""));
    }
    if (ServiceSpecs.job(target.spec())) {
      return Optional.of(
          name + ", which is a job, and only meshctl's stack deploy can wait for one");
    }
    if (leadsTo(state, target, service)) {
      return Optional.of(name + ", which in turn waits for " + service.name() + " (a cycle)");
    }
    if (RestartTiming.neverRestarts(target.spec().taskTemplate())
        && !isStopped(state, name)
        && !isReady(state, name)
        && !mayBecomeReady(state, target)) {
      return Optional.of(name + ", which runs only once, and counts only while it runs");
    }
    boolean off = !ServiceSpecs.global(target.spec()) && ServiceSpecs.replicas(target.spec()) == 0;
    return off ? Optional.of(name + ", which has 0 replicas") : Optional.empty();
  }

  /** Most servers of a Compose project have no restart policy, so it does not mark a one-shot. */
  private static boolean mayBecomeReady(ClusterState state, ServiceRecord target) {
    return state.tasks().values().stream()
        .filter(task -> task.serviceId().equals(target.id()))
        .anyMatch(task -> task.keepsContainer() && task.wanted() && !task.status().staysStopped());
  }

  private boolean leadsTo(ClusterState state, ServiceRecord from, ServiceRecord to) {
    Set<String> seen = new HashSet<>();
    Deque<ServiceRecord> open = new ArrayDeque<>(List.of(from));
    while (!open.isEmpty()) {
      for (String name : WaitFor.of(open.remove().spec())) {
        find(state, name).filter(next -> seen.add(next.id())).ifPresent(open::add);
      }
    }
    return seen.contains(to.id());
  }

  /** Only the task's node knows whether the image has one. */
  public boolean lacksHealthCheck(ClusterState state, String name) {
    List<String> test =
        find(state, name)
            .map(target -> target.spec().taskTemplate().containerSpec().healthcheck())
            .map(Containers.HealthConfig::test)
            .orElse(List.of());
    return test.isEmpty() || test.getFirst().equals("NONE");
  }

  private Optional<ServiceRecord> find(ClusterState state, String name) {
    return byName.of(state.services(), name).stream().findFirst();
  }
}
