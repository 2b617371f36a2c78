package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.cli.grammar.UserEnvironment;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import io.meshd.cli.registry.RegistryLogins;
import io.meshd.cli.service.ImageDigest;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Chooses each service's image, and upgrades none unasked. Nodes pull a tag again for every task,
 * so a spec names the digest, or the ID of an image that came from no registry.
 */
final class ProjectImages {
  /** The image as the file names it. Docker's stack client sets this label too. */
  private static final String NAME_LABEL = "com.docker.stack.image";

  /** Marks an image that was taken from the node, so that other nodes may be unable to pull it. */
  private static final String LOCAL_LABEL = "meshd.compose.local-image";

  private final ExistingStack stack;
  private final ComposeOptions options;
  private final PlanReport report;
  private final boolean onProjectNode;

  /** The registries' responses by image name, so that all services get the same version. */
  private final Map<String, Optional<Choice>> resolved = new HashMap<>();

  private final Map<String, Boolean> inRegistry = new HashMap<>();

  private record Choice(String image, JsonNode platforms, boolean local) {
    static Choice of(JsonNode spec) {
      return new Choice(
          spec.at("/TaskTemplate/ContainerSpec/Image").asText(),
          spec.at("/TaskTemplate/Placement/Platforms"),
          spec.path("Labels").has(LOCAL_LABEL));
    }
  }

  ProjectImages(
      ExistingStack stack, ComposeOptions options, PlanReport report, boolean onProjectNode) {
    this.stack = stack;
    this.options = options;
    this.report = report;
    this.onProjectNode = onProjectNode;
  }

  void choose(PlannedService service) {
    Setting image = service.file.get("image");
    service.file.ignore("build");
    Setting policy = service.file.get("pull_policy");
    Setting platform = service.file.get("platform");
    policy.allowOnly("always", "never", "missing", "if_not_present");
    if (repository(image.text()).matches(".*[A-Z][^/]*")
        || !image.text().matches("[\\w\\[][\\w.:/@+\\[\\]-]*")) {
      image.refuse(
          image.isSet()
              ? "is not a valid name"
              : "meshd builds no images: name one, and run `docker compose build --push`");
      return;
    }
    if (service.file.get("build").isSet()) {
      service
          .file
          .get("build")
          .warn("meshd builds no images: build and push " + image.text() + " yourself");
    }
    Choice choice =
        choose(
            service,
            name(service),
            Objects.requireNonNullElse(options.resolveImage(), policy.text()));
    service.labels().put(NAME_LABEL, image.text());
    service.container.put("Image", choice.image);
    JsonNode platforms = platform.isSet() ? platforms(platform) : choice.platforms;
    if (!platforms.isEmpty()) {
      service.task.withObject("/Placement").set("Platforms", platforms);
    }
    if (choice.local) {
      service.labels().put(LOCAL_LABEL, "true");
      // Other tasks try another node after a rejection.
      if (RestartCondition.NONE.matches(service.task.at("/RestartPolicy/Condition").asText())) {
        service.localNeeds.add("the node's copy of " + image.text());
      }
    }
    warnOfVolumes(service, choice.image);
    warnOfOtherVersions(service, choice);
  }

  private void warnOfOtherVersions(PlannedService service, Choice choice) {
    String name = name(service);
    if (choice.image.startsWith("sha256:") && stack.info().at("/Swarm/Nodes").asInt() > 1) {
      report.warn(
          "image %s was found in no registry, so it runs only on the nodes that have it"
              .formatted(name));
    }
    JsonNode tagged = onProjectNode ? inspect(name) : MissingNode.getInstance();
    if (tagged.isMissingNode() || tagged.path("Id").equals(inspect(choice.image).path("Id"))) {
      return;
    }
    if (!isFresh(name, choice.image)) {
      report.warn(
          "this node has another version of %s than the stack, which keeps its own without --resolve-image always"
              .formatted(name));
    } else if (isUnpushed(name)) {
      report.warn(
          "this node's %s was never pushed, so the stack gets the registry's version"
              .formatted(name));
    }
  }

  /** Whether this deploy has got the image from the registry. */
  private boolean isFresh(String name, String image) {
    return resolved
        .getOrDefault(name, Optional.empty())
        .filter(choice -> choice.image.equals(image))
        .isPresent();
  }

  private boolean isUnpushed(String name) {
    return fromNode(name).filter(choice -> choice.image.startsWith("sha256:")).isPresent();
  }

  private Choice choose(PlannedService service, String name, String policy) {
    Optional<Choice> kept =
        Stream.concat(Stream.of(service.deployed), stack.services().values().stream())
            .map(one -> one.path("Spec"))
            .filter(spec -> runs(spec, name))
            .map(Choice::of)
            .findFirst();
    Choice plain = new Choice(name, MissingNode.getInstance(), false);
    if (!policy.equals("always")) {
      boolean asks = !policy.equals("never");
      return kept.or(() -> fromNode(name))
          .or(() -> asks ? fromRegistry(name) : Optional.empty())
          .orElse(plain);
    }
    // Without the registry, the node's tag is newer only for an image that was built or loaded
    // there.
    return fromRegistry(name)
        .or(() -> kept.filter(old -> !old.local && old.image.contains("@")))
        .or(() -> fromNode(name))
        .or(() -> kept)
        .orElse(plain);
  }

  /** Whether a spec has a version of the named image, and nobody has set another by hand. */
  private static boolean runs(JsonNode spec, String name) {
    String image = Choice.of(spec).image;
    String stored =
        normalized(
            image.startsWith("sha256:") ? spec.path("Labels").path(NAME_LABEL).asText() : image);
    return stored.equals(name) || stored.startsWith(name + "@");
  }

  private static String name(PlannedService service) {
    return normalized(service.file.get("image").text());
  }

  /** With a tag, and without Docker's own registry unless the name would then mean a process. */
  private static String normalized(String image) {
    String name = ImageDigest.withTag(image.replaceFirst("^(docker\\.io/)?(library/)?", ""));
    return repository(name).equals(Services.TaskSpec.PROCESS) ? "docker.io/library/" + name : name;
  }

  private static String repository(String image) {
    return image.replaceFirst("(:[^/:@]*)?(@.*)?$", "");
  }

  private JsonNode inspect(String image) {
    return stack.fromEngine("/images/" + image + "/json");
  }

  private Optional<Choice> fromNode(String name) {
    JsonNode image =
        onProjectNode && !name.contains("@") ? inspect(name) : MissingNode.getInstance();
    if (image.isMissingNode()) {
      return Optional.empty();
    }
    String pinned =
        image
            .path("RepoDigests")
            .valueStream()
            .map(JsonNode::asText)
            .filter(digest -> repository(normalized(digest)).equals(repository(name)))
            .map(digest -> name + digest.substring(digest.indexOf('@')))
            .filter(
                reference ->
                    !reference.endsWith(image.path("Id").asText()) || isInRegistry(reference))
            .findFirst()
            .orElse(image.path("Id").asText());
    return Optional.of(new Choice(pinned, linux(stack.info().path("Architecture").asText()), true));
  }

  /**
   * In containerd's store every image has a digest, which is its ID. For an image that was never
   * pushed, a reference with that digest stops resolving when its tag is built again.
   */
  private boolean isInRegistry(String reference) {
    return inRegistry.computeIfAbsent(
        reference,
        _ -> {
          try {
            return stack
                .api()
                .getTree("/distribution/" + reference + "/json", login(reference))
                .has("Descriptor");
          } catch (ApiFailure _) {
            return false;
          }
        });
  }

  private Optional<Choice> fromRegistry(String name) {
    return resolved.computeIfAbsent(
        name,
        _ -> {
          ObjectNode spec = Json.MAPPER.createObjectNode();
          spec.withObject("/TaskTemplate/ContainerSpec").put("Image", name);
          new ImageDigest(
                  stack.api(),
                  login(name),
                  _ ->
                      report.warn(
                          "cannot look up image %s in its registry: check its name, and pass --with-registry-auth for a private one"
                              .formatted(name)))
              .pin(spec);
          return Optional.of(Choice.of(spec)).filter(choice -> choice.image.contains("@"));
        });
  }

  private static JsonNode platforms(Setting platform) {
    if (!platform.text().matches("linux(/.+)?")) {
      platform.refuse("only Linux is supported");
    }
    return linux(platform.text().replaceFirst("^linux/?([^/]*).*", "$1"));
  }

  /** Nodes name their version of 32-bit ARM, so "arm" would match none. */
  private static JsonNode linux(String architecture) {
    return Json.MAPPER.valueToTree(
        List.of(
            new Containers.Platform(architecture.matches("|arm") ? null : architecture, "linux")));
  }

  private void warnOfVolumes(PlannedService service, String image) {
    List<Path> covered =
        service
            .container
            .path("Mounts")
            .valueStream()
            .map(mount -> Path.of(mount.path("Target").asText()))
            .toList();
    inspect(image)
        .at("/Config/Volumes")
        .forEachEntry(
            (volume, _) -> {
              if (!covered.contains(Path.of(volume)) && !service.isJob()) {
                service.file.warn(
                    "each new task starts with an empty %1$s, a VOLUME of its image; to keep that data, add %1$s to its volumes"
                        .formatted(volume));
              }
            });
  }

  /** The headers with the user's login for the service's image, if the flag asks for that. */
  Map<String, String> login(PlannedService service) {
    return login(name(service));
  }

  private Map<String, String> login(String image) {
    return options.withRegistryAuth()
        ? Map.of(
            "X-Registry-Auth",
            RegistryLogins.read(UserEnvironment.get(), report::warn).header(image))
        : Map.of();
  }

  /**
   * Gives a pulled image its tag on this node, as Compose's pull does. A deploy after {@code stack
   * rm}, or a return to Compose, then finds the version that wrote the data.
   */
  void tag(PlannedService service) {
    String name = name(service);
    String image = service.container.path("Image").asText();
    boolean fresh = isFresh(name, image) && !isUnpushed(name);
    if (onProjectNode
        && image.startsWith(name + "@")
        && (fresh || inspect(name).isMissingNode())
        && !inspect(image).isMissingNode()) {
      stack
          .api()
          .call(
              "POST",
              "/images/%s/tag?repo=%s&tag=%s"
                  .formatted(
                      image,
                      ApiClient.encode(repository(name)),
                      name.substring(name.lastIndexOf(':') + 1)),
              null);
    }
  }
}
