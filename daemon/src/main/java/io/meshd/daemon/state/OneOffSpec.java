package io.meshd.daemon.state;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.OneOffs;
import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.ComposeLabels;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Derives the spec of a {@linkplain OneOffs one-off task} from that of its service. Pure. */
public final class OneOffSpec {
  // Templates read the service's ID and labels, and the task's node may not know the service.
  private static final String SERVICE_ID = OneOffs.LABEL_PREFIX + "service-id";
  private static final String SERVICE_LABEL = OneOffs.LABEL_PREFIX + "service-label.";

  private OneOffSpec() {}

  /** A job of one task that has nothing by which clients find the service. */
  public static Services.ServiceSpec of(ServiceRecord service) {
    Services.ServiceSpec spec = service.spec();
    ServiceAccess access = ServiceAccess.of(spec);
    ObjectNode job = Json.MAPPER.createObjectNode().put("Name", spec.name());
    job.withObject("/Mode/ReplicatedJob");
    job.set("TaskTemplate", template(service));
    if (access != null && access.policy() != null) {
      job.withObject("/EndpointSpec").putPOJO("Policy", access.policy());
      if (access.stack() != null) {
        job.withObject("/Labels").put(SpecOutline.STACK_LABEL, access.stack());
      }
    }
    return Json.MAPPER.convertValue(job, Services.ServiceSpec.class);
  }

  private static ObjectNode template(ServiceRecord service) {
    ObjectNode task = Json.MAPPER.valueToTree(service.spec().taskTemplate());
    task.putObject("RestartPolicy").put("Condition", RestartCondition.NONE.word());
    // The output may be a dump of a database, which belongs in no log.
    task.putObject("LogDriver").put("Name", "none");
    task.withObject("/Placement").remove("MaxReplicas");
    // The service's own task has them reserved already, perhaps on a full node.
    if (task.at("/Resources/Reservations") instanceof ObjectNode reservations) {
      reservations.remove(List.of("NanoCPUs", "MemoryBytes"));
    }
    task.set("Networks", Json.MAPPER.valueToTree(ServiceSpecs.attachments(service.spec())));
    task.path("Networks").forEach(network -> ((ObjectNode) network).remove("Aliases"));

    ObjectNode container = task.withObject("/ContainerSpec");
    container.remove("Hostname"); // it is a DNS name too
    container.putObject("Healthcheck").putArray("Test").add("NONE");
    container.set("Labels", Json.MAPPER.valueToTree(labels(service)));
    if (container.path("TTY").asBoolean()) {
      container.put("OpenStdin", true); // so that the node can end a forgotten shell
    }
    return task;
  }

  /** Without the user's labels, by which a proxy may find its backends. */
  private static Map<String, String> labels(ServiceRecord service) {
    Map<String, String> labels = new HashMap<>(ofContainer(service.spec().taskTemplate()));
    labels
        .keySet()
        .retainAll(
            List.of(SpecOutline.STACK_LABEL, ComposeLabels.KEEP_VOLUMES, OneOffs.CONSOLE_SIZE));
    labels.put(SERVICE_ID, service.id());
    Objects.requireNonNullElse(service.spec().labels(), Map.<String, String>of())
        .forEach((key, value) -> labels.put(SERVICE_LABEL + key, value));
    return labels;
  }

  /** The ID of the service whose command the task runs. */
  public static String serviceId(TaskRecord task) {
    return ofContainer(task.spec()).getOrDefault(SERVICE_ID, "");
  }

  /** The labels that the service had when the task was created. */
  public static Map<String, String> serviceLabels(TaskRecord task) {
    Map<String, String> labels = new HashMap<>();
    ofContainer(task.spec())
        .forEach(
            (key, value) -> {
              if (key.startsWith(SERVICE_LABEL)) {
                labels.put(key.substring(SERVICE_LABEL.length()), value);
              }
            });
    return labels;
  }

  private static Map<String, String> ofContainer(Services.TaskSpec task) {
    return Objects.requireNonNullElse(task.containerSpec().labels(), Map.of());
  }
}
