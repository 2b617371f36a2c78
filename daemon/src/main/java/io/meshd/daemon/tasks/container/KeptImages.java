package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineLabels;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Gives needed images a tag of their own. In containerd's store, a build that moves a tag deletes
 * the image that had it, and a pull takes away its name. The classic store keeps both.
 *
 * <p>The tags are the only record, so those that are no longer needed go after a restart too.
 */
public final class KeptImages implements AutoCloseable {
  private static final String NAME = "meshd-kept";
  private static final Duration RETRY = Duration.ofSeconds(30);

  private final EngineCalls calls;
  private final Predicate<String> isLast;
  private final ControlLoop loop =
      new ControlLoop("kept-images", "tag the images of Compose projects", this::pass).quiet();
  private volatile Set<String> needed = Set.of();

  /**
   * {@code isLast}: tests an ID for whether a removed service with data has last had that image.
   */
  public KeptImages(Engine engine, Predicate<String> isLast) {
    this.isLast = isLast;
    calls = new EngineCalls(engine);
  }

  /** Takes all needed references, by ID or with a digest. Does not block. */
  public void keep(Set<String> references) {
    needed = references;
    loop.wake();
    loop.start();
  }

  private void pass() throws IOException {
    Set<String> references = needed;
    try {
      tagOnly(references, image -> isLast.test(image.path("Id").asText()));
    } catch (IOException e) {
      if (!references.isEmpty() && !(e instanceof NoEngineException)) {
        throw e;
      }
      if (!references.isEmpty() || calls.engine().hasSocket()) {
        loop.repeatIn(RETRY); // doctor reports the Engine itself
      }
    }
  }

  private void tagOnly(Set<String> references, Predicate<JsonNode> stays) throws IOException {
    if (!EngineLabels.keepsImagesInContainerd(calls.get("/info").path("DriverStatus"))) {
      return;
    }
    Set<String> wanted = new HashSet<>();
    for (String reference : references) {
      JsonNode image = calls.find("/images/" + reference + "/json");
      if (image == null) {
        continue; // a task pulls it by its digest, which no tag can take away
      }
      String id = image.path("Id").asText();
      // A digest resolves only in a repository that has the image.
      String repository = reference.contains("@") ? EngineImages.name(reference) : NAME;
      String tag = NAME + "-" + id.substring(id.length() - 12);
      wanted.add(tag);
      var _ =
          calls.post(
              "/images/%s/tag?repo=%s&tag=%s".formatted(id, Engine.encoded(repository), tag), null);
    }
    for (JsonNode image : calls.get("/images/json")) {
      for (JsonNode name : image.path("RepoTags")) {
        String tag = EngineImages.tag(name.asText());
        if (tag.matches(NAME + "-\\p{XDigit}{12}") && !wanted.contains(tag) && !stays.test(image)) {
          // An image goes with its last tag. With force, a container's image only loses the name.
          calls.delete("/images/" + name.asText() + "?force=true");
        }
      }
    }
  }

  private static boolean wouldLosePulledImage(JsonNode image) {
    return PulledImages.namesOf(image).stream()
        .filter(PulledImages::isTag)
        .allMatch(
            name -> EngineImages.tag(name).startsWith(NAME + "-") && !name.startsWith(NAME + ":"));
  }

  /**
   * Removes the tags, for a node that leaves its cluster. Its data stays, so pulled images do too.
   */
  public void release() throws IOException {
    loop.close();
    if (!needed.isEmpty()) {
      try {
        tagOnly(Set.of(), KeptImages::wouldLosePulledImage);
      } catch (NoEngineException _) {
        // They go when the node is in a cluster again.
      }
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
