package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Tasks;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Chooses the version of one image for all services that name it, and upgrades none unasked. The
 * first of these that exists counts:
 *
 * <ol>
 *   <li>the registry's, if a service or a flag asks for it;
 *   <li>a rebuilt image on the project's node;
 *   <li>the stack's latest choice;
 *   <li>the image with that tag on the project's node;
 *   <li>the registry's;
 *   <li>the bare tag, which a later deploy pins.
 * </ol>
 */
final class ImageChoice {
  /** When the registry is asked for a tag. Of several services' policies, the last here counts. */
  enum Policy {
    NEVER,
    MISSING,
    ALWAYS
  }

  /**
   * What the project says about the image.
   *
   * @param built whether {@code docker compose build} makes it
   * @param keeps whether the stack's version stays in spite of the policy and of a rebuild
   */
  record Request(Policy policy, boolean built, boolean keeps) {}

  private final ImageName name;
  private final Policy policy;
  private final boolean built;
  private final DeployedImages deployed;
  private final ManagerImages manager;
  private final ImageRegistries registries;
  private final PlanReport report;

  /** Whether the node's tag has a version that the stack has since replaced by the registry's. */
  private final boolean staleTag;

  private final Optional<ImageVersion> chosen;

  /** Whether this deploy has got the version from the registry. */
  private boolean fresh;

  ImageChoice(DeployedImages deployed, Request request, ManagerImages manager, PlanReport report) {
    this.name = deployed.name();
    this.policy = request.policy;
    this.built = request.built;
    this.deployed = deployed;
    this.manager = manager;
    this.registries = manager.registries();
    this.report = report;
    staleTag = hasStaleTag();
    Optional<ImageVersion> upgrade =
        request.keeps && deployed.latest().isPresent()
            ? Optional.empty()
            : upgraded().or(this::rebuilt);
    chosen = upgrade.or(this::current);
  }

  ImageVersion versionOrTag() {
    return chosen.orElse(new ImageVersion(name.text(), false));
  }

  /** Empty if neither the stack, the node nor the registry has the image. */
  Optional<ImageVersion> version() {
    return chosen;
  }

  DeployedImages deployed() {
    return deployed;
  }

  boolean mayAskRegistry() {
    return policy != Policy.NEVER;
  }

  private boolean hasStaleTag() {
    JsonNode tagged = manager.tagged(name);
    return !tagged.isMissingNode()
        && deployed
            .latest()
            .filter(latest -> latest.hasDigest() && !latest.local())
            .filter(latest -> !manager.isSame(tagged, latest.reference()))
            .isPresent()
        && deployed.history().stream().anyMatch(old -> manager.isSame(tagged, old));
  }

  /** Without the registry, the node's tag is newer only for an image that was made there. */
  private Optional<ImageVersion> upgraded() {
    if (policy != Policy.ALWAYS) {
      return Optional.empty();
    }
    return fromRegistry()
        .or(
            () ->
                manager
                    .taggedVersion(name)
                    .filter(tagged -> deployed.latest().stream().allMatch(this::yieldsToTag)));
  }

  private boolean yieldsToTag(ImageVersion kept) {
    return !kept.hasDigest()
        || (kept.local()
            && (registries.lookUp(name.text()) instanceof ImageRegistries.Absent
                || manager.digests(name, manager.tagged(name)).isEmpty()));
  }

  private Optional<ImageVersion> current() {
    return deployed
        .latest()
        .flatMap(this::pinned)
        .or(() -> manager.taggedVersion(name))
        .or(() -> mayAskRegistry() ? fromRegistry() : Optional.empty())
        .or(deployed::latest);
  }

  private Optional<ImageVersion> rebuilt() {
    JsonNode tagged = manager.tagged(name);
    return built
            && !staleTag
            && deployed.latest().stream().noneMatch(old -> manager.isSame(tagged, old.reference()))
        ? manager.version(name, tagged)
        : Optional.empty();
  }

  /** Improves a reference that was chosen without the registry. Empty for an unused bare tag. */
  private Optional<ImageVersion> pinned(ImageVersion kept) {
    if (kept.hasDigest()) {
      return Optional.of(kept);
    }
    if (kept.isId()) {
      return Optional.of(withDigest(kept.reference()).orElse(kept));
    }
    List<Tasks.Task> running = deployed.running();
    if (running.isEmpty()) {
      return Optional.empty();
    }
    List<String> ids = running.stream().flatMap(ImageChoice::imageId).distinct().toList();
    Optional<ImageVersion> version =
        ids.size() == 1 ? withDigest(ids.getFirst()) : Optional.empty();
    if (version.isEmpty() && ids.size() == 1 && running.stream().allMatch(this::isOnManager)) {
      version = Optional.of(new ImageVersion(ids.getFirst(), true));
    }
    return Optional.of(version.orElse(kept));
  }

  private boolean isOnManager(Tasks.Task task) {
    return deployed.stack().info().at("/Swarm/NodeID").asText().equals(task.nodeId());
  }

  static Stream<String> imageId(Tasks.Task task) {
    return Stream.ofNullable(task.status().containerStatus())
        .flatMap(status -> Stream.ofNullable(status.imageId()));
  }

  /** In containerd's store, the ID of an image on another node is its digest. */
  private Optional<ImageVersion> withDigest(String id) {
    if (!mayAskRegistry()) {
      return Optional.empty();
    }
    JsonNode image = manager.inspect(id);
    return image.isMissingNode()
        ? registries.find(name + "@" + id).map(found -> new ImageVersion(found.reference(), false))
        : manager.version(name, image).filter(ImageVersion::hasDigest);
  }

  private Optional<ImageVersion> fromRegistry() {
    Optional<ImageRegistries.Found> found = registries.find(name.text());
    fresh = found.isPresent();
    if (!fresh && (!built || policy == Policy.ALWAYS)) {
      report.warn(registries.whyNotFound(name.text()));
    }
    return found.map(one -> new ImageVersion(one.reference(), false));
  }

  /** Warns if the nodes cannot pull this version, or the user may expect another one. */
  void warnOfOtherVersions(ImageVersion version) {
    if (version.isId() && deployed.stack().info().at("/Swarm/Nodes").asInt() > 1) {
      warnOfId(version.reference());
    }
    if (!version.isPinned() && mayAskRegistry() && !deployed.running().isEmpty()) {
      report.warn(
          "the running version of %s is not pinned, so a new task may get another version; --resolve-image always pins the registry's"
              .formatted(name));
    }
    JsonNode tagged = built ? manager.inspect(name.text()) : manager.tagged(name);
    if (tagged.isMissingNode() || staleTag || manager.isSame(tagged, version.reference())) {
      return;
    }
    if (fresh) {
      if (manager.isUnpushed(name)) {
        report.warn(
            "this node's %s was never pushed, so the stack gets the registry's version"
                .formatted(name));
      }
    } else if (!manager.onProjectNode()) {
      report.warn(
          "the stack does not get this node's %s: run `docker compose build` and the deploy on the project's node"
              .formatted(name));
    } else {
      report.warn(
          "this node has another version of %s than the stack, which keeps its own %s"
              .formatted(name, built ? "until the next deploy" : "without --resolve-image always"));
    }
  }

  private void warnOfId(String id) {
    boolean unconfirmed =
        mayAskRegistry()
            && !built
            && manager.digests(name, manager.inspect(id)).stream()
                .anyMatch(digest -> registries.lookUp(digest) instanceof ImageRegistries.Unknown);
    report.warn(
        unconfirmed
            ? "image %s runs only on the nodes that have it, until a deploy can look it up in its registry: pass --with-registry-auth for a private one"
                .formatted(name)
            : "image %s was found in no registry, so it runs only on the nodes that have it"
                .formatted(name));
  }

  /**
   * Gives the version its tag on the project's node, as Compose's pull does. A deploy after {@code
   * stack rm}, or a return to Compose, then finds the version that wrote the data. An image that no
   * registry has keeps its tag, unless it can be built again.
   */
  void moveTag(ImageVersion version) {
    if (!manager.onProjectNode() || name.hasDigest() || !version.hasDigest()) {
      return;
    }
    JsonNode tagged = manager.tagged(name);
    if (manager.has(version.reference())
        && !manager.isSame(tagged, version.reference())
        && (tagged.isMissingNode()
            || ((fresh || staleTag) && (built || !manager.isUnpushed(name))))) {
      manager.tag(version.reference(), name);
    }
  }
}
