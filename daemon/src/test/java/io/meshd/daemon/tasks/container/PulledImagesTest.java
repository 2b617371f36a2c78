package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PulledImagesTest {
  private Path file;
  private PulledImages images;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    file = directory.resolve("pulled-images.json");
    images = new PulledImages(file);
  }

  private static JsonNode image(String id, String... tags) {
    return Json.MAPPER.valueToTree(Map.of("Id", id, "RepoTags", List.of(tags)));
  }

  private static JsonNode list(JsonNode... all) {
    return Json.MAPPER.valueToTree(List.of(all));
  }

  private static Instant at(int seconds) {
    return Instant.ofEpochSecond(seconds);
  }

  @Test
  void imageThatWasThereBeforeThePullIsNotRecorded() {
    images.add(list(image("a")), image("a", "app:1"));
    assertEquals(Set.of(), images.ids());
  }

  @Test
  void laterPullAddsOnlyItsOwnName() {
    images.add(list(), image("a", "app:1"));
    images.add(list(image("a", "app:1", "mine:1")), image("a", "app:1", "mine:1", "app:2"));
    assertEquals(Set.of("app:1", "app:2"), ownNames("a"));
  }

  @Test
  void longestUnusedComesFirstAfterARestartToo() throws IOException {
    List.of("a", "b", "c", "d").forEach(id -> images.add(list(), image(id)));
    images.setUsed(Set.of("a", "b", "d"), at(10));
    images.setUsed(Set.of("b", "d"), at(20));
    images.setUsed(Set.of("d"), at(30));
    images.save();
    PulledImages restarted = new PulledImages(file);
    assertEquals(List.of("c", "a", "b"), restarted.unusedAt(at(30)));
    assertEquals(List.of("c", "a"), restarted.unusedAt(at(29)));
    restarted.markUsed("c");
    assertEquals(List.of("a", "b"), restarted.unusedAt(at(99)));
  }

  @Test
  void timeFromAClockThatWasAheadKeepsNoImage() {
    images.add(list(), image("a"));
    images.setUsed(Set.of(), at(9000));
    images.setUsed(Set.of(), at(10));
    assertEquals(List.of("a"), images.unusedAt(at(10)));
  }

  @Test
  void tagOfTheUserOrOfAComposeProjectStaysTheirsWhenAPullMovesIt() {
    images.add(list(image("a", "app:1")), image("b", "app:1", "app@sha256:b"));
    images.add(list(image("b", "app:1", "app@sha256:b")), image("c", "app:1"));
    images.add(list(), image("d", "web:1"));
    images.add(list(image("d", "web:1")), image("e", "web:1", "web@sha256:e"));
    assertEquals(Set.of("app@sha256:b"), ownNames("b"));
    assertEquals(Set.of(), ownNames("c"));
    assertEquals(Set.of("web:1", "web@sha256:e"), ownNames("e"));
    images.releaseTags("e");
    assertEquals(Set.of("web@sha256:e"), ownNames("e"));
  }

  private Set<String> ownNames(String id) {
    return Objects.requireNonNull(images.find(id)).names();
  }

  @Test
  void corruptFileLeavesAllImagesAlone() throws IOException {
    Files.writeString(file, "{\"images\": {\"a\": {\"na");
    assertEquals(Set.of(), new PulledImages(file).ids());
  }
}
