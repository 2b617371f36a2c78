package io.meshd.daemon.tasks.container;

import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.SocketScope;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A unix socket of the API that containers can mount.
 *
 * <p>A mount holds the socket's file, and a file works only with the socket that was bound to it.
 * So a {@link SocketKeeper} keeps that socket while meshd is away, for as long as it is mounted.
 * Clients that connect meanwhile wait. If somebody ends the keeper's process, meshd starts another
 * one. If both end at the same time, the socket is lost, and tasks that mount it must be replaced.
 */
final class LastingSocket implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LastingSocket.class);
  private static final String KEPT = "swarm";

  private final ApiServer server;
  private final Path socket;
  private final Path holder;
  private final Supplier<Path> original;
  private final SocketScope scope;

  // Guarded by this.
  private @Nullable SocketKeeper keeper;
  private @Nullable PeriodicCheck check;
  private int descriptor;
  private boolean started;
  private boolean kept;
  private boolean pinned;

  /**
   * @param socket its file, in a directory that has no other such socket
   * @param original the socket that it stands in for. Containers join its group, so both have it
   */
  LastingSocket(ApiServer server, Path socket, Supplier<Path> original, SocketScope scope) {
    this.server = server;
    this.socket = socket;
    this.holder = socket.resolveSibling("sockets.json");
    this.original = original;
    this.scope = scope;
  }

  Path file() {
    return socket;
  }

  /** Serves the socket that an earlier meshd has kept, if there is one. */
  synchronized void start() {
    started = true;
    if (Files.exists(holder)) {
      try {
        open("root");
      } catch (IOException e) {
        LOG.warn(
            "cannot serve the API to containers that mount {}: {}", original.get(), e.getMessage());
      }
    }
  }

  private void open(String group) throws IOException {
    Files.createDirectories(Objects.requireNonNull(socket.getParent()));
    if (Files.isDirectory(socket, LinkOption.NOFOLLOW_LINKS)) {
      Files.delete(socket); // the Engine makes one for a mount whose source is missing
    }
    Path model = original.get();
    boolean mounted = Files.exists(holder);
    SocketKeeper opened = SocketKeeper.openLasting(holder);
    OptionalInt earlier = Files.exists(socket) ? opened.take(KEPT) : OptionalInt.empty();
    if (mounted && earlier.isEmpty()) {
      LOG.warn(
          "the process that holds the API socket for tasks exited while meshd was not running:"
              + " replace the tasks that mount {} (meshctl service update --force), and restart"
              + " other containers that do",
          scope != SocketScope.FULL ? "the Docker socket" : model);
    }
    descriptor =
        server.openLasting(socket, Files.exists(model) ? groupOf(model) : group, earlier, scope);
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
   * Serves and keeps the socket.
   *
   * @param group of a new socket, if the original is missing at the moment
   * @return its file
   * @throws IOException when the socket cannot be served, or not yet
   */
  synchronized Path serve(String group) throws IOException {
    if (!started) {
      throw new IOException("the meshd API is not listening yet");
    }
    if (keeper == null) {
      open(group);
    } else if (!kept) {
      keep(keeper);
    }
    return socket;
  }

  /** As {@link #serve}, and keeps the socket whether or not a task mounts it. */
  synchronized Path pin(String group) throws IOException {
    Path file = serve(group);
    pinned = true;
    return file;
  }

  /** Keeps the socket beyond the end of meshd only if it is pinned or mounted. */
  synchronized void keepIf(BooleanSupplier mounted) {
    if (keeper != null && !pinned && !mounted.getAsBoolean()) {
      keeper.release();
      kept = false;
    }
  }

  /** To be called after the server is closed. Leaves the file to containers that mount it. */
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
