package io.meshd.daemon.host.disk;

import io.meshd.dataplane.sys.PrivateFiles;
import io.meshd.dataplane.sys.ThreadShortage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/**
 * Finds out whether a directory can be written to, without ever waiting for its disk. It writes
 * only on request and after a failure, so an idle node's disk stays idle. Thread-safe.
 */
public final class DiskProbe {
  private static final Duration INTERVAL = Duration.ofSeconds(3);
  private static final Duration HANG = Duration.ofSeconds(10);
  private static final int BYTES = 4096;

  private final Path directory;
  private long began = System.nanoTime();
  private boolean requested;
  private boolean writing;
  private String failure = "";

  public DiskProbe(Path directory) {
    this.directory = directory;
  }

  /** Lets one of the next calls of {@link #problem} start a write. */
  public synchronized void request() {
    requested = true;
  }

  /**
   * What is wrong with the disk, or empty. Call it regularly: it starts the writes that are due.
   */
  public synchronized String problem() {
    long elapsed = System.nanoTime() - began;
    if (writing && elapsed > HANG.toNanos()) {
      return "writes to " + directory + " hang";
    }
    if (!writing && (requested || !failure.isEmpty()) && elapsed > INTERVAL.toNanos()) {
      // On a hung disk, a virtual thread would block its carrier.
      ThreadShortage.runEventually("disk-probe", () -> finish(tryWrite(directory)));
      began = System.nanoTime();
      requested = false;
      writing = true;
    }
    return failure;
  }

  private synchronized void finish(String result) {
    failure = result;
    writing = false;
  }

  /** Writes and syncs a temporary file on this thread; returns why that failed, or empty. */
  public static String tryWrite(Path directory) {
    try (FileChannel file =
        PrivateFiles.open(
            directory.resolve(".probe"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE)) {
      file.write(ByteBuffer.allocate(BYTES));
      file.force(false);
      return "";
    } catch (IOException e) {
      String reason = e instanceof FileSystemException named ? named.getReason() : e.getMessage();
      return "cannot write to %s (%s)"
          .formatted(directory, reason == null ? e.getClass().getSimpleName() : reason);
    }
  }
}
