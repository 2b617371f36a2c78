package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.dataplane.sys.thread.AlignedSleep;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The plugin for Docker Swarms, which must be managed by the Engine. The Engine makes a folder
 * {@code /run/docker/plugins/ID} for it and calls a socket in there. It removes the folder whenever
 * the plugin's process ends, and makes it again; so this class checks the socket regularly and
 * opens it anew. The Engine waits about nine seconds for the socket, even while it starts.
 */
public final class ManagedPlugin implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ManagedPlugin.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  /** Time limit for enabling the plugin: the Engine starts a process and tries for nine seconds. */
  private static final Duration ENABLE = Duration.ofSeconds(60);

  private static final int CALL_SECONDS = 30;
  private static final String PATH = "/plugins/" + PluginOptions.SWARM_DRIVER;
  private static final String SHOWN = PATH + "/json";

  private final Engine engine;
  private final Path folder;
  private final Path file;
  private final Supplier<PluginServer> servers;
  private final ControlLoop socketCheck =
      new ControlLoop(
          "managed-plugin", "serve the network plugin for Docker Swarm", this::checkSocket);
  private final ControlLoop enabling =
      new ControlLoop("plugin-again", "enable the managed plugin", this::enableAgain)
          .untilSuccess()
          .quiet();

  /** Changed only under this object's lock. */
  private volatile @Nullable String id;

  // Guarded by this.
  private @Nullable PluginServer server;
  private boolean closed;

  /** The file's content; {@code id}: the Engine's ID of the plugin. */
  private record Stored(@JsonProperty("id") String id) {}

  /**
   * Reads what an earlier daemon installed; nothing runs before {@link #start}.
   *
   * @param folder where the Engine makes its plugins' folders
   * @param file keeps the plugin's ID over restarts
   * @param servers makes the server that answers the Engine
   */
  ManagedPlugin(Engine engine, Path folder, Path file, Supplier<PluginServer> servers)
      throws IOException {
    this.engine = engine;
    this.folder = folder;
    this.file = file;
    this.servers = servers;
    try {
      Stored stored = DurableFiles.read(file, Stored.class);
      id = stored == null ? null : stored.id();
    } catch (DurableFiles.CorruptFileException e) {
      // The file stays until it is replaced: it shows that the plugin was installed.
      LOG.error("{}: asking the Docker Engine for the managed plugin", e.getMessage());
    }
  }

  void start() {
    socketCheck.start();
    if (Files.exists(file)) {
      enabling.start();
    }
  }

  /** Enables the plugin again: an Engine that starts while meshd is away disables it. */
  private void enableAgain() throws IOException {
    try {
      install();
    } catch (ApiException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Takes no lock: an installation holds it while it writes to the disk. */
  boolean installed() {
    return id != null;
  }

  /**
   * Makes the plugin in the Engine, if it is missing, and enables it.
   *
   * @throws IOException in a sentence
   * @throws ApiException with the Engine's own words
   */
  public void install() throws IOException {
    JsonNode found = engine.find(SHOWN);
    if (found == null) {
      call("POST", "/plugins/create?name=" + PluginOptions.SWARM_DRIVER, PluginArchive.make());
      found = engine.find(SHOWN);
      if (found == null) {
        throw new IOException("the Docker Engine does not list the plugin that it just created");
      }
    }
    String made = found.path("Id").asText();
    if (!made.matches("[0-9a-f]{64}")) {
      throw new IOException("the Docker Engine returned an invalid plugin ID: " + made);
    }
    synchronized (this) {
      if (closed) {
        throw new IOException("this node has left its cluster or is shutting down");
      }
      if (!made.equals(id)) {
        closeServer();
        DurableFiles.write(file, Json.bytes(new Stored(made)));
        id = made;
        socketCheck.wake();
      }
      openWhereMissing();
    }
    if (!found.path("Enabled").asBoolean()) {
      call("POST", PATH + "/enable?timeout=" + CALL_SECONDS, null);
    }
  }

  /**
   * Removes the plugin from the Engine, if it is there.
   *
   * @throws IOException in a sentence
   * @throws ApiException with the Engine's own words, for example while networks use the plugin
   */
  public void remove() throws IOException {
    JsonNode found = engine.find(SHOWN);
    if (found != null) {
      if (found.path("Enabled").asBoolean()) {
        call("POST", PATH + "/disable", null);
      }
      call("DELETE", PATH, null);
    }
    forget();
  }

  /** Closes the socket and forgets the plugin, also for later restarts. */
  synchronized void forget() throws IOException {
    closeServer();
    DurableFiles.delete(file);
    if (id != null) {
      Path made = folder.resolve(id);
      id = null;
      try {
        Files.deleteIfExists(made);
      } catch (DirectoryNotEmptyException e) {
        LOG.debug("{} is not empty", made);
      }
    }
  }

  private void call(String method, String path, byte @Nullable [] tar) throws IOException {
    Map<String, String> headers =
        tar == null ? Map.of() : Map.of("Content-Type", "application/x-tar");
    try (EngineAnswer answer = engine.ask(method, path, tar, headers, ENABLE)) {
      var _ = answer.json();
    }
  }

  private void checkSocket() throws IOException {
    if (id != null) {
      socketCheck.repeatIn(AlignedSleep.untilTick(CHECK_INTERVAL));
      openWhereMissing();
    }
  }

  private synchronized void openWhereMissing() throws IOException {
    if (id == null || closed) {
      return;
    }
    Path socket = folder.resolve(id).resolve(PluginArchive.SOCKET);
    if (server == null || !Files.exists(socket)) {
      closeServer();
      PluginServer opened = servers.get();
      try {
        opened.open(socket);
      } catch (IOException e) {
        opened.close();
        throw e;
      }
      server = opened;
    }
  }

  private synchronized void closeServer() {
    if (server != null) {
      server.close();
      server = null;
    }
  }

  @Override
  public void close() {
    socketCheck.close();
    enabling.close();
    synchronized (this) {
      closed = true;
      closeServer();
    }
  }
}
