package io.meshd.daemon.rest.network;

import io.meshd.api.Networks;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.SettingValues;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.rest.request.LabelSettings;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks the {@code io.meshd.*} labels and driver options of a new network. */
final class NetworkLabels {
  private NetworkLabels() {}

  /**
   * The request with the default policy in the one spelling that the state reads.
   *
   * @throws ApiException 400 for another key, an invalid value, or a network that is no overlay
   */
  static Networks.CreateRequest checked(Networks.CreateRequest request) {
    refuseUnlessOverlay(request);
    Set<String> policies = new HashSet<>();
    Networks.CreateRequest checked =
        request.with(checked(request.options(), policies), checked(request.labels(), policies));
    if (policies.size() > 1) {
      throw new ApiException(400, LabelKeys.DEFAULT_POLICY + " has two values: remove one");
    }
    return checked;
  }

  /**
   * Refuses a default policy on a network where tasks do not reach each other through meshd's
   * switch.
   */
  static void refuseUnlessOverlay(Networks.CreateRequest request) {
    boolean overlay =
        "overlay".equals(request.driver())
            && !Boolean.TRUE.equals(request.configOnly())
            && !Boolean.TRUE.equals(request.ingress());
    if (!overlay && hasDefaultPolicy(request)) {
      throw new ApiException(
          400, LabelKeys.DEFAULT_POLICY + " is supported only on overlay networks, except ingress");
    }
  }

  private static boolean hasDefaultPolicy(Networks.CreateRequest request) {
    Map<String, String> all = LabelSettings.meshds(request.labels());
    all.putAll(LabelSettings.meshds(request.options()));
    return all.keySet().stream()
        .map(LabelKeys::canonical)
        .anyMatch(LabelKeys.DEFAULT_POLICY::equals);
  }

  /** {@code policies}: gets the values that were found. */
  private static @Nullable Map<String, String> checked(
      @Nullable Map<String, String> given, Set<String> policies) {
    if (given == null) {
      return null;
    }
    Map<String, String> checked = new LinkedHashMap<>(given);
    LabelSettings.meshds(given)
        .forEach(
            (key, value) -> {
              String policy = policy(key, value);
              policies.add(policy);
              checked.remove(key);
              checked.put(LabelKeys.DEFAULT_POLICY, policy);
            });
    return checked;
  }

  /** The label's value as the state reads it; 400 for another key or an invalid value. */
  static String policy(String key, String value) {
    if (!LabelKeys.canonical(key).equals(LabelKeys.DEFAULT_POLICY)) {
      throw new ApiException(
          400,
          "unknown network label %s: the only valid key is %s"
              .formatted(key, LabelKeys.DEFAULT_POLICY));
    }
    try {
      return SettingValues.oneOf(value, "allow", "deny", "audit");
    } catch (IllegalArgumentException e) {
      throw new ApiException(
          400, "invalid value \"%s\" of label %s: %s".formatted(value, key, e.getMessage()));
    }
  }
}
