package io.meshd.daemon.node.config;

import io.meshd.dataplane.sys.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reserves a data directory for this process, by a lock on {@code meshd.lock} in it, which holds
 * the process's PID in decimal. The kernel drops the lock with the process, so it never goes stale.
 */
public final class DataDirLock implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirLock.class);

  private final FileChannel channel;

  private DataDirLock(FileChannel channel) {
    this.channel = channel;
  }

  /**
   * Locks the directory, and creates it (mode 0700) where it is missing.
   *
   * @throws StartupException when it cannot be written or another meshd has locked it
   */
  public static DataDirLock take(Path dataDir) throws StartupException {
    try {
      if (!Files.isDirectory(dataDir)) {
        Files.createDirectories(
            dataDir,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      }
      return take(
          dataDir,
          PrivateFiles.open(
              dataDir.resolve("meshd.lock"),
              StandardOpenOption.CREATE,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE));
    } catch (IOException e) {
      throw new StartupException(
          "data directory " + dataDir + " cannot be written: " + StartupException.reason(e));
    }
  }

  private static DataDirLock take(Path dataDir, FileChannel channel)
      throws IOException, StartupException {
    try {
      if (channel.tryLock() != null) {
        writePid(channel);
        return new DataDirLock(channel);
      }
    } catch (OverlappingFileLockException e) {
      // this very process holds the lock; reported like any other holder
    } catch (IOException e) {
      channel.close();
      throw e;
    }
    ByteBuffer holder = ByteBuffer.allocate(20);
    channel.read(holder, 0);
    channel.close();
    throw new StartupException(
        "data directory %s is in use by another meshd (PID %s)"
            .formatted(dataDir, StandardCharsets.UTF_8.decode(holder.flip()).toString().strip()));
  }

  /** Writes the PID, which is only for the message of another meshd: the disk may be full. */
  private static void writePid(FileChannel channel) {
    ByteBuffer pid = StandardCharsets.UTF_8.encode(Long.toString(ProcessHandle.current().pid()));
    try {
      int length = pid.remaining();
      channel.write(pid, 0);
      channel.truncate(length);
    } catch (IOException e) {
      LOG.warn("cannot write the PID to meshd.lock: {}", e.getMessage());
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
