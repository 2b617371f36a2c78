package io.meshd.daemon.tasks.container;

import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.MovedSocket;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Offers the {@link MountedSockets} to containers that are no tasks: to those that are created
 * through meshd, and at the Engine's usual path once that is free ({@link MovedSocket}).
 *
 * <p>The Engine starts such containers without asking meshd, also after a reboot. So from the first
 * use on, a file tells every later meshd to open the socket at its start and to keep it.
 */
public final class ContainerSocket implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerSocket.class);

  private final MountedSockets swarm;
  private final MovedSocket engine;
  private final Path used;
  private final Path ownUsed;

  // Guarded by this.
  private @Nullable PeriodicCheck check;
  private final Set<Path> recorded = new HashSet<>();
  private String lastError = "";

  /**
   * @param engine the configured path of the Engine's socket
   * @param used the file that records the first use. It holds the socket's group, because the
   *     Engine may have no socket yet when meshd starts
   */
  public ContainerSocket(MountedSockets swarm, Path engine, Path used) {
    this.swarm = swarm;
    this.engine = new MovedSocket(engine);
    this.used = used;
    this.ownUsed = used.resolveSibling(used.getFileName() + "-own");
  }

  /** To be called after {@link MountedSockets#start}. */
  public synchronized void start() {
    resume(swarm.forEngine(), used);
    resume(swarm.forOwn(), ownUsed);
    check = PeriodicCheck.startLast(this::takeUsualPath);
    takeUsualPath();
  }

  private static void resume(LastingSocket socket, Path record) {
    try {
      if (Files.exists(record)) {
        var _ = socket.pin(Files.readString(record).strip());
      }
    } catch (IOException e) {
      LOG.warn("cannot serve containers that mount an API socket: {}", e.getMessage());
    }
  }

  private synchronized void takeUsualPath() {
    if (check == null || !engine.isMoved()) {
      return;
    }
    try {
      engine.redirectTo(serve(swarm.forEngine(), used));
      lastError = "";
    } catch (IOException e) {
      if (!lastError.equals(e.toString())) {
        lastError = e.toString();
        LOG.warn("cannot serve the API at {}: {}", engine.usual(), lastError);
      }
    }
  }

  /**
   * What a new container mounts in place of a path of the host. The usual path stays as it is while
   * it leads to meshd, so that the container also works after that is undone.
   *
   * @throws ApiException 503 when the socket cannot be served
   */
  public synchronized String mountSource(String source) {
    try {
      if (swarm.isOwn(source)) {
        return serve(swarm.forOwn(), ownUsed).toString();
      }
      return swarm.replaces(source) && !engine.isMoved()
          ? serve(swarm.forEngine(), used).toString()
          : source;
    } catch (IOException e) {
      throw new ApiException(
          503, "cannot mount meshd's socket in place of %s: %s".formatted(source, e.getMessage()));
    }
  }

  private Path serve(LastingSocket lasting, Path record) throws IOException {
    Path socket = lasting.pin("root");
    if (!recorded.contains(record)) {
      DurableFiles.write(record, LastingSocket.groupOf(socket).getBytes(StandardCharsets.UTF_8));
      recorded.add(record);
    }
    return socket;
  }

  @Override
  public synchronized void close() {
    if (check != null) {
      check.close();
      check = null;
    }
  }
}
