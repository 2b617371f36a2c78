package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FixedText;
import io.meshd.cli.grammar.UserEnvironment;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import io.meshd.cli.registry.RegistryLogins;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Looks up images through the manager's Engine, each reference once in a deploy. */
final class ImageRegistries {
  private final ApiClient api;
  private final boolean withLogin;
  private final PlanReport report;
  private final Map<String, Lookup> lookups = new HashMap<>();

  /** The registries that could not be reached. Each further request might wait for a timeout. */
  private final Map<String, Unknown> unreachable = new HashMap<>();

  sealed interface Lookup {}

  /** {@code platforms}: such as {@code linux/amd64}. */
  record Found(String reference, List<String> platforms) implements Lookup {}

  /** The registry has said that it lacks the image. */
  record Absent() implements Lookup {}

  /** The registry has refused the request, or cannot be reached. It may have the image. */
  record Unknown(String error) implements Lookup {}

  ImageRegistries(ApiClient api, boolean withLogin, PlanReport report) {
    this.api = api;
    this.withLogin = withLogin;
    this.report = report;
  }

  Lookup lookUp(String reference) {
    return lookups.computeIfAbsent(reference, _ -> ask(ImageName.of(reference)));
  }

  /** Empty unless the registry has the image. */
  Optional<Found> find(String reference) {
    Optional<Found> known =
        lookups.values().stream()
            .filter(Found.class::isInstance)
            .map(Found.class::cast)
            .filter(found -> found.reference.equals(reference))
            .findFirst();
    return known.or(
        () -> lookUp(reference) instanceof Found found ? Optional.of(found) : Optional.empty());
  }

  private Lookup ask(ImageName name) {
    Unknown earlier = unreachable.get(name.registry());
    if (earlier != null) {
      return earlier;
    }
    try {
      JsonNode image = api.getTree("/distribution/" + name + "/json", login(name));
      String digest = image.at("/Descriptor/digest").asText();
      if (!digest.matches("sha256:[0-9a-f]{64}")) {
        return new Unknown("it has sent no digest");
      }
      return new Found(
          name.hasDigest() ? name.text() : name + "@" + digest,
          image
              .path("Platforms")
              .valueStream()
              .map(one -> one.path("os").asText() + "/" + one.path("architecture").asText())
              .distinct()
              .toList());
    } catch (ApiFailure e) {
      if (e.notFound()) {
        return new Absent();
      }
      Unknown unknown = new Unknown(e.text().substring(FixedText.DAEMON_ERROR.text().length()));
      if (unknown.error.matches("Get \"[^\"]*/v2/\": .*")) { // the Engine's first request
        unreachable.put(name.registry(), unknown);
      }
      return unknown;
    }
  }

  /** Says why a lookup has not found an image, and what to do. */
  String whyNotFound(String reference) {
    return lookUp(reference) instanceof Unknown unknown
        ? "cannot look up image %s in its registry (%s): check its name, and pass --with-registry-auth for a private one"
            .formatted(reference, unknown.error)
        : "its registry lacks image " + reference;
  }

  /** The headers with the user's login for the image, if the flag asks for that. */
  Map<String, String> login(ImageName name) {
    return withLogin
        ? Map.of(
            "X-Registry-Auth",
            RegistryLogins.read(UserEnvironment.get(), report::warn).header(name.text()))
        : Map.of();
  }
}
