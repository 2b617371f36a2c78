package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.ServiceLabels;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import io.meshd.cli.http.VersionedChange;
import io.meshd.cli.stack.plan.DependentRestarts;
import io.meshd.cli.stack.plan.DeployPlan;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates or updates the services of a plan. */
record ServiceSender(ExistingStack stack, ProjectImages images) {
  /** meshd's settings for which Compose has keys, so that the file decides them. */
  private static final Set<ServiceSetting> OF_THE_FILE =
      Set.of(
          ServiceSetting.HOST_IP,
          ServiceSetting.CLIENT_ADDRESS,
          ServiceSetting.SLOT_ADDRESSES,
          ServiceSetting.DEVICES,
          ServiceSetting.PRIVILEGED,
          ServiceSetting.SHM_SIZE);

  /**
   * Keeps the settings that were made by flags, such as a policy, as a deploy of a stack file does.
   */
  static void keepFlags(PlannedService service) {
    if (!(service.deployed.path("Spec").deepCopy() instanceof ObjectNode old)) {
      return;
    }
    ServiceLabels.of(old).reset();
    copy(old, service.spec, setting -> !setting.ofPort());
    for (JsonNode port : service.spec.at("/EndpointSpec/Ports")) {
      old.at("/EndpointSpec/Ports")
          .valueStream()
          .filter(before -> likeness(before, port) > 0)
          .max(Comparator.comparingInt(before -> likeness(before, port)))
          .ifPresent(before -> copy(before, (ObjectNode) port, ServiceSetting::ofPort));
    }
  }

  private static int likeness(JsonNode one, JsonNode other) {
    if (!one.path("Protocol").equals(other.path("Protocol"))) {
      return 0;
    }
    int published = one.path("PublishedPort").asInt();
    return (one.path("TargetPort").asInt() == other.path("TargetPort").asInt() ? 2 : 0)
        + (published != 0 && published == other.path("PublishedPort").asInt() ? 1 : 0);
  }

  private static void copy(JsonNode from, ObjectNode to, Predicate<ServiceSetting> which) {
    for (ServiceSetting setting : ServiceSetting.values()) {
      JsonNode value = setting.get(from);
      if (which.test(setting) && isFlag(setting, value)) {
        setting.set(to, value);
      }
    }
  }

  private static boolean isFlag(ServiceSetting setting, JsonNode value) {
    return !value.isMissingNode()
        && !OF_THE_FILE.contains(setting)
        && !(setting == ServiceSetting.ALLOW
            && value.size() == 1
            && PortSettings.FAMILIES.containsValue(value.path(0).asText()));
  }

  /** The planned spec without what {@link #keepFlags} has added. */
  static JsonNode withoutFlags(PlannedService service) {
    ObjectNode spec = service.spec.deepCopy();
    for (ServiceSetting setting : ServiceSetting.values()) {
      for (JsonNode owner : setting.ofPort() ? spec.at("/EndpointSpec/Ports") : List.of(spec)) {
        if (isFlag(setting, setting.get(owner))) {
          setting.remove((ObjectNode) owner);
        }
      }
    }
    return spec;
  }

  /**
   * Returns a line that says what was done. It can be repeated after an error.
   *
   * @param dataNode the ID of the node with whose data a new service starts; null for any
   */
  String send(PlannedService service, String deploy, @Nullable String dataNode) {
    JsonNode now = stack.readAgain(service.name);
    if (now == null) {
      post(DeployPlan.creation(deploy, dataNode), service);
      return "Creating service " + service.name;
    }
    if (service.isPlain() && !service.isJob() && service.isConverted()) {
      convert(service, now);
      return "Converting service %s (id: %s)".formatted(service.name, now.path("ID").asText());
    }
    List<Tasks.Task> tasks = stack.tasks(now);
    if (service.isJob()
        && !differs(service, now)
        && tasks.stream().anyMatch(task -> task.nodeId() != null && ExistingStack.isLive(task))) {
      // Any update would stop the migration of another deploy, also one that is just starting.
      return "Waiting for the running job " + service.name;
    }
    complete(service, now, tasks, service.spec);
    post(DeployPlan.inDeploy(ExistingStack.updatePath(Paths.SERVICES, now), deploy), service);
    return updating(service, now);
  }

  /**
   * Sends a spec that changes nothing, without reading the service again. The manager still needs
   * it, for the login and to resume a paused update.
   *
   * @return empty if {@link #send} has to do it, as after somebody else's change
   */
  Optional<String> sendUnchanged(PlannedService service, List<Tasks.Task> ofStack, String deploy) {
    if (service.isJob() || service.changesMode() || service.isConverted()) {
      return Optional.empty();
    }
    String path = ExistingStack.updatePath(Paths.SERVICES, service.deployed);
    JsonNode spec = preview(service, ofStack);
    try {
      var _ =
          stack
              .api()
              .post(DeployPlan.inDeploy(path, deploy), images.login(service), spec, JsonNode.class);
      return Optional.of(updating(service, service.deployed));
    } catch (ApiFailure _) {
      return Optional.empty(); // a lasting error occurs again
    }
  }

  private static String updating(PlannedService service, JsonNode deployed) {
    return "Updating service %s (id: %s)".formatted(service.name, deployed.path("ID").asText());
  }

  /** The spec that {@link #send} would send now. {@code ofStack}: the tasks of all services. */
  JsonNode preview(PlannedService service, List<Tasks.Task> ofStack) {
    ObjectNode spec = service.spec.deepCopy();
    if (!service.deployed.isMissingNode()) {
      String id = service.deployed.path("ID").asText();
      List<Tasks.Task> tasks = ofStack.stream().filter(one -> one.serviceId().equals(id)).toList();
      complete(service, service.deployed, tasks, spec);
    }
    return spec;
  }

  /** Adds to the spec what depends on the service as it runs. */
  private static void complete(
      PlannedService service, JsonNode now, List<Tasks.Task> tasks, ObjectNode spec) {
    // Like `docker compose up`, a deploy starts what has stopped.
    Optional<String> stopped = stoppedRun(tasks);
    boolean restart =
        (stopped.isEmpty() && tasks.stream().noneMatch(ExistingStack::isLive))
            || service.restartDue;
    String run = stopped.orElse(ComposeLabels.of(now.path("Spec")).start);
    ComposeLabels.add(spec, labels -> labels.start = run);
    if (restart || (!service.isConverted() && differs(service, now))) {
      ComposeLabels.add(spec, labels -> labels.keepVolumes = true);
    }
    spec.withObject("/TaskTemplate")
        .put("ForceUpdate", now.at("/Spec/TaskTemplate/ForceUpdate").asLong() + (restart ? 1 : 0));
  }

  /** The run ID of the service's task, if that has a stopped container that can start again. */
  private static Optional<String> stoppedRun(List<Tasks.Task> tasks) {
    return tasks.stream()
        .filter(task -> task.status().hasEnded() && task.status().exits() != null)
        .map(Tasks.Task::runId)
        .findFirst();
  }

  /** Whether the deploy gives a deployed service other containers. */
  static boolean replacesTasks(PlannedService service) {
    return differs(service, service.deployed) || service.restartDue;
  }

  /** Whether an earlier command has left a restart due. {@code ofStack}: all services' tasks. */
  static boolean hasMissedRestart(PlannedService service, List<Tasks.Task> ofStack) {
    return !service.oldLabels.restartDue.isEmpty()
        && DependentRestarts.isDue(
            ApiClient.convert(service.deployed.path("Spec"), Services.ServiceSpec.class),
            DependentRestarts.running(service.deployed.path("ID").asText(), ofStack));
  }

  /** Stores that the service has to restart, before its dependency changes. */
  void markForRestart(PlannedService service, String deploy) {
    var _ =
        VersionedChange.make(
            () -> {
              JsonNode now = stack.readAgain(service.name);
              if (now == null
                  || !DependentRestarts.mayMark(ApiClient.convert(now, Services.Service.class))) {
                return service;
              }
              JsonNode spec = now.path("Spec").deepCopy();
              DependentRestarts.mark(
                  spec, DependentRestarts.running(now.path("ID").asText(), stack.tasks(now)));
              if (!spec.equals(now.path("Spec"))) {
                String path = ExistingStack.updatePath(Paths.SERVICES, now);
                stack.api().call("POST", DeployPlan.inDeploy(path, deploy), spec);
              }
              return service;
            });
  }

  private void convert(PlannedService service, JsonNode now) {
    service.task.put("ForceUpdate", now.at("/Spec/TaskTemplate/ForceUpdate").asLong());
    if (!ComposeLabels.of(now.path("Spec")).lifeCycle) {
      List<String> tasks =
          stack.liveTasks(now).stream()
              .filter(task -> task.nodeId() != null)
              .map(Tasks.Task::id)
              .toList();
      if (!tasks.equals(Stream.ofNullable(service.convertedTask).toList())) {
        throw new Failure(
            "the task of %s has changed during the deploy: repeat the conversion"
                .formatted(service.name));
      }
      post(ExistingStack.updatePath(Paths.SERVICES, now), service);
    }
    // Makes this spec the previous one too. A rollback to the old one would start without the data.
    var _ =
        VersionedChange.make(
            () -> {
              JsonNode sent = stack.api().getTree(Paths.SERVICES + "/" + now.path("ID").asText());
              post(ExistingStack.updatePath(Paths.SERVICES, sent), service);
              return sent;
            });
  }

  /** The dry run has shown the response's warnings. */
  private void post(String path, PlannedService service) {
    var _ = stack.api().post(path, images.login(service), service.spec, JsonNode.class);
  }

  static boolean differs(PlannedService service, JsonNode deployed) {
    return deployed.isMissingNode()
        || !container(service.spec).equals(container(deployed.path("Spec")));
  }

  /** Without the fields that the daemon fills in from labels. */
  private static Services.ContainerSpec container(JsonNode spec) {
    return ApiClient.convert(spec.at("/TaskTemplate/ContainerSpec"), Services.ContainerSpec.class)
        .withHost(null);
  }
}
