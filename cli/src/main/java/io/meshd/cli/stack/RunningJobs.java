package io.meshd.cli.stack;

import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.ServiceOrder;
import io.meshd.cli.command.Session;
import io.meshd.cli.service.Rollout;
import io.meshd.cli.service.RolloutReader;
import io.meshd.cli.stack.plan.DeployPlan;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Keeps a deploy or rollback from interrupting a job that other services wait for, such as the
 * migration of an earlier deploy. Neither the job nor a service that it depends on changes while an
 * attempt runs.
 */
final class RunningJobs {
  private final Session session;
  private final String stack;
  private final DeployPlan plan;

  /** The awaited jobs that this deploy has not sent, each with the services that it needs. */
  private final Map<String, Set<String>> jobs = new TreeMap<>();

  private final Set<String> announced = new HashSet<>();

  RunningJobs(Session session, String stack, DeployPlan plan) {
    this.session = session;
    this.stack = stack;
    this.plan = plan;
    StackServices deployed = StackServices.read(session.api(), stack);
    Map<String, Services.Service> services = deployed.all();
    ServiceOrder order = deployed.order();
    Set<String> awaited = new HashSet<>();
    plan.dependencies().values().forEach(targets -> awaited.addAll(targets.keySet()));
    services.keySet().forEach(name -> awaited.addAll(order.needs(name)));
    services.forEach(
        (name, service) -> {
          boolean labelled = !ComposeLabels.names(service.spec(), ComposeLabels.AWAITED).isEmpty();
          if (service.jobStatus() != null && (labelled || awaited.contains(name))) {
            jobs.put(name, order.needs(name));
          }
        });
  }

  /** The running jobs that sending this service would interrupt. */
  List<String> inTheWayOf(String name) {
    return announce(
        running(
            job ->
                ((job.equals(name) || needs(job, name)) && plan.replaces(name))
                    || plan.stoppedFor(name).stream().anyMatch(stopped -> needs(job, stopped))));
  }

  /** The running jobs that removing these services would interrupt. */
  List<String> inTheWayOfRemoving(Collection<String> names) {
    return announce(
        running(job -> names.stream().anyMatch(name -> job.equals(name) || needs(job, name))));
  }

  /**
   * Notes that the service is due. Returns whether it is a job whose running attempt counts as this
   * deploy's, so that nothing must be sent.
   */
  boolean takesOver(String name) {
    boolean running = !running(job -> job.equals(name) && !plan.replaces(name)).isEmpty();
    jobs.remove(name);
    return running;
  }

  static String howToStop(Rollout job) {
    String name = job.service().spec().name();
    return "if it is safe to interrupt, stop it with `meshctl service %s`"
        .formatted(job.isGlobal() ? "rm " + name : "scale " + name + "=0");
  }

  private boolean needs(String job, String name) {
    return jobs.getOrDefault(job, Set.of()).contains(name);
  }

  private List<Rollout> running(Predicate<String> concerned) {

    List<String> names = jobs.keySet().stream().filter(concerned).toList();
    if (names.isEmpty()) {
      return List.of();
    }
    Map<String, Rollout> all = new RolloutReader(session.api()).stack(stack, List.of());
    return names.stream()
        .filter(all::containsKey)
        .map(all::get)
        .filter(Rollout::hasRunningAttempt)
        .toList();
  }

  private List<String> announce(List<Rollout> running) {
    for (Rollout job : running) {
      Services.ServiceSpec spec = job.service().spec();
      if (announced.add(spec.name())) {

        session
            .err()
            .println(
                "Waiting for the running job %s, on which other services depend: %s"
                    .formatted(spec.name(), howToStop(job)));
      }
    }
    return running.stream().map(job -> job.service().spec().name()).toList();
  }
}
