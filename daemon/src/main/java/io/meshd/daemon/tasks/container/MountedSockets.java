package io.meshd.daemon.tasks.container;

import io.meshd.api.Containers;
import io.meshd.api.settings.DiscoverySocket;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.SocketScope;
import io.meshd.daemon.tasks.engine.MovedSocket;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the {@link LastingSocket} that a container gets for a socket that it mounts.
 *
 * <ul>
 *   <li>For the Docker Engine's it gets meshd's API, with the Engine's behind it, so that a proxy
 *       or a panel in a task finds the swarm.
 *   <li>For meshd's own it gets one with the same access. The original is not kept, because its
 *       clients on the node must fail rather than wait while meshd is stopped.
 *   <li>A task with the {@link DiscoverySocket} gets that for both, whatever the node's setting.
 * </ul>
 */
public final class MountedSockets implements AutoCloseable {
  private final MovedSocket engine;
  private final boolean enabled;
  private final List<String> enginePaths;
  private final Path own;
  private final LastingSocket forEngine;
  private final LastingSocket forOwn;
  private final LastingSocket forDiscovery;
  private final DiscoveryMounts discovery;

  /**
   * @param server serves the sockets
   * @param folder for their files and what keeps them; no other part of meshd uses it
   * @param engine the Engine's socket
   * @param own meshd's socket
   * @param enabled false to give new tasks the Engine's own socket
   */
  public MountedSockets(ApiServer server, Path folder, Path engine, Path own, boolean enabled) {
    this.engine = new MovedSocket(engine);
    this.enabled = enabled;
    enginePaths = List.of("/run/docker.sock", canonical(engine.toString()));
    this.own = own;
    forEngine =
        new LastingSocket(
            server, folder.resolve("docker.sock"), this.engine::engine, SocketScope.TASK);
    forOwn =
        new LastingSocket(server, folder.resolve("own/meshd.sock"), () -> own, SocketScope.FULL);
    // No longer than the path above, on which the limit of run-dir is based.
    forDiscovery =
        new LastingSocket(
            server, folder.resolve("discovery/sock"), this.engine::engine, SocketScope.DISCOVERY);
    discovery =
        new DiscoveryMounts(
            forDiscovery,
            List.of(
                engine,
                this.engine.moved(),
                own,
                forEngine.file(),
                forOwn.file(),
                forDiscovery.file()));
  }

  private static String canonical(String path) {
    return path.replaceAll("/+", "/").replaceFirst("^/var/run/", "/run/");
  }

  /** Serves the sockets that containers have mounted under an earlier meshd. */
  public void start() {
    forEngine.start();
    forOwn.start();
    forDiscovery.start();
  }

  LastingSocket forEngine() {
    return forEngine;
  }

  LastingSocket forOwn() {
    return forOwn;
  }

  /**
   * Returns the container with the sockets that it gets in place of those that it names.
   *
   * @throws IOException when a socket cannot be served, or not yet
   */
  DesiredContainer mountedBy(DesiredContainer container) throws IOException {
    if (DiscoverySocket.isUsedBy(container.spec())) {
      return discovery.mountedBy(container);
    }
    List<Containers.Mount> mounts = new ArrayList<>();
    for (Containers.Mount mount : container.mounts()) {
      Path source = replacement(boundPath(mount));
      mounts.add(source == null ? mount : mount.withSource(source.toString()));
    }
    return mounts.equals(container.mounts()) ? container : container.withMounts(mounts);
  }

  /** Refuses a volume of the Engine that would undo a task's {@link DiscoverySocket}. */
  void checkVolumes(DesiredContainer container, EngineCalls calls) throws IOException {
    if (DiscoverySocket.isUsedBy(container.spec())) {
      discovery.checkVolumes(container, calls);
    }
  }

  private @Nullable Path replacement(String source) throws IOException {
    if (replaces(source)) {
      return forEngine.serve("root");
    }
    if (isOwn(source)) {
      return forOwn.serve("root");
    }
    return isEngines(source) && engine.isMoved() ? engine.engine() : null;
  }

  /** The host's path; empty unless it is a bind mount. */
  private static String boundPath(Containers.Mount mount) {
    return "bind".equals(mount.type()) && mount.source() != null ? mount.source() : "";
  }

  private boolean isEngines(String source) {
    return enginePaths.contains(canonical(source));
  }

  /** Whether a container gets {@link #forEngine()} in place of a path of the host. */
  boolean replaces(String source) {
    return enabled && isEngines(source);
  }

  /** Whether a container gets {@link #forOwn()} in place of a path of the host. */
  boolean isOwn(String source) {
    return (canonical(own.toString()).equals(canonical(source)) || leadsToOwn(source))
        && !isEngines(source);
  }

  /** A mount may name the socket as meshd.yaml does: by a symbolic link to its directory. */
  private boolean leadsToOwn(String source) {
    try {
      return source.endsWith("/" + own.getFileName())
          && Files.isSameFile(Path.of(source).resolveSibling("."), own.resolveSibling("."));
    } catch (IOException | InvalidPathException _) {
      return false;
    }
  }

  /** Keeps a socket beyond the end of meshd only if one of these tasks mounts it. */
  void keepFor(Supplier<Stream<DesiredTask>> tasks) {
    forEngine.keepIf(
        () -> tasks.get().flatMap(MountedSockets::boundPaths).anyMatch(this::isEngines));
    forOwn.keepIf(() -> tasks.get().flatMap(MountedSockets::boundPaths).anyMatch(this::isOwn));
    forDiscovery.keepIf(() -> tasks.get().anyMatch(MountedSockets::discovers));
  }

  private static boolean discovers(DesiredTask task) {
    DesiredContainer container = task.container();
    return container != null && DiscoverySocket.isUsedBy(container.spec());
  }

  private static Stream<String> boundPaths(DesiredTask task) {
    DesiredContainer container = task.container();
    return container == null || discovers(task)
        ? Stream.empty()
        : container.mounts().stream().map(MountedSockets::boundPath);
  }

  /** To be called after the server is closed. */
  @Override
  public void close() throws IOException {
    try (forOwn;
        forDiscovery) {
      forEngine.close();
    }
  }
}
