package io.meshd.daemon.docker.containers;

import io.meshd.api.Containers;
import io.meshd.daemon.docker.engine.MovedSocket;
import io.meshd.daemon.host.linux.SocketKeeper;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.tasks.DesiredContainer;
import io.meshd.daemon.tasks.DesiredTask;
import io.meshd.dataplane.sys.PeriodicCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unix socket that container tasks get where they mount the Docker Engine's. It serves meshd's
 * API, with the Engine's behind it, so that a proxy or a panel in a task finds the swarm.
 *
 * <p>A mount holds the socket's file, and a file works only with the socket that was bound to it.
 * So a {@link SocketKeeper} keeps that socket while meshd is away, for as long as a task mounts it.
 * Clients that connect meanwhile wait. If somebody ends the keeper's process, meshd starts another
 * one. If both end at the same time, the socket is lost, and tasks that mount it must be replaced.
 */
public final class SwarmSocket implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SwarmSocket.class);
  private static final String KEPT = "swarm";

  private final ApiServer server;
  private final Path folder;
  private final Path socket;
  private final MovedSocket engine;
  private final boolean enabled;
  private final Set<String> replaced;

  // Guarded by this.
  private @Nullable SocketKeeper keeper;
  private @Nullable PeriodicCheck check;
  private int descriptor;
  private boolean started;
  private boolean kept;
  private boolean pinned;

  /**
   * @param server serves the socket
   * @param folder for the socket's file and what keeps it; no other part of meshd uses it
   * @param engine the Engine's socket
   * @param enabled false to give new tasks the Engine's own socket
   */
  public SwarmSocket(ApiServer server, Path folder, Path engine, boolean enabled) {
    this.server = server;
    this.folder = folder;
    this.socket = folder.resolve("docker.sock");
    this.engine = new MovedSocket(engine);
    this.enabled = enabled;
    this.replaced =
        new HashSet<>(List.of("/var/run/docker.sock", "/run/docker.sock", engine.toString()));
  }

  /** Serves the socket that tasks of an earlier meshd have mounted, if there is one. */
  public synchronized void start() {
    started = true;
    if (Files.exists(holder())) {
      try {
        open("root");
      } catch (IOException e) {
        LOG.warn("cannot serve the API to tasks that mount the Docker socket: {}", e.getMessage());
      }
    }
  }

  private Path holder() {
    return folder.resolve("sockets.json");
  }

  /** {@code group}: of a new socket, if the Engine has none at the moment. */
  private void open(String group) throws IOException {
    Files.createDirectories(folder);
    if (Files.isDirectory(socket, LinkOption.NOFOLLOW_LINKS)) {
      Files.delete(socket); // the Engine makes one for a mount whose source is missing
    }
    boolean mounted = Files.exists(holder());
    SocketKeeper opened = SocketKeeper.openLasting(holder());
    OptionalInt earlier = Files.exists(socket) ? opened.take(KEPT) : OptionalInt.empty();
    if (mounted && earlier.isEmpty()) {
      LOG.warn(
          "the process that holds the API socket for tasks exited while meshd was not running:"
              + " replace the tasks that mount the Docker socket (meshctl service update"
              + " --force), and restart other containers that do");
    }
    // Tasks join the group of the Engine's socket to use theirs.
    Path model = engine.engine();
    descriptor = server.openLasting(socket, Files.exists(model) ? groupOf(model) : group, earlier);
    keeper = opened;
    keep(opened);
    check = PeriodicCheck.start(this::settle);
  }

  /** Replaces the keeper's process if somebody has ended it. */
  private synchronized void settle() {
    if (keeper != null && kept) {
      keeper.settle();
    }
  }

  private void keep(SocketKeeper by) {
    by.keep(KEPT, descriptor);
    by.settle();
    kept = true;
  }

  static String groupOf(Path file) throws IOException {
    return Files.readAttributes(file, PosixFileAttributes.class).group().getName();
  }

  /**
   * Returns a copy of the container that mounts this socket in place of the Engine's.
   *
   * @throws IOException when the socket cannot be served, or not yet
   */
  DesiredContainer mountedBy(DesiredContainer container) throws IOException {
    if (container.mounts().stream().noneMatch(this::isReplaced)
        || (!enabled && !engine.isMoved())) {
      return container;
    }
    if (enabled) {
      serve("root");
    }
    String source = (enabled ? socket : engine.engine()).toString();
    return container.withMounts(
        container.mounts().stream()
            .map(mount -> isReplaced(mount) ? mount.withSource(source) : mount)
            .toList());
  }

  /**
   * Serves the socket, and keeps it whether or not a task mounts it.
   *
   * @param group of a new socket, if the Engine has none at the moment
   * @return its file
   */
  synchronized Path pin(String group) throws IOException {
    serve(group);
    pinned = true;
    return socket;
  }

  private synchronized void serve(String group) throws IOException {
    if (!started) {
      throw new IOException("the meshd API is not listening yet");
    }
    if (keeper == null) {
      open(group);
    } else if (!kept) {
      keep(keeper);
    }
  }

  private boolean isReplaced(Containers.Mount mount) {
    return "bind".equals(mount.type()) && mount.source() != null && isEngines(mount.source());
  }

  private boolean isEngines(String source) {
    return replaced.contains(source.replaceAll("/+", "/"));
  }

  /** Whether a container gets this socket in place of a path of the host. */
  boolean replaces(String source) {
    return enabled && isEngines(source);
  }

  /** Keeps the socket beyond the end of meshd only if one of these tasks mounts it. */
  synchronized void keepFor(Stream<DesiredTask> tasks) {
    if (keeper != null && !pinned && tasks.noneMatch(this::isMountedBy)) {
      keeper.release();
      kept = false;
    }
  }

  private boolean isMountedBy(DesiredTask task) {
    DesiredContainer container = task.container();
    return container != null && container.mounts().stream().anyMatch(this::isReplaced);
  }

  /** To be called after the server is closed. Leaves the file to tasks that mount it. */
  @Override
  public synchronized void close() throws IOException {
    if (check != null) {
      check.close();
    }
    if (keeper != null && !kept) {
      Files.deleteIfExists(socket);
    }
  }
}
