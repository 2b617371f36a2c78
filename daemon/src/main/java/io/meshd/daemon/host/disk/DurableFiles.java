package io.meshd.daemon.host.disk;

import io.meshd.api.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes files for root alone (0600) so that a crash leaves the old or the new content, whole. */
public final class DurableFiles {
  private static final Logger LOG = LoggerFactory.getLogger(DurableFiles.class);

  private DurableFiles() {}

  /** A file can be read, but does not have the expected JSON. */
  public static final class CorruptFileException extends IOException {
    private static final long serialVersionUID = 1L;

    CorruptFileException(Path file, @Nullable IOException cause) {
      super(file + " is corrupt", cause);
    }
  }

  /** Replaces a file, and makes its folder. Returns when content and name are on the disk. */
  public static void write(Path file, byte[] content) throws IOException {
    write(file, out -> out.write(content));
  }

  /** Writes the content of a file, and leaves the stream open. */
  @FunctionalInterface
  public interface Content {
    void writeTo(OutputStream out) throws IOException;
  }

  /** The same for content that is too large to hold in memory. */
  public static void write(Path file, Content content) throws IOException {
    DiskThreads.run(() -> replace(file, content));
  }

  private static void replace(Path file, Content content) throws IOException {
    Path folder = folderOf(file);
    createFolder(folder);
    Path next = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(next);
    try (FileChannel channel =
        FileChannel.open(
            next,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      content.writeTo(Channels.newOutputStream(channel));
      channel.force(true);
    } catch (IOException e) {
      Files.deleteIfExists(next); // it may be what fills the file system
      throw e;
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    sync(folder);
  }

  /** Makes a folder, and those above it, for root alone. */
  public static void createFolder(Path folder) throws IOException {
    Files.createDirectories(
        folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
  }

  /** Deletes a file, and waits until its name is gone from the disk. */
  public static void delete(Path file) throws IOException {
    DiskThreads.run(
        () -> {
          if (Files.deleteIfExists(file)) {
            sync(folderOf(file));
          }
        });
  }

  /** Renames a file within its directory, and waits until the new name is on the disk. */
  public static void rename(Path file, String name) throws IOException {
    DiskThreads.run(
        () -> {
          Files.move(file, file.resolveSibling(name), StandardCopyOption.ATOMIC_MOVE);
          sync(folderOf(file));
        });
  }

  /** Deletes a folder with everything in it; without effect if it is missing. */
  public static void deleteFolder(Path folder) throws IOException {
    DiskThreads.run(() -> deleteTree(folder));
  }

  private static void deleteTree(Path folder) throws IOException {
    List<Path> all;
    try (Stream<Path> files = Files.walk(folder)) {
      all = files.sorted(Comparator.reverseOrder()).toList();
    } catch (NoSuchFileException e) {
      return;
    }
    for (Path file : all) {
      Files.deleteIfExists(file);
    }
  }

  /** Reads what {@link #write} has stored as JSON; null if the file is missing. */
  public static <T> @Nullable T read(Path file, Class<T> type) throws IOException {
    byte[] content;
    try {
      content = Files.readAllBytes(file);
    } catch (NoSuchFileException e) {
      return null;
    }
    T value;
    try {
      value = Json.MAPPER.readValue(content, type);
    } catch (IOException e) {
      throw new CorruptFileException(file, e);
    }
    if (value == null) {
      throw new CorruptFileException(file, null);
    }
    return value;
  }

  /**
   * Like {@link #read}, for content that the node can do without: a corrupt file counts as missing.
   */
  public static <T> @Nullable T readOrSetAside(Path file, Class<T> type) throws IOException {
    try {
      return read(file, type);
    } catch (CorruptFileException _) {
      setAside(file, file);
      return null;
    }
  }

  /** Moves a corrupt file to {@code name} with the suffix .corrupt, and logs that. */
  public static void setAside(Path file, Path name) throws IOException {
    Path kept = Path.of(name + ".corrupt");
    Files.move(file, kept, StandardCopyOption.REPLACE_EXISTING);
    LOG.error("{} is corrupt: moved it to {} and continuing without it", file, kept);
  }

  private static Path folderOf(Path file) {
    Path folder = file.toAbsolutePath().getParent();
    if (folder == null) {
      throw new IllegalArgumentException(file + " is not a file");
    }
    return folder;
  }

  private static void sync(Path folder) throws IOException {
    try (FileChannel channel = FileChannel.open(folder, Set.of(StandardOpenOption.READ))) {
      channel.force(true);
    }
  }
}
