package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.RestartCondition;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Translates {@code deploy}, and Compose's older keys for restarts, replicas and limits. */
record DeploySettings(PlannedService service, Setting file, Setting deploy) {
  /** The kernel's default CFS period, in microseconds. */
  private static final long CPU_PERIOD = 100_000;

  static void translate(PlannedService service) {
    DeploySettings settings = new DeploySettings(service, service.file, service.file.get("deploy"));
    settings.mode();
    settings.updateConfig("update_config", "UpdateConfig");
    settings.updateConfig("rollback_config", "RollbackConfig");
    settings.restartPolicy();
    settings.placement();
    settings.limits();
    settings.reservations();
    settings.deploy.get("endpoint_mode").copyTo(service.spec, "EndpointSpec/Mode");
  }

  private void mode() {
    Setting mode = deploy.get("mode");
    mode.allowOnly("replicated", "global", "replicated-job", "global-job");
    Setting replicas = deploy.get("replicas").or(file.get("scale"));
    long count = replicas.isSet() ? replicas.number() : 1;
    boolean job = service.mustComplete || mode.text().endsWith("-job");
    ObjectNode field = service.spec.putObject("Mode");
    if (mode.text().startsWith("global")) {
      field.putObject(job ? "GlobalJob" : "Global");
      if (replicas.isSet()) {
        replicas.refuse("a global service has no number of replicas");
      }
    } else if (job) {
      field.putObject("ReplicatedJob").put("MaxConcurrent", count).put("TotalCompletions", count);
    } else {
      field.putObject("Replicated").put("Replicas", count);
    }
    if (service.changesMode()) {
      String before = PlannedService.mode(service.deployed.path("Spec"));
      // EarlyStops replaces the others. With Swarm's life cycle that would lose data.
      if (before.startsWith("Global") != service.isGlobal() || service.isConverted()) {
        mode.refuse(
            "an update cannot change the mode from %s to %s: first run `meshctl service rm %s`"
                .formatted(before, PlannedService.mode(service.spec), service.name));
      }
    }
  }

  private void restartPolicy() {
    ObjectNode policy = service.task.putObject("RestartPolicy");
    Setting detailed = deploy.get("restart_policy");
    Setting restart = file.get("restart");
    Setting condition = detailed.exists() ? detailed.get("condition") : restart;
    Matcher limited = Pattern.compile("on-failure:(\\d{1,9})").matcher(condition.text());
    if (limited.matches()) {
      policy.put("MaxAttempts", Long.parseLong(limited.group(1)));
    } else {
      condition.allowOnly("no", "none", "always", "any", "unless-stopped", "on-failure");
    }
    RestartCondition translated =
        switch (condition.text()) {
          case "no", "none" -> RestartCondition.NONE;
          case "always", "any", "unless-stopped" -> RestartCondition.ANY;
          case "" -> detailed.exists() ? RestartCondition.ANY : defaultCondition();
          default -> RestartCondition.ON_FAILURE;
        };
    policy.put("Condition", translated.word());
    detailed.get("max_attempts").copyTo(policy, "MaxAttempts");
    detailed.get("delay").copyDurationTo(policy, "Delay");
    detailed.get("window").copyDurationTo(policy, "Window");
    if (service.mustComplete) {
      boolean retries =
          translated != RestartCondition.NONE && (restart.isSet() || detailed.exists());
      policy.put(
          "Condition", (retries ? RestartCondition.ON_FAILURE : RestartCondition.NONE).word());
    }
  }

  /** Compose's, unless the service's tasks come and go: none could then move to another node. */
  private RestartCondition defaultCondition() {
    if (!service.isPlain() || service.isJob()) {
      return RestartCondition.ON_FAILURE;
    }
    if (RestartCondition.ON_FAILURE.matches(
        service.deployed.at("/Spec/TaskTemplate/RestartPolicy/Condition").asText())) {
      file.warn(
          "without `restart` it is no longer restarted after a failure, and this change replaces its container once: write `restart: on-failure` to keep both");
    }
    return RestartCondition.NONE;
  }

  private void updateConfig(String key, String field) {
    Setting update = deploy.get(key);
    if (service.mustComplete) {
      deploy.ignore(key); // a job has no rolling update
    } else if (update.exists()) {
      ObjectNode config = service.spec.putObject(field).put("Parallelism", 1);
      update.get("parallelism").copyTo(config, "Parallelism");
      update.get("delay").copyDurationTo(config, "Delay");
      update.get("failure_action").copyTo(config, "FailureAction");
      update.get("monitor").copyDurationTo(config, "Monitor");
      update.get("max_failure_ratio").copyTo(config, "MaxFailureRatio");
      update.get("order").copyTo(config, "Order");
    }
  }

  private void placement() {
    Setting placement = deploy.get("placement");
    placement.get("constraints").copyTo(service.task, "Placement/Constraints");
    placement.get("max_replicas_per_node").copyTo(service.task, "Placement/MaxReplicas");
    for (Setting preference : placement.get("preferences").items()) {
      preference
          .get("spread")
          .copyTo(
              service.task.withArray("/Placement/Preferences").addObject(),
              "Spread/SpreadDescriptor");
    }
  }

  private void limits() {
    ObjectNode resources = service.task.withObject("/Resources");
    Setting limits = deploy.get("resources").get("limits");
    long period = file.get("cpu_period").isSet() ? file.get("cpu_period").number() : CPU_PERIOD;
    if (file.get("cpu_quota").number() > 0) {
      resources
          .withObject("/Limits")
          .put("NanoCPUs", Math.round(1e9 * file.get("cpu_quota").number() / period));
    }
    limits.get("cpus").or(file.get("cpus")).copyCpusTo(resources, "Limits/NanoCPUs");
    limits.get("pids").or(file.get("pids_limit")).copyNumberTo(resources, "Limits/Pids");
    Setting memory = limits.get("memory").or(file.get("mem_limit"));
    memory.copyNumberTo(resources, "Limits/MemoryBytes");
    file.get("mem_swappiness").copyNumberTo(resources, "MemorySwappiness");
    Setting withSwap = file.get("memswap_limit");
    if (withSwap.number() > 0 && withSwap.number() < memory.number()) {
      withSwap.refuse("must be at least the memory limit, which it includes");
    } else if (withSwap.number() > 0 || (withSwap.number() < 0 && memory.isSet())) {
      resources.put("SwapBytes", Math.max(-1, withSwap.number() - memory.number()));
    }
  }

  private void reservations() {
    ObjectNode resources = service.task.withObject("/Resources");
    Setting reserved = deploy.get("resources").get("reservations");
    reserved.get("cpus").copyCpusTo(resources, "Reservations/NanoCPUs");
    reserved
        .get("memory")
        .or(file.get("mem_reservation"))
        .copyNumberTo(resources, "Reservations/MemoryBytes");
    for (Setting generic : reserved.get("generic_resources").items()) {
      ObjectNode field = resources.withArray("/Reservations/GenericResources").addObject();
      generic.get("discrete_resource_spec").get("kind").copyTo(field, "DiscreteResourceSpec/Kind");
      generic
          .get("discrete_resource_spec")
          .get("value")
          .copyTo(field, "DiscreteResourceSpec/Value");
    }
  }
}
