package io.meshd.daemon.state;

import io.meshd.api.Services;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads a service's placement preferences, which the state keeps as they were sent. */
public final class SpreadPreferences {
  private SpreadPreferences() {}

  /** The keys over whose values tasks are spread, most important first; some name no label. */
  public static List<String> of(Services.@Nullable Placement placement) {
    List<Map<String, Object>> preferences = placement == null ? null : placement.preferences();
    return preferences == null
        ? List.of()
        : preferences.stream()
            .map(
                preference ->
                    ServiceSpecs.field(
                        ServiceSpecs.field(preference, "Spread"), "SpreadDescriptor"))
            .filter(String.class::isInstance)
            .map(String.class::cast)
            .toList();
  }
}
