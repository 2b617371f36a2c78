package io.meshd.daemon.host.socket;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The process that holds a port in the calling thread's network namespace, found by {@link
 * SocketTable} and proc_pid_fd(5). A socket that is bound but does not listen is in no table and
 * not found.
 *
 * @param pid process id
 * @param name its comm, at most 15 characters
 */
public record PortHolder(long pid, String name) {
  /** {@code nginx (PID 812)}. */
  @Override
  public String toString() {
    return name + pidText(pid);
  }

  /** Whether a text names this process as a holder. */
  public static boolean namesThisProcess(String text) {
    return text.contains(pidText(ProcessHandle.current().pid()));
  }

  private static String pidText(long pid) {
    return " (PID " + pid + ")";
  }

  /**
   * Finds the process with a socket on a port; empty when there is none, or it cannot be told.
   *
   * @param protocol "tcp" or "udp"; both address families are searched
   */
  public static Optional<PortHolder> find(String protocol, int port) {
    return serving(protocol, null, port).or(() -> owner(table -> table.all(protocol), null, port));
  }

  /**
   * Finds the server on a port: a listening TCP socket, or an unconnected UDP socket.
   *
   * @param address only servers on this address, or on all addresses, are found; null for every
   *     server
   */
  public static Optional<PortHolder> serving(String protocol, @Nullable String address, int port) {
    return owner(table -> table.servers(protocol), address, port);
  }

  @FunctionalInterface
  private interface Listing {
    List<SocketTable.Entry> of(SocketTable table) throws IOException;
  }

  private static Optional<PortHolder> owner(Listing listing, @Nullable String address, int port) {
    Set<String> sockets = new HashSet<>();
    try {
      for (SocketTable.Entry entry : listing.of(SocketTable.ofThisThread())) {
        if (entry.port() == port && entry.inode() != 0 && isBoundTo(entry, address)) {
          sockets.add("socket:[" + entry.inode() + "]");
        }
      }
    } catch (IOException _) {
      return Optional.empty(); // callers report the taken port without its holder
    }
    return sockets.isEmpty() ? Optional.empty() : ownerOf(sockets);
  }

  private static boolean isBoundTo(SocketTable.Entry entry, @Nullable String address) {
    return address == null
        || entry.address().isAnyLocalAddress()
        || entry.address().equals(InetAddress.ofLiteral(address));
  }

  /**
   * Searches this process first: its socket holders have the same sockets, and lower PIDs once PIDs
   * have wrapped around. A holder also keeps a closed socket briefly, and counts as this process.
   *
   * @param sockets as the links of their descriptors read
   */
  private static Optional<PortHolder> ownerOf(Set<String> sockets) {
    Path self = Path.of("/proc", Long.toString(ProcessHandle.current().pid()));
    List<Path> processes = children(Path.of("/proc"));
    processes.remove(self);
    processes.addFirst(self);
    for (Path process : processes) {
      if (!Character.isDigit(process.getFileName().toString().charAt(0))) {
        continue;
      }
      for (Path descriptor : children(process.resolve("fd"))) {
        try {
          if (sockets.contains(Files.readSymbolicLink(descriptor).toString())) {
            return Optional.of(read(SocketKeeper.isOwnHolder(process) ? self : process));
          }
        } catch (IOException e) {
          // The descriptor or its process is gone.
        }
      }
    }
    return Optional.empty();
  }

  private static PortHolder read(Path process) throws IOException {
    return new PortHolder(
        Long.parseLong(process.getFileName().toString()),
        Files.readString(process.resolve("comm")).strip());
  }

  private static List<Path> children(Path directory) {
    List<Path> paths = new ArrayList<>();
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
      stream.forEach(paths::add);
    } catch (IOException | java.nio.file.DirectoryIteratorException e) {
      // The process has ended, or may not be read.
    }
    return paths;
  }
}
