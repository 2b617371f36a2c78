package io.meshd.daemon.host.disk;

import io.meshd.api.SourceKind;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out whether a path of this node is local, is shared storage, or has no data. */
public final class PathKinds {
  private static final Logger LOG = LoggerFactory.getLogger(PathKinds.class);

  private static final Path OWN_MOUNTS = Path.of("/proc/self/mountinfo");

  /**
   * The Engine's mounts. An option such as systemd's {@code ProtectHome=} would show meshd a tmpfs
   * where the Engine has a disk, so a path is local if it is in either table.
   */
  private static final Path INIT_MOUNTS = Path.of("/proc/1/mountinfo");

  private final TimedFileCalls<SourceKind> calls;

  public PathKinds(Duration limit) {
    calls = new TimedFileCalls<>(limit);
  }

  /**
   * A path that does not exist has the kind of the directory in which it would be created. One that
   * cannot be examined in time is local.
   *
   * @param recursive whether the mounts below the path count too
   */
  public SourceKind of(String path, boolean recursive) throws InterruptedIOException {
    try {
      return calls.call(List.of(path, recursive), () -> examine(Path.of(path), recursive));
    } catch (InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      LOG.warn("cannot examine {}, so it counts as local storage: {}", path, e.getMessage());
      return SourceKind.DIRECTORY;
    }
  }

  private static SourceKind examine(Path path, boolean recursive) throws IOException {
    String real = resolve(path.toAbsolutePath()).toString();
    return SourceKind.ofPath(
        path, Collections.max(tables().stream().map(table -> in(table, real, recursive)).toList()));
  }

  /**
   * The number of names in the mount point of the path's file system, so 0 for the root file
   * system. It falls when that file system is unmounted. Has no time limit.
   */
  public static int mountDepth(Path path) throws IOException {
    String real = resolve(path.toAbsolutePath()).toString();
    return tables().stream()
        .flatMap(table -> Stream.ofNullable(table.containing(real)))
        .mapToInt(entry -> Path.of(entry.point()).getNameCount())
        .max()
        .orElse(0);
  }

  private static List<MountTable> tables() throws IOException {
    return List.of(
        MountTable.read(OWN_MOUNTS),
        MountTable.read(Files.exists(INIT_MOUNTS) ? INIT_MOUNTS : OWN_MOUNTS));
  }

  /** Resolves the symbolic links of the part that exists. Fails for a link without a target. */
  private static Path resolve(Path path) throws IOException {
    Path parent = path.getParent();
    // Only a lookup inside an automount point mounts it.
    if (Files.exists(path.resolve(".")) || Files.isSymbolicLink(path) || parent == null) {
      return path.toRealPath();
    }
    return resolve(parent).resolve(path.getFileName()).normalize();
  }

  static SourceKind in(MountTable mounts, String path, boolean recursive) {
    MountTable.Entry own = mounts.containing(path);
    // A root file system belongs to one node, even if it comes from the network.
    SourceKind kind =
        own == null || own.point().equals("/")
            ? SourceKind.DIRECTORY
            : SourceKind.ofFileSystem(own.type());
    if (kind.isLocal() || !recursive) {
      return kind;
    }
    Stream<SourceKind> below =
        mounts
            .below(path)
            .filter(entry -> !entry.point().startsWith("/proc/")) // has an autofs for binfmt_misc
            .map(entry -> SourceKind.ofFileSystem(entry.type()));
    return below.reduce(kind, BinaryOperator.maxBy(Comparator.naturalOrder()));
  }
}
