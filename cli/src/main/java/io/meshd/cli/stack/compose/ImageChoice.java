package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;

/**
 * Chooses the version of one image for all services that name it: the one that its tag has on the
 * project's node.
 *
 * <p>Services record the ID that the tag had at their deploy. They keep their version while the tag
 * has that ID, and also if they have no record or the deploy does not see the tag: an older image
 * must not get newer data unasked. The registry decides only where Compose would pull.
 */
final class ImageChoice {
  /** When the registry is asked for a tag. Of several services' policies, the last here counts. */
  enum Policy {
    NEVER,
    MISSING,
    ALWAYS
  }

  /** What this deploy has done to the tag. */
  enum Pull {
    NONE,
    DONE,
    FAILED
  }

  /**
   * What the project says about the image.
   *
   * @param built whether {@code docker compose build} makes it
   * @param keeps whether the stack's version stays in spite of the policy and of the tag
   */
  record Request(Policy policy, boolean built, boolean keeps, Pull pull) {}

  private final ImageName name;
  private final Request request;
  private final DeployedImages deployed;
  private final ManagerImages manager;
  private final PlanReport report;

  /** The image that has the tag; a missing node if there is none, or the deploy cannot see it. */
  private final JsonNode tagged;

  private final Optional<ImageVersion> chosen;

  /** Whether that is the registry's version, which the tag does not have yet. */
  private boolean needsPull;

  ImageChoice(DeployedImages deployed, Request request, ManagerImages manager, PlanReport report) {
    this.name = deployed.name();
    this.request = request;
    this.deployed = deployed;
    this.manager = manager;
    this.report = report;
    tagged = manager.tagged(name);
    chosen = request.keeps && deployed.latest().isPresent() ? deployed.latest() : choose();
  }

  private Optional<ImageVersion> choose() {
    if (request.pull == Pull.DONE) {
      return ofTag(true);
    }
    // A bare tag is no version, unless a task runs it.
    Optional<ImageVersion> kept =
        deployed
            .latest()
            .filter(old -> old.isPinned() || (tagged.isMissingNode() && deployed.isRunning()));
    if (request.policy == Policy.ALWAYS && request.pull == Pull.NONE) {
      if (kept.isPresent() && manager.seesNoTags()) {
        report.warn(
            "%s keeps its version: to pull it, deploy on the project's node".formatted(name));
        return kept;
      }
      Optional<ImageVersion> newest = ofRegistry();
      if (newest.isPresent()) {
        needsPull = !manager.isSame(tagged, newest.get().reference());
        return needsPull ? newest : ofTag(true);
      }
    }
    if (!tagged.isMissingNode()) {
      return kept.filter(this::staysBesideTag).or(() -> ofTag(false));
    }
    if (kept.isPresent() || !mayAskRegistry()) {
      return kept;
    }
    Optional<ImageVersion> found = ofRegistry();
    needsPull = found.isPresent();
    return found;
  }

  /** Whether the stack keeps a version that the tag does not have. */
  private boolean staysBesideTag(ImageVersion kept) {
    if (manager.isSame(tagged, kept.reference())) {
      return false;
    }
    String record = deployed.tagId();
    // Without a record an ID is one itself, if 0.8 would have followed the tag too.
    return record.isEmpty()
        ? !(kept.isId() && (request.built || request.policy == Policy.ALWAYS))
        : record.equals(tagged.path("Id").asText())
            && !(kept.isId() && request.policy == Policy.ALWAYS);
  }

  /** {@code confirmed}: whether the registry has just named this image. */
  private Optional<ImageVersion> ofTag(boolean confirmed) {
    // Another reference to the same image would restart the services for nothing.
    Optional<ImageVersion> same =
        deployed
            .latest()
            .filter(old -> old.hasDigest() || (old.isId() && !mayAskRegistry()))
            .filter(old -> manager.isSame(tagged, old.reference()));
    return same.or(
        () ->
            manager
                .version(name, tagged, mayAskRegistry())
                .map(one -> new ImageVersion(one.reference(), !(confirmed && one.hasDigest()))));
  }

  private Optional<ImageVersion> ofRegistry() {
    Optional<ImageRegistries.Found> found = manager.registries().find(name.text());
    if (found.isEmpty() && (!request.built || request.policy == Policy.ALWAYS)) {
      report.warn(manager.registries().whyNotFound(name.text()));
    }
    return found.map(one -> new ImageVersion(one.reference(), false));
  }

  /** Empty if neither the stack, the node nor the registry has the image. */
  Optional<ImageVersion> version() {
    return chosen;
  }

  ImageVersion versionOrTag() {
    return chosen.orElse(new ImageVersion(name.text(), false));
  }

  DeployedImages deployed() {
    return deployed;
  }

  boolean mayAskRegistry() {
    return request.policy != Policy.NEVER;
  }

  /** Whether the deploy is to pull the tag, as Compose would. */
  boolean pullsTag() {
    return needsPull && request.pull == Pull.NONE && manager.onProjectNode() && !name.hasDigest();
  }

  /** The tag's ID, or else the last one that a deploy has seen; empty if none has. */
  String tagId() {
    return tagged.path("Id").asText(deployed.tagId());
  }

  /** Warns if the nodes cannot pull this version, or the user may expect another one. */
  void warnOfOtherVersions(ImageVersion version) {
    if (version.isId() && deployed.stack().info().at("/Swarm/Nodes").asInt() > 1) {
      warnOfId(version.reference());
    }
    if (!version.isPinned() && mayAskRegistry() && deployed.isRunning()) {
      report.warn(
          "the running version of %s is not pinned, so a new task may get another version; --resolve-image always pins the registry's"
              .formatted(name));
    }
    JsonNode here = request.built ? manager.inspect(name.text()) : tagged;
    if (needsPull || here.isMissingNode() || manager.isSame(here, version.reference())) {
      return;
    }
    report.warn(
        manager.onProjectNode()
            ? "this node has another version of %s than the stack, which keeps its own until that tag moves, or you pass --resolve-image always"
                .formatted(name)
            : "the stack does not get this node's %s: run `docker compose build` and the deploy on the project's node"
                .formatted(name));
  }

  private void warnOfId(String id) {
    boolean unconfirmed =
        mayAskRegistry()
            && !request.built
            && manager.digests(name, manager.inspect(id)).stream()
                .anyMatch(
                    digest ->
                        manager.registries().lookUp(digest) instanceof ImageRegistries.Unknown);
    report.warn(
        unconfirmed
            ? "image %s runs only on the nodes that have it, until a deploy can look it up in its registry: pass --with-registry-auth for a private one"
                .formatted(name)
            : "image %s was found in no registry, so it runs only on the nodes that have it"
                .formatted(name));
  }
}
