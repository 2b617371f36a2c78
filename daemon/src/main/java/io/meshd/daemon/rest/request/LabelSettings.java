package io.meshd.daemon.rest.request;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.ServiceLabels;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns the {@code io.meshd.*} labels of a requested spec into its fields. The state stores both
 * and reads only the fields, so a label that an earlier meshd stored has no effect until a user
 * updates the service.
 */
public final class LabelSettings {
  private LabelSettings() {}

  /**
   * The spec with the fields that its labels set. An error that the stored spec already has is only
   * a warning: an earlier meshd accepted any label, and such a service can still be scaled.
   *
   * @param old the stored spec; null for a new service
   * @throws ApiException 400 for an invalid or misplaced label
   */
  public static ServiceSpec apply(
      ServiceSpec spec, @Nullable ServiceSpec old, Consumer<String> warn) {
    errors(spec)
        .forEach(
            (label, error) -> {
              if (old == null || !errors(old).containsKey(label)) {
                throw new ApiException(400, error);
              }
              warn.accept("a stored label has no effect: " + error);
            });
    LabelKeys.wrongPrefixes(spec.labels()).forEach(warn);
    LabelKeys.wrongPrefixes(spec.taskTemplate().containerSpec().labels()).forEach(warn);
    if (meshds(spec.labels()).isEmpty()) {
      return spec;
    }
    ObjectNode tree = Json.MAPPER.valueToTree(spec);
    for (ServiceLabels.Assignment label : ServiceLabels.of(tree).assignments()) {
      if (!label.field().isMissingNode() && !label.inEffect()) {
        warn.accept("label %s overrides the value %s".formatted(label.key(), label.field()));
      }
      label.setting().set(label.owner(), label.value());
    }
    return Json.MAPPER.convertValue(tree, ServiceSpec.class);
  }

  /** The spec without the fields that the labels of {@code old} have set. */
  public static ServiceSpec reset(ServiceSpec spec, ServiceSpec old) {
    if (meshds(old.labels()).isEmpty()) {
      return spec;
    }
    ObjectNode tree = Json.MAPPER.valueToTree(spec);
    ServiceLabels.of(Json.MAPPER.valueToTree(old.labels()), tree).reset();
    return Json.MAPPER.convertValue(tree, ServiceSpec.class);
  }

  /** A sentence for each invalid or misplaced label, by its place, key and value. */
  private static Map<String, String> errors(ServiceSpec spec) {
    Map<String, String> errors = new TreeMap<>();
    Map<String, String> own = meshds(spec.labels());
    if (!own.isEmpty()) {
      ServiceLabels.of(Json.MAPPER.valueToTree(spec))
          .errors()
          .forEach((key, error) -> errors.put(key + "=" + own.get(key), error));
    }
    misplaced(spec.taskTemplate().containerSpec().labels(), "container label", own, errors);
    for (Services.NetworkAttachmentConfig network : ServiceSpecs.attachments(spec)) {
      misplaced(network.driverOpts(), "network driver option", own, errors);
    }
    return errors;
  }

  /** A copy of a service's label does no harm: stack files share labels by YAML anchors. */
  private static void misplaced(
      @Nullable Map<String, String> labels,
      String place,
      Map<String, String> own,
      Map<String, String> errors) {
    meshds(labels)
        .forEach(
            (key, value) -> {
              if (!value.equals(own.get(key))) {
                errors.put(
                    place + " " + key + "=" + value,
                    ("%s is a %s, but meshd reads its settings only from service labels: move it"
                            + " to deploy.labels in a stack file, or use --label")
                        .formatted(key, place));
              }
            });
  }

  /** The labels whose keys begin with {@code io.meshd.}. */
  public static Map<String, String> meshds(@Nullable Map<String, String> labels) {
    Map<String, String> own = new TreeMap<>();
    if (labels != null) {
      labels.keySet().stream()
          .filter(LabelKeys::isMeshds)
          .forEach(key -> own.put(key, Objects.requireNonNullElse(labels.get(key), "")));
    }
    return own;
  }
}
