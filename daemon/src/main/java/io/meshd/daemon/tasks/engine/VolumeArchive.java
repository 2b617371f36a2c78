package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads and writes a volume as a tar archive. The Engine's archive API needs a container, so this
 * creates one that never starts, from an empty image. The archive's first entry is the volume's
 * root directory, whose owner and mode are thereby copied too.
 */
public final class VolumeArchive implements AutoCloseable {
  /** The name of the root directory in the archive. */
  static final String ROOT = "volume";

  /** The image, the containers' label, and the prefix of their names. */
  private static final String NAME = "meshd-move";

  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Set<String> IN_USE = ConcurrentHashMap.newKeySet();

  private final Engine engine;
  private final String container = NAME + "-" + UUID.randomUUID();

  private VolumeArchive(Engine engine) {
    this.engine = engine;
  }

  /** The volume must exist, because the Engine would create it. */
  public static VolumeArchive open(Engine engine, String volume, boolean readOnly)
      throws IOException {
    requireImage(engine);
    VolumeArchive archive = new VolumeArchive(engine);
    Map<String, Object> mount =
        Map.of(
            "Type",
            "volume",
            "Source",
            volume,
            "Target",
            "/" + ROOT,
            "ReadOnly",
            readOnly,
            "VolumeOptions",
            Map.of("NoCopy", true));
    Map<String, Object> request =
        Map.of(
            "Image", NAME,
            "Cmd", List.of("none"),
            "Labels", Map.of(NAME, volume),
            "HostConfig", Map.of("NetworkMode", "none", "Mounts", List.of(mount)));
    IN_USE.add(archive.container);
    try (EngineAnswer answer =
        engine.ask(
            "POST",
            "/containers/create?name=" + archive.container,
            Json.bytes(request),
            Map.of(),
            LIMIT)) {
      answer.json();
      return archive;
    } catch (IOException | RuntimeException e) {
      IN_USE.remove(archive.container);
      throw e;
    }
  }

  private static void requireImage(Engine engine) throws IOException {
    if (engine.find("/images/" + NAME + "/json") == null) {
      InputStream emptyTar = new ByteArrayInputStream(new byte[1024]);
      engine.upload("POST", "/images/create?fromSrc=-&tag=latest&repo=" + NAME, emptyTar);
    }
  }

  /** The caller closes the stream before this object, because the Engine locks the container. */
  public InputStream read() throws IOException {
    EngineAnswer answer = engine.stream("/containers/" + container + "/archive?path=/" + ROOT);
    if (!answer.ok()) {
      try (answer) {
        answer.json();
      }
    }
    return answer.body();
  }

  /** Extracts an archive of {@link #read}. */
  public void write(InputStream tar) throws IOException {
    engine.upload("PUT", "/containers/" + container + "/archive?path=/", tar);
  }

  /** Removes the containers that a crash of meshd or of the Engine has left. */
  public static void removeLeftovers(Engine engine) throws IOException {
    String filter = Engine.query(Map.of("label", List.of(NAME)));
    for (JsonNode listed : engine.document("/containers/json?all=true&filters=" + filter)) {
      String name = listed.at("/Names/0").asText().replaceFirst("^/", "");
      if (name.startsWith(NAME + "-") && !IN_USE.contains(name)) {
        remove(engine, name);
      }
    }
  }

  private static void remove(Engine engine, String container) throws IOException {
    try (EngineAnswer answer =
        engine.ask("DELETE", "/containers/" + container, null, Map.of(), LIMIT)) {
      answer.json();
    } catch (ApiException e) {
      // 409: another call is removing it.
      if (e.status() != 404 && e.status() != 409) {
        throw new IOException("cannot remove container " + container + ": " + e.text(), e);
      }
    }
  }

  /** Also works after an interrupt, which is how a copy is aborted. */
  @Override
  public void close() throws IOException {
    boolean interrupted = Thread.interrupted();
    try {
      remove(engine, container);
    } finally {
      IN_USE.remove(container);
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
