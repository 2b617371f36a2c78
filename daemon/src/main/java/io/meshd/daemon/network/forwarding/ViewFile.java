package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.state.RecordMap;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link StoredView} in a file system in memory, for the daemon that follows this one.
 *
 * <p>A thread writes each change, and then pauses {@value #PAUSE_FACTOR} times as long as the write
 * took. A change of a service ends the pause, so that a crash does not bring its earlier rules
 * back.
 *
 * <p>The file counts only together with a descriptor that the socket holder passes on. So it does
 * not after a long stop, during which the managers may have replaced the node's tasks, nor after a
 * version of meshd that did not update it. Thread-safe.
 */
public final class ViewFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ViewFile.class);

  private static final String MARKER = "forwarding-view";
  private static final int PAUSE_FACTOR = 30;
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Path file;
  private final String nodeId;
  private final SocketKeeper keeper;
  private final int marker;
  private final ControlLoop writer =
      new ControlLoop("view-file", "store the forwarding view", this::pauseAndWrite)
          .retryWith(Backoff.slow())
          .onPlatformThread();

  /** Used by the passes only. */
  private long nextWrite = System.nanoTime();

  private volatile @Nullable StoredView newest;

  /** Guarded by this. */
  private @Nullable StoredView written;

  /** Deletes a file that does not count. */
  public ViewFile(Path file, String nodeId, SocketKeeper keeper) throws IOException {
    this.file = file;
    this.nodeId = nodeId;
    this.keeper = keeper;
    marker =
        keeper.takeOr(
            MARKER,
            () -> {
              Files.deleteIfExists(file);
              return Errno.check(Libc.eventfd(0, Libc.O_CLOEXEC), "eventfd");
            });
    writer.start();
  }

  /** The previous daemon's view; null if there is none. */
  public @Nullable StoredView read() {
    try {
      StoredView view = StoredView.decode(Files.readAllBytes(file));
      return view.part().nodes().containsKey(nodeId) ? view : null;
    } catch (NoSuchFileException _) {
      return null;
    } catch (IOException | RuntimeException e) {
      LOG.warn(
          "cannot read {}, so forwarding waits for the cluster state: {}", file, e.getMessage());
      return null;
    }
  }

  /** Does not block. */
  public void keep(StoredView view) {
    StoredView before = newest;
    newest = view;
    if (before != null) {
      RecordMap.changes(
          before.part().services(),
          view.part().services(),
          (_, old, now) -> {
            if (old != null && now != null && !old.spec().equals(now.spec())) {
              writer.wakeUrgently();
            }
          });
    }
    if (!isSame(view, before)) {
      writer.wake();
    }
  }

  private static boolean isSame(StoredView view, @Nullable StoredView other) {
    return other != null
        && view.part().hasSameRecords(other.part())
        && view.notes().equals(other.notes());
  }

  private void pauseAndWrite() throws IOException, InterruptedException {
    writer.pause(Duration.ofNanos(nextWrite - System.nanoTime()));
    long began = System.nanoTime();
    write();
    long now = System.nanoTime();
    nextWrite = now + Math.min(PAUSE_FACTOR * (now - began), LONGEST_PAUSE_NANOS);
  }

  private synchronized void write() throws IOException {
    StoredView view = newest;
    if (view == null || isSame(view, written)) {
      return;
    }
    written = null;
    try {
      DurableFiles.write(file, out -> view.writeTo(out, nodeId));
    } catch (IOException e) {
      Files.deleteIfExists(file); // its rules may be outdated
      throw new IOException("cannot write " + file + ": " + e.getMessage(), e);
    }
    written = view;
  }

  /** Leaves no view to the next daemon. Call it after the last {@link #keep}. */
  public synchronized void delete() throws IOException {
    newest = null;
    keeper.drop(MARKER);
    Files.deleteIfExists(file);
  }

  /** Writes the last view now. */
  public void flush() {
    writer.finish();
    try {
      write();
    } catch (IOException e) {
      LOG.warn("{}", e.getMessage());
    }
  }

  /** Call it after the socket holder has been started for the last time. */
  @Override
  public void close() {
    flush();
    Libc.close(marker);
  }
}
