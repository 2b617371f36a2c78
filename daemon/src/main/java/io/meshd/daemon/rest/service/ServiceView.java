package io.meshd.daemon.rest.service;

import io.meshd.api.MonitorTime;
import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.DeployMark;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.StartOrder;
import io.meshd.daemon.state.volume.LocalVolumes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Converts a service to JSON, with Swarm's defaults (swarmkit api/defaults/service.go). */
final class ServiceView {
  private static final long SECOND = 1_000_000_000L;

  private ServiceView() {}

  /** {@code problems}: the scheduler's, by service ID; the empty ID stands for all services. */
  static Services.Service of(
      ServiceRecord service,
      boolean insertDefaults,
      ClusterState state,
      Map<String, String> problems,
      Instant now) {
    return view(service, insertDefaults, null, state, problems, now);
  }

  /** {@code tasks}: all of the service's. */
  static Services.Service withStatus(
      ServiceRecord service,
      List<TaskRecord> tasks,
      ClusterState state,
      Map<String, String> problems,
      Instant now) {
    return view(service, false, status(service, tasks, state), state, problems, now);
  }

  private static Services.Service view(
      ServiceRecord service,
      boolean insertDefaults,
      Services.@Nullable ServiceStatus status,
      ClusterState state,
      Map<String, String> problems,
      Instant now) {
    Services.ServiceSpec spec = completed(service.spec());
    Services.ServiceSpec previous = service.rollbackSpec();
    DeployMark mark = service.deploy();
    return new Services.Service(
        service.id(),
        new Services.Version(service.version()),
        service.createdAt(),
        service.updatedAt(),
        insertDefaults ? withDefaults(spec) : spec,
        previous == null ? null : completed(previous),
        new Services.ServiceEndpoint(
            spec.endpointSpec(),
            service.ports().isEmpty() ? null : service.ports(),
            service.ownVirtualIps().isEmpty() ? null : service.ownVirtualIps(),
            ipv6VirtualIps(service, state)),
        service.updateStatus(),
        status,
        service.jobStatus(),
        problems.getOrDefault(service.id(), problems.get("")),
        LocalVolumes.describe(state, service, now),
        mark == null ? null : new Services.Deploy(mark.id(), mark.version(), mark.current(), null),
        StartOrder.awaited(state, service),
        null);
  }

  /** The view with the leader's clock, by which a client tells the age of tasks. */
  static Services.Service withTime(Services.Service view, String now) {
    return with(view, view.deploy(), now);
  }

  /** The view with what {@code stack rollback} would do to the service. */
  static Services.Service withUndo(Services.Service view, ServiceRecord service) {
    Services.Deploy deploy = view.deploy();
    return deploy == null
        ? view
        : with(
            view,
            new Services.Deploy(
                deploy.id(), deploy.index(), deploy.current(), DeployReversal.describe(service)),
            view.time());
  }

  private static Services.Service with(
      Services.Service view, Services.@Nullable Deploy deploy, @Nullable String now) {
    return new Services.Service(
        view.id(),
        view.version(),
        view.createdAt(),
        view.updatedAt(),
        view.spec(),
        view.previousSpec(),
        view.endpoint(),
        view.updateStatus(),
        view.serviceStatus(),
        view.jobStatus(),
        view.schedulingError(),
        view.localVolumes(),
        deploy,
        view.awaitedService(),
        now);
  }

  /** The virtual IPs on networks with IPv6, or null. Docker's clients expect one per network. */
  private static @Nullable List<Services.VirtualIp> ipv6VirtualIps(
      ServiceRecord service, ClusterState state) {
    List<Services.VirtualIp> all = new ArrayList<>();
    for (Services.VirtualIp vip : service.ownVirtualIps()) {
      NetworkRecord network = state.networks().get(vip.networkId());
      String address = vip.addr().substring(0, vip.addr().indexOf('/'));
      String ipv6 = network == null ? null : network.ipv6WithPrefix(address);
      if (ipv6 != null) {
        all.add(new Services.VirtualIp(vip.networkId(), ipv6));
      }
    }
    return all.isEmpty() ? null : all;
  }

  /** Fills in the fields that Docker's responses always have. */
  static Services.ServiceSpec completed(Services.ServiceSpec spec) {
    Services.EndpointSpec endpoint = spec.endpointSpec();
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels() == null ? Map.of() : spec.labels(),
        ProcessImage.toImage(spec.taskTemplate()),
        spec.mode() == null
            ? new Services.ServiceMode(new Services.Replicated(1L), null)
            : spec.mode(),
        completed(spec.updateConfig()),
        completed(spec.rollbackConfig()),
        spec.networks(),
        endpoint == null || endpoint.mode() == null
            ? new Services.EndpointSpec("vip", endpoint == null ? null : endpoint.ports())
            : endpoint);
  }

  static Services.@Nullable UpdateConfig completed(Services.@Nullable UpdateConfig config) {
    return config == null
        ? null
        : new Services.UpdateConfig(
            Objects.requireNonNullElse(config.parallelism(), 1L),
            config.delay(),
            orElse(config.failureAction(), "pause"),
            config.monitor(),
            Objects.requireNonNullElse(config.maxFailureRatio(), 0.0),
            orElse(config.order(), "stop-first"));
  }

  private static Services.ServiceStatus status(
      ServiceRecord service, List<TaskRecord> all, ClusterState state) {
    List<TaskRecord> tasks =
        all.stream()
            .filter(task -> Objects.equals(task.jobIteration(), service.jobIteration()))
            .toList();
    long running =
        tasks.stream().filter(task -> task.running() && !task.isOnLostNode(state.nodes())).count();
    long toRun = tasks.stream().filter(TaskRecord::wanted).filter(task -> !completed(task)).count();
    long desired =
        switch (ServiceSpecs.mode(service.spec())) {
          case "replicated" -> ServiceSpecs.replicas(service.spec());
          case "replicated-job" -> ServiceSpecs.maxConcurrent(service.spec());
          default -> toRun;
        };
    return new Services.ServiceStatus(
        running, desired, tasks.stream().filter(ServiceView::completed).count());
  }

  private static boolean completed(TaskRecord task) {
    return task.jobIteration() != null && task.status().state() == TaskState.COMPLETE;
  }

  /** Fills in Swarm's defaults for what a {@link #completed} spec leaves out. */
  static Services.ServiceSpec withDefaults(Services.ServiceSpec spec) {
    Services.TaskSpec task = spec.taskTemplate();
    Services.ContainerSpec container = task.containerSpec();
    Services.RestartPolicy restart = task.restartPolicy();
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels(),
        task.with(
                container.withStopGracePeriod(
                    Objects.requireNonNullElse(container.stopGracePeriod(), 10 * SECOND)),
                task.runtime())
            .withRestartPolicy(
                restart == null
                    ? new Services.RestartPolicy(RestartCondition.ANY.word(), 5 * SECOND, 0L, null)
                    : new Services.RestartPolicy(
                        restart.condition(),
                        Objects.requireNonNullElse(restart.delay(), 5 * SECOND),
                        restart.maxAttempts(),
                        restart.window())),
        spec.mode(),
        ServiceSpecs.job(spec) ? null : withDefaults(spec.updateConfig()),
        ServiceSpecs.job(spec) ? null : withDefaults(spec.rollbackConfig()),
        spec.networks(),
        spec.endpointSpec());
  }

  /** The default for a value that Docker's clients left out or sent empty. */
  static String orElse(@Nullable String word, String otherwise) {
    return word == null || word.isEmpty() ? otherwise : word;
  }

  private static Services.UpdateConfig withDefaults(Services.@Nullable UpdateConfig config) {
    long monitor = MonitorTime.of(config).toNanos();
    if (config == null) {
      return new Services.UpdateConfig(1L, null, "pause", monitor, 0.0, "stop-first");
    }
    return new Services.UpdateConfig(
        config.parallelism(),
        config.delay(),
        config.failureAction(),
        monitor,
        config.maxFailureRatio(),
        config.order());
  }
}
