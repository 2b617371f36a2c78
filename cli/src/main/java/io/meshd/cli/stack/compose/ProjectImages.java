package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.RestartCondition;
import io.meshd.api.TaskState;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Gives each service its image, by one {@link ImageChoice} for each name. A deploy that plans again
 * after its pulls uses the same object, and so asks no registry twice.
 */
final class ProjectImages {
  private final ExistingStack stack;
  private final ComposeProject project;
  private final ComposeOptions options;
  private final PlanReport report;
  private final ImageRegistries registries;
  private final ManagerImages manager;
  private final PlatformSettings platforms;

  /** By the services' names in the file. One without a valid name is left out. */
  private final Map<String, ImageName> names = new HashMap<>();

  private final Map<ImageName, ImageChoice> choices = new HashMap<>();
  private final Map<ImageName, ImageChoice.Pull> pulls = new HashMap<>();
  private boolean keepsVersions;

  ProjectImages(
      ExistingStack stack,
      ComposeProject project,
      ComposeOptions options,
      ProjectNode node,
      PlanReport report) {
    this.stack = stack;
    this.project = project;
    this.options = options;
    this.report = report;
    registries = new ImageRegistries(stack.api(), options.withRegistryAuth(), report);
    manager = new ManagerImages(stack, registries, node.isCalled(), node.isOtherManager());
    platforms = new PlatformSettings(manager, node.id());
  }

  /**
   * Lets each deployed service keep the version that it runs, whatever a pull policy or a rebuild
   * says, and refuses one whose image has another name now. Call it before {@link #choose}.
   */
  void keepRunningVersions() {
    keepsVersions = true;
  }

  /** Chooses a version for each name that has none yet. */
  void choose(Collection<PlannedService> services) {
    for (PlannedService service : services) {
      if (!names.containsKey(service.key)) {
        findName(service).ifPresent(name -> names.put(service.key, name));
      }
    }
    services.stream()
        .filter(service -> names.containsKey(service.key))
        .collect(Collectors.groupingBy(this::name))
        .forEach((name, users) -> choices.computeIfAbsent(name, _ -> choose(name, users)));
  }

  private ImageChoice choose(ImageName name, List<PlannedService> users) {
    DeployedImages deployed = DeployedImages.of(stack, name);
    ImageChoice.Policy policy =
        users.stream().map(this::policy).max(Comparator.naturalOrder()).orElseThrow();
    boolean built = users.stream().anyMatch(ProjectImages::isBuilt);
    return new ImageChoice(
        deployed,
        new ImageChoice.Request(
            policy, built, keepsVersions, pulls.getOrDefault(name, ImageChoice.Pull.NONE)),
        manager,
        report);
  }

  private static boolean isBuilt(PlannedService service) {
    return service.file.get("build").isSet();
  }

  private ImageChoice.Policy policy(PlannedService service) {
    String ofFile = service.file.get("pull_policy").text();
    // Anybody could publish an image under the name that Compose makes up.
    if (!service.file.get("image").isSet() || ofFile.equals("build")) {
      return ImageChoice.Policy.NEVER;
    }
    return switch (Objects.requireNonNullElse(options.resolveImage(), ofFile)) {
      case "always" -> ImageChoice.Policy.ALWAYS;
      case "never" -> ImageChoice.Policy.NEVER;
      default -> ImageChoice.Policy.MISSING;
    };
  }

  private Optional<ImageName> findName(PlannedService service) {
    Setting image = service.file.get("image");
    String text = image.isSet() || !isBuilt(service) ? image.text() : builtName(service);
    return ImageName.isValid(text) ? Optional.of(ImageName.of(text)) : Optional.empty();
  }

  /** Compose names a build PROJECT-SERVICE, and its name for the project may not be the stack's. */
  private String builtName(PlannedService service) {
    String own = stack.name() + project.separator() + service.key;
    String usual = project.defaultName() + project.separator() + service.key;
    if (own.equals(usual) || !ImageName.isValid(own) || !ImageName.isValid(usual)) {
      return own;
    }
    List<String> both = List.of(own, usual);
    Stream<String> deployed =
        both.stream()
            .filter(one -> DeployedImages.runs(service.deployed.path("Spec"), ImageName.of(one)));
    List<String> tagged =
        both.stream().filter(one -> !manager.tagged(ImageName.of(one)).isMissingNode()).toList();
    if (tagged.size() > 1) {
      service
          .file
          .get("build")
          .warn(
              "this node has both %s and %s, and `docker compose -p %s build` makes the one that the stack gets"
                  .formatted(own, usual, stack.name()));
    }
    return (keepsVersions
            ? Stream.concat(deployed, tagged.stream())
            : Stream.concat(tagged.stream(), deployed))
        .findFirst()
        .orElse(usual);
  }

  private ImageName name(PlannedService service) {
    return Objects.requireNonNull(names.get(service.key));
  }

  private ImageChoice choice(PlannedService service) {
    return Objects.requireNonNull(choices.get(name(service)));
  }

  /** Writes the chosen image into the service's spec. */
  void translate(PlannedService service) {
    Setting image = service.file.get("image");
    Setting policy = service.file.get("pull_policy");
    service.file.ignore("build", "platform");
    policy.allowOnly("always", "never", "missing", "if_not_present", "build");
    if (!names.containsKey(service.key)) {
      image.refuse(
          image.isSet()
              ? "is not a valid name"
              : "is needed, because the service's name is not valid for an image");
      return;
    }
    if (policy.text().equals("build")) {
      policy.warn("meshd builds no images: run `docker compose build` before each deploy");
    }
    if (isBuilt(service) && stack.api().isRemote()) {
      service
          .file
          .get("build")
          .warn(
              "a remote deploy does not see the images that are built on this machine: build on the project's node, or push the service's `image` and deploy with --resolve-image always");
    }
    ImageChoice choice = choice(service);
    if (isBuilt(service) && choice.version().isEmpty()) {
      refuseMissingBuild(service);
    } else if (choice.version().isEmpty()
        && !choice.mayAskRegistry()
        && !manager.has(name(service).text())) {
      image.warn(
          "this node does not have %s, and the deploy asks no registry: the tasks fail unless their nodes have it or can pull it"
              .formatted(name(service)));
    }
    ImageVersion version =
        keepsVersions && !service.deployed.isMissingNode()
            ? runningVersion(service)
            : choice.versionOrTag();
    service.container.put("Image", version.reference());
    service.newLabels.localImage = version.local();
    service.newLabels.imageName = image.isSet() ? image.text() : name(service).text();
    service.newLabels.imageChoice = choice.deployed().number(version);
    service.newLabels.tagId = choice.tagId();
    platforms.translate(service, version, choice);
    // Other tasks try another node after a rejection.
    if (version.local()
        && (service.isJob() || !service.isPlain())
        && RestartCondition.NONE.matches(service.task.at("/RestartPolicy/Condition").asText())) {
      service.localNeeds.add(
          "the node's copy of " + (image.isSet() ? image.text() : name(service)));
    }
    choice.warnOfOtherVersions(version);
  }

  private void refuseMissingBuild(PlannedService service) {
    ImageName name = name(service);
    service
        .file
        .get("build")
        .refuse(
            "image %s is missing, and meshd builds no images: run `docker compose build`%s%s"
                .formatted(
                    name,
                    manager.onProjectNode() && !stack.api().isRemote()
                        ? ""
                        : " and the deploy on the project's node",
                    choice(service).mayAskRegistry()
                        ? "; " + registries.whyNotFound(name.text())
                        : ""));
  }

  /** A task can be older than its service's spec, and a bare tag may have moved since its start. */
  private ImageVersion runningVersion(PlannedService service) {
    ImageName name = name(service);
    ImageVersion version = DeployedImages.version(service.deployed);
    if (!DeployedImages.runs(service.deployed.path("Spec"), name)) {
      service
          .file
          .get("image")
          .refuse(
              "the service must keep %s in this deploy: change its image in another one"
                  .formatted(version.reference()));
    }
    List<Tasks.Task> running =
        stack.tasks(service.deployed).stream().filter(task -> task.is(TaskState.RUNNING)).toList();
    List<String> references = running.stream().map(DeployedImages::reference).distinct().toList();
    if (!running.isEmpty() && !references.equals(List.of(version.reference()))) {
      service
          .file
          .get("image")
          .refuse("its tasks still run another version: first complete or roll back its update");
    }
    List<String> ids = running.stream().flatMap(ProjectImages::imageId).distinct().toList();
    return version.isPinned() || ids.size() != 1
        ? version
        : manager
            .version(name, manager.inspect(ids.getFirst()), choice(service).mayAskRegistry())
            .orElse(new ImageVersion(ids.getFirst(), true));
  }

  private static Stream<String> imageId(Tasks.Task task) {
    return Stream.ofNullable(task.status().containerStatus())
        .flatMap(status -> Stream.ofNullable(status.imageId()));
  }

  /** Call it when the service has its constraints. */
  void checkPlatform(PlannedService service) {
    platforms.requireNode(service);
  }

  /**
   * The absolute, normalized paths of the {@code VOLUME}s of a translated service's image; empty if
   * the manager's Engine lacks the image.
   */
  Optional<Set<String>> volumes(PlannedService service) {
    return volumes(service.spec);
  }

  /** The same for the image of any spec. */
  Optional<Set<String>> volumes(JsonNode spec) {
    return Optional.of(ImageVersion.of(spec).reference())
        .filter(reference -> !reference.isEmpty())
        .map(manager::inspect)
        .filter(image -> !image.isMissingNode())
        .map(
            image ->
                image
                    .at("/Config/Volumes")
                    .propertyStream()
                    .map(volume -> ComposeLabels.target(volume.getKey()))
                    .collect(Collectors.toCollection(TreeSet::new)));
  }

  /**
   * The pulls after which the manager's Engine has the services' images; none without an Engine.
   */
  List<ImagePull> missing(Collection<PlannedService> services) {
    List<ImageName> missing =
        services.stream()
            .filter(service -> choice(service).mayAskRegistry() && platforms.fitsManager(service))
            .flatMap(this::missing)
            .distinct()
            .toList();
    return missing.isEmpty() || stack.fromEngine("/images/json").isMissingNode()
        ? List.of()
        : missing.stream()
            .map(image -> new ImagePull(stack.api(), image, registries.login(image)))
            .toList();
  }

  private Stream<ImageName> missing(PlannedService service) {
    ImageVersion version = ImageVersion.of(service.spec);
    if (choice(service).pullsTag()) {
      return Stream.of(name(service));
    }
    return version.hasDigest() && !manager.has(version.reference())
        ? Stream.of(ImageName.of(version.reference()))
        : Stream.empty();
  }

  /** After the pull of a tag, the next plan chooses its version again. */
  void onPulled(ImageName image, boolean succeeded) {
    manager.onPulled();
    if (!image.hasDigest()) {
      pulls.put(image, succeeded ? ImageChoice.Pull.DONE : ImageChoice.Pull.FAILED);
      choices.remove(image);
    }
  }

  /** The headers with the user's login for the service's image, if the flag asks for that. */
  Map<String, String> login(PlannedService service) {
    return registries.login(name(service));
  }
}
