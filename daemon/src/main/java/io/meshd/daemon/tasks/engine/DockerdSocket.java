package io.meshd.daemon.tasks.engine;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds out that dockerd was stopped where its socket is left. With the unit {@code docker.socket},
 * the socket is systemd's, and a connection to it starts dockerd. A user who has stopped dockerd
 * does not want that. A connection while dockerd stops does it too: dockerd first ceases to listen,
 * then ends its containers, and systemd finds the connection waiting.
 *
 * <p>dockerd listens while it has a descriptor of the socket. It takes a socket of systemd only as
 * the process that systemd has started for it (sd_listen_fds(3)), so it is one of systemd's
 * children. A socket that dockerd has opened itself ends with it, and a connection starts nothing.
 *
 * <p>Another engine never counts as stopped, because some end by themselves when nobody uses them.
 * Neither does a dockerd that cannot be found in this way.
 */
final class DockerdSocket {
  /**
   * The IDs of systemd's children, each with a space after it. The kernel may leave some out while
   * others end (proc(5)); the next look finds them.
   */
  static final Path CHILDREN = Path.of("/proc/1/task/1/children");

  private static final Path PROC = Path.of("/proc");

  /** All unix sockets: {@code Num RefCount Protocol Flags Type St Inode Path}. */
  private static final Path SOCKETS = Path.of("/proc/self/net/unix");

  /** The flag of a listening socket, __SO_ACCEPTCON. */
  private static final String LISTENING = "00010000";

  /** dockerd opens its sockets before all else, so their descriptors have low numbers. */
  private static final int MOST_DESCRIPTORS = 64;

  /** That by which dockerd last listened. Guarded by the class: a process has one Engine. */
  private static @Nullable Descriptor lastSeen;

  private DockerdSocket() {}

  /**
   * A descriptor of a socket.
   *
   * @param path below /proc
   * @param socket what it links to, {@code socket:[INODE]}
   */
  private record Descriptor(Path path, String socket) {
    boolean isOpen() {
      return socket.equals(target(path));
    }
  }

  /**
   * Whether dockerd has listened on the socket, and only others have it open now.
   *
   * @param socket the Engine's
   * @param children as {@link #CHILDREN}
   */
  static synchronized boolean isAbandoned(MovedSocket socket, Path children) {
    Descriptor before = lastSeen;
    if (before != null && before.isOpen()) {
      return false;
    }
    List<Path> processes = processes(children);
    if (before == null && processes.isEmpty()) {
      return false;
    }
    Set<String> listening = listening(socket);
    Descriptor now = find(listening, processes);
    if (now != null) {
      lastSeen = now;
      return false;
    }
    // A second socket at the path belongs to an engine that was started there since.
    return before != null && listening.equals(Set.of(before.socket()));
  }

  /** The sockets that listen at a path, as links of descriptors name them. */
  private static Set<String> listening(MovedSocket socket) {
    Set<String> found = new HashSet<>();
    try {
      // The path as it was bound: the file may have been moved, and /var/run is a link to /run.
      Path file = socket.engine().toRealPath();
      String real =
          (socket.isMoved() ? file.resolveSibling(socket.usual().getFileName()) : file).toString();
      List<String> names = List.of(socket.usual().toString(), real, "/var" + real);
      for (String line : Files.readAllLines(SOCKETS, StandardCharsets.ISO_8859_1)) {
        if (names.contains(line.substring(line.indexOf(" /") + 1))) {
          String[] field = line.split(" +", 8);
          if (field[3].equals(LISTENING)) {
            found.add("socket:[" + field[6] + "]");
          }
        }
      }
    } catch (IOException _) {
      // The socket has just been removed.
    }
    return found;
  }

  /** The folders of the children that are named dockerd. */
  private static List<Path> processes(Path children) {
    List<Path> found = new ArrayList<>();
    for (String id : read(children).split(" ", -1)) {
      Path process = PROC.resolve(id);
      if (read(process.resolve("comm")).equals("dockerd\n")) {
        found.add(process);
      }
    }
    return found;
  }

  /** Reads a file of a process; empty if the process has ended. */
  private static String read(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      return "";
    }
  }

  /** Looks for one of the sockets among the descriptors of processes. */
  private static @Nullable Descriptor find(Set<String> sockets, List<Path> processes) {
    for (Path process : processes) {
      Path descriptors = process.resolve("fd");
      for (int i = 3; i < MOST_DESCRIPTORS; i++) {
        Path path = descriptors.resolve(Integer.toString(i));
        String target = target(path);
        if (sockets.contains(target)) {
          return new Descriptor(path, target);
        }
      }
    }
    return null;
  }

  /** Reads the link of a descriptor; empty if it is closed, or may not be read. */
  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException _) {
      return "";
    }
  }
}
