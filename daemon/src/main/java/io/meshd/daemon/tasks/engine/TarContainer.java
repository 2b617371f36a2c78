package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.http.ApiException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A container that runs the node's own shell and GNU tar, on an empty image. It confines the
 * archive of another node: it has no network, and the only storage that it can write to is a volume
 * that it was given. meshd itself may create neither devices nor setuid files.
 */
public final class TarContainer implements AutoCloseable {
  /** The image, the containers' label, and the prefix of their names. */
  private static final String NAME = "meshd-move";

  /** A label with the name of a volume that is incomplete for as long as the container exists. */
  private static final String PARTIAL = NAME + ".partial";

  /** Without SYS_ADMIN, the kernel silently hides the extended attributes {@code trusted.*}. */
  private static final List<String> CAPABILITIES =
      List.of("CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "MKNOD", "SETFCAP", "SYS_ADMIN");

  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Set<String> IN_USE = ConcurrentHashMap.newKeySet();

  final String name = NAME + "-" + UUID.randomUUID();
  private final Engine engine;
  private String partial;

  /** {@code partial}: a volume to remove with the container, unless it is kept; empty for none. */
  TarContainer(Engine engine, String partial) {
    this.engine = engine;
    this.partial = partial;
    IN_USE.add(name);
  }

  public static boolean isOne(String containerName) {
    return containerName.startsWith(NAME + "-");
  }

  static Map<String, Object> bind(String source, String target) {
    // Older Engines would leave the mounts below the source writable.
    Map<String, Object> options = Map.of("NonRecursive", true);
    return Map.of(
        "Type",
        "bind",
        "Source",
        source,
        "Target",
        target,
        "ReadOnly",
        true,
        "BindOptions",
        options);
  }

  /** Starts a script, and returns its output and errors, whose lines end with CR LF. */
  InputStream start(String script, List<Map<String, Object>> data) throws IOException {
    if (engine.find("/images/" + NAME + "/json") == null) {
      String path = "/images/create?fromSrc=-&tag=latest&repo=" + NAME;
      Map<String, String> type = Map.of("Content-Type", "application/x-tar");
      try (EngineAnswer answer = engine.ask("POST", path, new byte[1024], type, LIMIT)) {
        var _ = answer.okBody().readAllBytes();
      }
    }
    List<Map<String, Object>> mounts = new ArrayList<>(data);
    Stream.of("/usr", "/bin", "/lib", "/lib64")
        .filter(path -> Files.exists(Path.of(path)))
        .forEach(path -> mounts.add(bind(path, path)));
    Map<String, Object> host =
        Map.of(
            "NetworkMode",
            "none",
            "IpcMode",
            "none",
            "UsernsMode",
            "host",
            "ReadonlyRootfs",
            true,
            "CapDrop",
            List.of("ALL"),
            "CapAdd",
            CAPABILITIES,
            "SecurityOpt",
            List.of("no-new-privileges", "label=disable"),
            "LogConfig",
            Map.of("Type", "none"),
            "Mounts",
            mounts);
    Map<String, Object> request =
        Map.of(
            "Image",
            NAME,
            "Cmd",
            List.of("/bin/sh", "-ec", script),
            "Tty",
            true,
            "NetworkDisabled",
            true,
            "Labels",
            Map.of(NAME, "", PARTIAL, partial),
            "HostConfig",
            host);
    post("/containers/create?name=" + name, Json.bytes(request));
    String attach = "/containers/" + name + "/attach?stream=1&stdout=1&stderr=1";
    EngineAnswer output = engine.ask("POST", attach, null, Map.of(), Duration.ofDays(365));
    try {
      InputStream body = output.okBody();
      post("/containers/" + name + "/start", null);
      return body;
    } catch (IOException | RuntimeException e) {
      output.close();
      throw e;
    }
  }

  private void post(String path, byte @Nullable [] json) throws IOException {
    try (EngineAnswer answer = engine.ask("POST", path, json, Map.of(), LIMIT)) {
      answer.json();
    }
  }

  void keepVolume() {
    partial = "";
  }

  /** Removes the containers and partial copies that a crash of meshd or of the Engine has left. */
  public static synchronized void removeLeftovers(Engine engine) throws IOException {
    String filter = Engine.query(Map.of("label", List.of(NAME)));
    for (JsonNode listed : engine.document("/containers/json?all=true&filters=" + filter)) {
      String name = listed.at("/Names/0").asText().replaceFirst("^/", "");
      if (isOne(name) && !IN_USE.contains(name)) {
        remove(engine, name, listed.path("Labels").path(PARTIAL).asText());
      }
    }
  }

  /** A container that is gone may have been closed since it was listed, with a complete copy. */
  private static void remove(Engine engine, String container, String partial) throws IOException {
    if (delete(engine, "/containers/" + container + "?force=1") && !partial.isEmpty()) {
      var _ = delete(engine, "/volumes/" + Engine.encoded(partial));
    }
  }

  /** Returns false if the object does not exist, is in use, or is already being removed. */
  private static boolean delete(Engine engine, String path) throws IOException {
    try (EngineAnswer answer = engine.ask("DELETE", path, null, Map.of(), LIMIT)) {
      answer.json();
      return true;
    } catch (ApiException e) {
      if (e.status() != 404 && e.status() != 409) {
        throw new IOException("cannot remove " + path + ": " + e.text(), e);
      }
      return false;
    }
  }

  /** Also works after an interrupt, which is how a copy is aborted. */
  @Override
  public void close() throws IOException {
    boolean interrupted = Thread.interrupted();
    try {
      remove(engine, name, partial);
    } finally {
      IN_USE.remove(name);
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
