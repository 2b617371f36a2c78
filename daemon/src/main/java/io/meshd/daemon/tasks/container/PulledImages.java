package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.state.ImageReferences;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The images that this node has pulled and did not have before, by ID. {@link ImageCleanup} removes
 * no others. An image that somebody else turns out to use is forgotten, and so stays for good.
 *
 * <p>Thread-safe. Only {@link #save} writes to the disk, so a pull never waits for that.
 */
final class PulledImages {
  /**
   * @param names the tags and digests that this node's pulls have given the image
   * @param unusedSince in milliseconds since 1970; null while the image is in use
   */
  record Image(Set<String> names, @Nullable Long unusedSince) {
    boolean wasUnusedAt(Instant time) {
      return unusedSince != null && unusedSince <= time.toEpochMilli();
    }
  }

  record Stored(Map<String, Image> images) {}

  private final Path file;
  private final Map<String, Image> images;
  private Map<String, Image> saved;

  PulledImages(Path file) throws IOException {
    this.file = file;
    Stored stored = DurableFiles.readOrSetAside(file, Stored.class);
    saved = stored == null || stored.images() == null ? Map.of() : stored.images();
    images = new HashMap<>(saved);
  }

  /** The tags and digests of an image that the Engine has listed or inspected. */
  static Set<String> namesOf(JsonNode image) {
    return Stream.of("RepoTags", "RepoDigests")
        .flatMap(field -> image.path(field).valueStream())
        .map(JsonNode::asText)
        .filter(name -> !name.startsWith("<none>"))
        .collect(Collectors.toSet());
  }

  static boolean isTag(String name) {
    return !name.contains("@");
  }

  /**
   * Records the result of a pull. A tag that it has taken from one of the user's images stays the
   * user's, and so keeps the new image until it moves on.
   *
   * @param before the Engine's list of images before the pull
   * @param pulled the inspected image
   */
  synchronized void add(JsonNode before, JsonNode pulled) {
    String id = pulled.path("Id").asText();
    Set<String> names = new HashSet<>(namesOf(pulled));
    for (JsonNode earlier : before) {
      String earlierId = earlier.path("Id").asText();
      if (earlierId.equals(id) && !images.containsKey(id)) {
        return;
      }
      names.removeAll(Sets.difference(namesOf(earlier), ownNames(earlierId)));
    }
    names.addAll(ownNames(id));
    images.put(id, new Image(Set.copyOf(names), null));
  }

  private Set<String> ownNames(String id) {
    Image image = images.get(id);
    return image == null ? Set.of() : image.names;
  }

  synchronized @Nullable Image find(String id) {
    return images.get(id);
  }

  synchronized Set<String> ids() {
    return Set.copyOf(images.keySet());
  }

  /** The IDs of the images to which a pull has given that name. */
  synchronized Set<String> named(String reference) {
    String key = ImageReferences.key(reference);
    return Set.copyOf(
        Maps.filterValues(
                images,
                image -> image.names.stream().map(ImageReferences::key).anyMatch(key::equals))
            .keySet());
  }

  synchronized void markUsed(String id) {
    images.computeIfPresent(id, (_, image) -> new Image(image.names, null));
  }

  /** Notes that only these images are in use now. */
  synchronized void setUsed(Set<String> used, Instant now) {
    long millis = now.toEpochMilli();
    images.replaceAll(
        (id, image) -> {
          // A time in the future is from a clock that was wrong.
          long since = image.unusedSince == null ? millis : Math.min(image.unusedSince, millis);
          return new Image(image.names, used.contains(id) ? null : since);
        });
  }

  /** The IDs of the images that have been unused since that time or longer, the longest first. */
  synchronized List<String> unusedAt(Instant time) {
    return images.entrySet().stream()
        .filter(entry -> entry.getValue().wasUnusedAt(time))
        .sorted(
            Map.Entry.comparingByValue(
                Comparator.comparingLong(
                    image -> image.unusedSince == null ? 0 : image.unusedSince)))
        .map(Map.Entry::getKey)
        .toList();
  }

  synchronized void forget(String id) {
    images.remove(id);
  }

  /** Leaves an image's tags to the user, which keeps the image while it has one of them. */
  synchronized void releaseTags(String id) {
    images.computeIfPresent(
        id,
        (_, image) -> new Image(Set.copyOf(Sets.filter(image.names, name -> !isTag(name))), null));
  }

  /** Writes the records if they have changed. For one thread only. */
  void save() throws IOException {
    Map<String, Image> now;
    synchronized (this) {
      now = Map.copyOf(images);
    }
    if (!now.equals(saved)) {
      DurableFiles.write(file, Json.bytes(new Stored(now)));
      saved = now;
    }
  }

  /** Forgets all images, for a node that leaves its cluster. */
  synchronized void clear() throws IOException {
    images.clear();
    DurableFiles.delete(file);
  }
}
