package io.meshd.dataplane.sys;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates files and directories for their owner alone, and gives that mode to those that an earlier
 * version has left open. The umask cannot do this, because tasks would inherit it.
 */
public final class PrivateFiles {
  private static final Logger LOG = LoggerFactory.getLogger(PrivateFiles.class);
  private static final Set<PosixFilePermission> FILE = PosixFilePermissions.fromString("rw-------");
  private static final Set<PosixFilePermission> DIRECTORY =
      PosixFilePermissions.fromString("rwx------");

  private PrivateFiles() {}

  /** Creates a directory with mode 0700. Missing ones above it get the usual mode. */
  public static Path directory(Path directory) throws IOException {
    restrict(Files.createDirectories(directory), DIRECTORY);
    return directory;
  }

  /** Opens a file with mode 0600. */
  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    if (Files.isRegularFile(file)) {
      restrict(file, FILE);
    }
    return FileChannel.open(file, Set.of(options), PosixFilePermissions.asFileAttribute(FILE));
  }

  /** Replaces the content of a file with mode 0600, without waiting for the disk. */
  public static void write(Path file, byte[] content) throws IOException {
    open(file, CREATE, WRITE).close();
    Files.write(file, content); // unlike a channel, it also works on an interrupted thread
  }

  private static void restrict(Path path, Set<PosixFilePermission> mode) {
    try {
      if (!mode.containsAll(Files.getPosixFilePermissions(path))) {
        Files.setPosixFilePermissions(path, mode);
      }
    } catch (IOException e) {
      LOG.warn(
          "other users may be able to read {}: cannot change its mode: {}", path, e.toString());
    }
  }
}
