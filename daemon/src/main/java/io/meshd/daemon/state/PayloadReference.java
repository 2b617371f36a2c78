package io.meshd.daemon.state;

import io.meshd.api.Services;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A service's reference to a secret or config, with the file in which its tasks find the content.
 *
 * @param id empty if the spec has none; likewise {@code name}
 */
public record PayloadReference(
    PayloadKind kind, String id, String name, Services.@Nullable ReferenceFile file) {

  /** All references of a task spec, secrets first. */
  public static List<PayloadReference> of(Services.TaskSpec task) {
    List<PayloadReference> all = new ArrayList<>();
    Services.ContainerSpec spec = task.containerSpec();
    if (spec.secrets() != null) {
      spec.secrets()
          .forEach(r -> all.add(of(PayloadKind.SECRET, r.secretId(), r.secretName(), r.file())));
    }
    if (spec.configs() != null) {
      spec.configs()
          .forEach(r -> all.add(of(PayloadKind.CONFIG, r.configId(), r.configName(), r.file())));
    }
    return all;
  }

  private static PayloadReference of(
      PayloadKind kind,
      @Nullable String id,
      @Nullable String name,
      Services.@Nullable ReferenceFile file) {
    return new PayloadReference(
        kind, Objects.requireNonNullElse(id, ""), Objects.requireNonNullElse(name, ""), file);
  }

  /** Whether a task spec refers to any secret or config. */
  public static boolean any(Services.TaskSpec task) {
    Services.ContainerSpec spec = task.containerSpec();
    return (spec.secrets() != null && !spec.secrets().isEmpty())
        || (spec.configs() != null && !spec.configs().isEmpty());
  }

  /**
   * Refuses malformed references and unknown secrets or configs, in Swarm's words (swarmkit
   * manager/controlapi/service.go, validateSecretRefsSpec and checkSecretExistence).
   */
  public static void check(PayloadStore payloads, Services.TaskSpec task) {
    List<PayloadReference> all = of(task);
    for (PayloadKind kind : PayloadKind.values()) {
      List<PayloadReference> ofKind = all.stream().filter(r -> r.kind == kind).toList();
      checkForm(kind.noun(), ofKind);
      List<String> unknown =
          ofKind.stream().filter(r -> !r.known(payloads)).map(PayloadReference::name).toList();
      if (!unknown.isEmpty()) {
        throw Refusal.invalid(
            kind.noun()
                + (unknown.size() == 1 ? "" : "s")
                + " not found: "
                + String.join(", ", unknown));
      }
    }
  }

  private static void checkForm(String noun, List<PayloadReference> references) {
    Map<String, String> byTarget = new HashMap<>();
    for (PayloadReference reference : references) {
      if (reference.id.isEmpty() || reference.name.isEmpty()) {
        throw Refusal.invalid("malformed " + noun + " reference");
      }
      if (reference.file == null) {
        throw Refusal.invalid("malformed " + noun + " reference, no target provided");
      }
      String target = reference.file.name();
      if (target == null || target.isEmpty()) {
        throw Refusal.invalid(
            "malformed file " + noun + " reference, invalid target file name provided");
      }
      String other = byTarget.put(target, reference.name);
      if (other != null) {
        throw Refusal.invalid(
            "%s references '%s' and '%s' have a conflicting target: '%s'"
                .formatted(noun, other, reference.name, target));
      }
    }
  }

  private boolean known(PayloadStore payloads) {
    PayloadRecord payload = payloads.records().get(id);
    return payload != null
        && payload.complete()
        && payload.kind() == kind
        && payload.name().equals(name);
  }
}
