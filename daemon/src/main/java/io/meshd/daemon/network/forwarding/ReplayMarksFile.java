package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.dataplane.ReplayMarks;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link ReplayMarks} on disk, so that recorded datagrams of encrypted networks cannot be
 * replayed after a reboot. A thread writes them when they have changed, and at the end. Forwarding
 * does not wait for it, so a power loss forgets the datagrams since the last write. A node without
 * encrypted traffic has no file.
 */
public final class ReplayMarksFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplayMarksFile.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /** How long a daemon that stops waits for a slow disk. */
  private static final Duration LAST_WRITE_LIMIT = Duration.ofSeconds(2);

  private final Path file;
  private final ControlLoop writer;
  private @Nullable ReplayMarks marks;

  /** The content of the file. Used by the passes only, once they have started. */
  private byte[] written = new byte[0];

  public ReplayMarksFile(Path file) {
    this(file, INTERVAL);
  }

  ReplayMarksFile(Path file, Duration interval) {
    this.file = file;
    writer =
        new ControlLoop("replay-marks", "store the replay protection", this::write)
            .every(interval)
            .retryWith(Backoff.slow())
            .atEnd(this::write)
            .onPlatformThread();
  }

  /** Restores the marks and keeps them from now on. Call it before the first tables apply. */
  public void start(ReplayMarks of) {
    marks = of;
    try {
      written = Files.readAllBytes(file);
      if (!of.restore(written)) {
        throw new IOException("it is corrupt");
      }
    } catch (NoSuchFileException _) {
      // The node has had no encrypted traffic.
    } catch (IOException e) {
      LOG.warn(
          "cannot read {}, so encrypted packets from before the boot can be replayed once: {}",
          file,
          e.getMessage());
    }
    writer.start();
  }

  private void write() throws IOException {
    byte[] now = Objects.requireNonNull(marks).save();
    if (!Arrays.equals(now, written)) {
      DurableFiles.write(file, now);
      written = now;
    }
  }

  /** Begins the last write, and does not wait: a daemon that follows has the windows in memory. */
  @Override
  public void close() {
    writer.stop();
  }

  /** Closes, and waits a short time for the last write. */
  public void finish() {
    if (!writer.finish(LAST_WRITE_LIMIT)) {
      LOG.warn("cannot write {} in time: the disk is slow", file);
    }
  }

  /** For a node that leaves its cluster. */
  public void delete() throws IOException {
    finish();
    DurableFiles.delete(file);
  }
}
