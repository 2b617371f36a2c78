package io.meshd.daemon.tasks.engine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * The files in /run after {@code meshd-docker-socket enable}:
 *
 * <pre>
 *   docker.sock -> meshd-docker.sock -> meshd's socket, or docker-engine.sock while meshd is stopped
 *   docker-engine.sock                  the Engine's socket, renamed
 * </pre>
 *
 * <p>The command can run at any time. meshd changes only the second link, so it can never replace
 * the only name of the Engine's socket.
 *
 * @param usual where clients expect the Engine's socket: {@code docker-socket} of meshd.yaml
 */
public record MovedSocket(Path usual) {
  private static final Path LINK = Path.of("meshd-docker.sock");
  private static final Path ENGINE = Path.of("docker-engine.sock");

  /** Whether the Engine's socket has made way for meshd's. */
  public boolean isMoved() {
    return isLink(usual, LINK);
  }

  /** Where the Engine listens now. */
  public Path engine() {
    return isMoved() ? moved() : usual;
  }

  /** Where the Engine listens after the move. */
  public Path moved() {
    return usual.resolveSibling(ENGINE);
  }

  /** Leads the clients of the usual path to a socket. */
  public void redirectTo(Path socket) throws IOException {
    Path link = usual.resolveSibling(LINK);
    // Relative, for containers that mount all of /run somewhere else.
    Path target = link.resolveSibling(".").toRealPath().relativize(socket.toRealPath());
    if (!isLink(link, target)) {
      Path next = link.resolveSibling("." + LINK);
      Files.deleteIfExists(next);
      Files.move(Files.createSymbolicLink(next, target), link, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private static boolean isLink(Path file, Path target) {
    try {
      return Files.isSymbolicLink(file) && Files.readSymbolicLink(file).equals(target);
    } catch (IOException _) {
      return false; // it has just been replaced
    }
  }
}
