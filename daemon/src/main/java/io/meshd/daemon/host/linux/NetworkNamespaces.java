package io.meshd.daemon.host.linux;

import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Named network namespaces, bound to files in one folder as {@code ip netns} does. A namespace
 * needs no process to exist, and lives until it is removed.
 */
public final class NetworkNamespaces {
  private static final Path OWN = Path.of("/proc/self/ns/net");

  private final Path base;

  /** {@code base}: the folder, /run/meshd/netns. */
  public NetworkNamespaces(Path base) {
    this.base = base.toAbsolutePath();
  }

  public Path path(String name) {
    return base.resolve(name);
  }

  /** The words that run a command in the namespace when put before it; none for null. */
  public static List<String> enter(@Nullable Path netns) throws IOException {
    return netns == null ? List.of() : List.of(ToolRun.find("nsenter"), "--net=" + netns, "--");
  }

  /**
   * Runs a task on a new thread in a network namespace and waits for it. The task must not start or
   * wake other threads: they could stay in the namespace.
   *
   * @param netns null for the daemon's own
   */
  public static <T> T call(@Nullable Path netns, Callable<T> task) throws IOException {
    return Netns.callIo(netns, task);
  }

  private static IOException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return new IOException("interrupted while configuring a network namespace", e);
  }

  /** Whether a namespace is bound to the file. */
  public static boolean isBound(Path file) throws IOException {
    try {
      // All namespace files are on one file system of the kernel's.
      return Files.getAttribute(file, "unix:dev").equals(Files.getAttribute(OWN, "unix:dev"));
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /**
   * Makes the namespace, unless it exists.
   *
   * @return whether it was made now
   */
  public boolean ensure(String name) throws IOException {
    Path file = path(name);
    if (isBound(file)) {
      return false;
    }
    PrivateFiles.directory(base);
    if (!Files.exists(file)) {
      Files.createFile(file);
    }
    try {
      Netns.make(file);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
    return true;
  }

  /** Removes the namespace. The kernel deletes it and its devices when no process is left in it. */
  public void remove(String name) throws IOException {
    Path file = path(name);
    // A file can have several mounts, after two daemons started at the same time.
    while (isBound(file)) {
      Netns.remove(file);
    }
    Files.deleteIfExists(file);
  }

  /** Names of all files in the folder, bound or not. */
  public List<String> list() throws IOException {
    try (Stream<Path> files = Files.list(base)) {
      return files.map(f -> f.getFileName().toString()).sorted().toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }
}
