package io.meshd.daemon.node.config;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Resolves the symbolic links in the configured paths of meshd's own files. Each then has one name
 * for the kernel, the Engine and meshd, and stays in place if a link changes while meshd runs.
 */
final class RealPaths {
  private RealPaths() {}

  /**
   * @param most bytes that the path may have. One that works only by its links keeps them
   */
  static Path ofDirectory(Path configured, int most) {
    return ifFitting(resolve(configured), configured, most);
  }

  /** Keeps the socket's own name: binding it replaces the file. */
  static Path ofSocket(Path configured) {
    return ifFitting(resolveParent(configured), configured, ConfigLimits.SOCKET_BYTES);
  }

  private static Path ifFitting(Path real, Path configured, int most) {
    return ConfigLimits.bytes(real.toString()) <= most ? real : configured;
  }

  /** Resolves the part of the path that exists. */
  private static Path resolve(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException _) {
      return resolveParent(path);
    }
  }

  private static Path resolveParent(Path path) {
    Path parent = path.getParent();
    return parent == null ? path : resolve(parent).resolve(path.getName(path.getNameCount() - 1));
  }
}
