package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Containers.Mount;
import io.meshd.api.settings.DiscoverySocket;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Gives a container the {@link DiscoverySocket} for every API socket that it mounts, and refuses
 * its other ways to a socket. Unlike the managers, this knows the node's configuration, links and
 * volumes, and the results of templates.
 */
final class DiscoveryMounts {
  private static final int FORBIDDEN = 403;

  private final LastingSocket discovery;
  private final List<String> api;
  private final List<String> all;

  /** {@code configured}: the paths of this node's API sockets. */
  DiscoveryMounts(LastingSocket discovery, List<Path> configured) {
    this.discovery = discovery;
    api = Stream.concat(SocketPaths.API.stream(), configured.stream().map(Path::toString)).toList();
    all = Stream.concat(api.stream(), SocketPaths.ALL.stream()).distinct().toList();
  }

  /**
   * @throws RefusedException for a mount that would expose a socket
   */
  DesiredContainer mountedBy(DesiredContainer container) throws IOException {
    List<Mount> mounts = new ArrayList<>();
    for (Mount mount : container.mounts()) {
      String path = SocketPaths.hostPath(mount);
      if (path != null
          && SocketPaths.isBind(mount)
          && api.stream().anyMatch(socket -> isSame(path, socket))) {
        // Read-only, or a task could change the mode of the file, which other tasks share.
        String source = discovery.serve("root").toString();
        mounts.add(new Mount("bind", source, mount.target(), true, null, null, null, null));
      } else if (!mount.equals(DiscoverySocket.GUARD)) {
        if (path != null) {
          requireNoSocket(path, path);
        }
        mounts.add(mount);
      }
    }
    return container.withMounts(mounts);
  }

  /** Checks the volumes that exist, for which the Engine ignores the options of a mount. */
  void checkVolumes(DesiredContainer container, EngineCalls engine) throws IOException {
    for (Mount mount : container.mounts()) {
      String name = mount.source();
      if (!"volume".equals(mount.type()) || name == null || name.isEmpty()) {
        continue;
      }
      try {
        JsonNode options = engine.get("/volumes/" + Engine.encoded(name)).path("Options");
        if (options.path("o").asText().contains("bind")) {
          requireNoSocket(options.path("device").asText(), "volume " + name);
        }
      } catch (RefusedException e) {
        if (!e.notFound()) {
          throw e;
        }
      }
    }
  }

  private void requireNoSocket(String path, String shown) throws IOException {
    for (String socket : all) {
      if (SocketPaths.covers(path, socket) || leadsAbove(path, Path.of(socket))) {
        throw new RefusedException(FORBIDDEN, SocketPaths.refusal(shown, socket));
      }
    }
  }

  /** Whether the path leads to the socket or a directory above it. The socket may appear later. */
  private static boolean leadsAbove(String path, Path socket) throws IOException {
    for (Path place = socket; place != null; place = place.getParent()) {
      if (Files.exists(place)) {
        place = place.toRealPath();
      }
      if (isSame(path, place.toString())) {
        return true;
      }
    }
    return false;
  }

  /** Tries both spellings, because {@code ..} after a link has two meanings. */
  private static boolean isSame(String path, String other) {
    String canonical = SocketPaths.canonical(path);
    return canonical.equals(SocketPaths.canonical(other))
        || isSameFile(path, other)
        || isSameFile(canonical, other);
  }

  private static boolean isSameFile(String path, String other) {
    try {
      return Files.isSameFile(Path.of("/", path), Path.of(other));
    } catch (IOException | InvalidPathException _) {
      return false; // one of them does not exist
    }
  }
}
