package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.state.Outcome;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Refuses fields of a service's spec that would have no effect, by their path. The rest is checked
 * by {@code state}. docs/reference/DOCKER.md describes the treatment of each field.
 */
final class ServiceFields {
  private ServiceFields() {}

  private static final String TASK = "TaskTemplate.";
  private static final String CONTAINER = TASK + "ContainerSpec.";
  private static final Set<String> MOUNTS =
      Set.of("bind", "volume", "tmpfs", "npipe", "cluster", "image");

  /** Refuses a spec with 400 and a complete sentence. */
  static void check(Services.ServiceSpec spec) {
    Services.TaskSpec task = spec.taskTemplate();
    shape(TASK + "Resources", task.resources(), Containers.Resources.class);
    genericResources(task);
    shape(TASK + "LogDriver", task.logDriver(), Containers.LogDriver.class);
    shape(CONTAINER + "DNSConfig", task.containerSpec().dnsConfig(), Containers.DnsConfig.class);
    Services.Placement placement = task.placement();
    if (placement != null) {
      shapes(
          TASK + "Placement.Preferences",
          placement.preferences(),
          Containers.PlacementPreference.class);
      shapes(TASK + "Placement.Platforms", placement.platforms(), Containers.Platform.class);
    }
    String isolation = task.containerSpec().isolation();
    if (isolation != null && !isolation.isEmpty() && !isolation.equals("default")) {
      throw new ApiException(
          400, CONTAINER + "Isolation: " + isolation + " is supported only on Windows: omit it");
    }
    seccomp(task.containerSpec().privileges());
    mounts(task.containerSpec().mounts());
    if (Services.TaskSpec.PROCESS.equals(task.runtime())) {
      containerFields(task)
          .forEach(
              (field, value) -> {
                if (isSet(value)) {
                  throw new ApiException(
                      400, field + " is supported only for containers, not for process tasks");
                }
              });
    }
  }

  /** Refuses names: as in Swarm, a service reserves a number, and each task gets its names. */
  private static void genericResources(Services.TaskSpec task) {
    Containers.Resources resources =
        Json.MAPPER.convertValue(task.resources(), Containers.Resources.class);
    List<Nodes.GenericResource> generic =
        resources == null || resources.reservations() == null
            ? null
            : resources.reservations().genericResources();
    for (Nodes.GenericResource one : generic == null ? List.<Nodes.GenericResource>of() : generic) {
      Nodes.DiscreteResource discrete = one.discrete();
      if (discrete == null || discrete.kind() == null || discrete.value() < 1) {
        throw new ApiException(
            400,
            TASK
                + "Resources.Reservations.GenericResources: a service can reserve only a count"
                + " of a resource kind (DiscreteResourceSpec), such as gpu=2");
      }
    }
  }

  private static void seccomp(Containers.@Nullable Privileges privileges) {
    Containers.Seccomp seccomp = privileges == null ? null : privileges.seccomp();
    if (seccomp == null || seccomp.profile() == null) {
      return;
    }
    try {
      var _ = Base64.getDecoder().decode(seccomp.profile().replaceAll("[\\r\\n]", ""));
    } catch (IllegalArgumentException _) {
      throw new ApiException(400, CONTAINER + "Privileges.Seccomp.Profile is not valid base64");
    }
  }

  /** Refuses mounts that no Engine could make, with the messages of a Docker Swarm. */
  private static void mounts(@Nullable List<Containers.Mount> mounts) {
    Set<@Nullable String> targets = new HashSet<>();
    for (Containers.Mount mount : mounts == null ? List.<Containers.Mount>of() : mounts) {
      String type = mount.type() == null ? "" : mount.type();
      if (!type.isEmpty() && !MOUNTS.contains(type)) {
        throw new ApiException(400, "invalid MountType: \"" + type + "\"");
      }
      if (!targets.add(mount.target())) {
        throw ClusterAccess.refused(
            Outcome.Reason.INVALID_ARGUMENT,
            "ContainerSpec: duplicate mount point: " + mount.target());
      }
      if ((type.equals("bind") || type.equals("image"))
          && (mount.source() == null || mount.source().isEmpty())) {
        throw new ApiException(
            400, "invalid mount config for type \"" + type + "\": field Source must not be empty");
      }
    }
  }

  private static Map<String, @Nullable Object> containerFields(Services.TaskSpec task) {
    Services.ContainerSpec container = task.containerSpec();
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put(TASK + "Resources", task.resources());
    fields.put(TASK + "LogDriver", task.logDriver());
    fields.put(CONTAINER + "Init", container.init());
    fields.put(CONTAINER + "Groups", container.groups());
    fields.put(CONTAINER + "Privileges", container.privileges());
    fields.put(CONTAINER + "TTY", container.tty());
    fields.put(CONTAINER + "OpenStdin", container.openStdin());
    fields.put(CONTAINER + "ReadOnly", container.readOnly());
    fields.put(CONTAINER + "Mounts", container.mounts());
    fields.put(CONTAINER + "Healthcheck", unlessDisabled(container.healthcheck()));
    fields.put(CONTAINER + "OomScoreAdj", container.oomScoreAdj());
    fields.put(CONTAINER + "Sysctls", container.sysctls());
    fields.put(CONTAINER + "CapabilityAdd", container.capabilityAdd());
    fields.put(CONTAINER + "CapabilityDrop", container.capabilityDrop());
    fields.put(CONTAINER + "Ulimits", container.ulimits());
    return fields;
  }

  /** Null for {@code --no-healthcheck}, which asks for what every process has. */
  private static Containers.@Nullable HealthConfig unlessDisabled(
      Containers.@Nullable HealthConfig check) {
    return check != null && List.of("NONE").equals(check.test()) ? null : check;
  }

  private static void shapes(
      String field, @Nullable List<Map<String, Object>> values, Class<?> type) {
    if (values != null) {
      for (int i = 0; i < values.size(); i++) {
        shape("%s[%d]".formatted(field, i), values.get(i), type);
      }
    }
  }

  /** Checks the shape of a field that the state keeps as it was sent. */
  private static void shape(String field, @Nullable Map<String, Object> value, Class<?> type) {
    if (value == null) {
      return;
    }
    JsonNode nested = Json.MAPPER.valueToTree(value);
    try {
      var _ = JsonBody.readStrictly(nested, type);
    } catch (ApiException e) {
      String text = e.text();
      throw new ApiException(
          e.status(),
          text.startsWith(JsonBody.INVALID)
              ? JsonBody.INVALID + field + "." + text.substring(JsonBody.INVALID.length())
              : field + "." + text);
    }
  }

  private static boolean isSet(@Nullable Object value) {
    return value != null && !JsonBody.isUnset(Json.MAPPER.valueToTree(value));
  }
}
