package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.sys.PrivateFiles;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest state version that this node has applied, kept across restarts. After a restart a node
 * may first see older versions, from a cache or while a log is replayed. It can forward by them,
 * but must not start a task again that an old version lists, nor end one that it does not list yet.
 * After a boot this holds for every version until a manager confirms one: the node's tasks may have
 * been replaced or removed while it was off.
 */
final class SeenVersion {
  private static final Logger LOG = LoggerFactory.getLogger(SeenVersion.class);

  private final Path file;
  private String clusterId = "";
  private long version;

  /** The first version that was current since the boot; MAX_VALUE while there is none. */
  private final AtomicLong sinceBoot = new AtomicLong();

  /** Whether the file has the version. */
  private boolean written = true;

  /** The node's tasks in the version that was written last. */
  private @Nullable List<TaskRecord> writtenTasks;

  SeenVersion(Path file) throws IOException {
    this.file = file;
    try {
      String[] words = Files.readString(file).strip().split(" ", -1);
      if (words.length == 2) {
        clusterId = words[0];
        version = Long.parseLong(words[1]);
      }
    } catch (NoSuchFileException e) {
      // First start.
    } catch (CharacterCodingException | NumberFormatException _) {
      DurableFiles.setAside(file, file);
    }
  }

  /** Makes every version stale until {@link #onCurrent}: the machine has booted. Thread-safe. */
  void awaitCurrent() {
    sinceBoot.set(Long.MAX_VALUE);
  }

  /** Notes a version that a manager confirms; true if it was awaited. Thread-safe. */
  boolean onCurrent(long current) {
    return sinceBoot.compareAndSet(Long.MAX_VALUE, current);
  }

  boolean awaitsCurrent() {
    return sinceBoot.get() == Long.MAX_VALUE;
  }

  /**
   * True for a version older than the newest one seen; otherwise records the version. If that fails
   * on the disk, the next call tries again: only a restarted daemon needs the file. A version is
   * written only if the node's tasks have changed: a restarted daemon needs nothing else of it.
   *
   * @param own the node's tasks in that state
   */
  boolean isStale(ClusterState state, List<TaskRecord> own) {
    String id = state.clusterId();
    boolean known = id.equals(clusterId);
    if (state.version() < sinceBoot.get() || (known && state.version() < version)) {
      return true;
    }
    boolean news = !known || (state.version() > version && !own.equals(writtenTasks));
    clusterId = id;
    version = state.version();
    if (news || !written) {
      writtenTasks = own;
      write();
    }
    return false;
  }

  private void write() {
    // The file is renamed, not synced: a crash of the machine ends the tasks as well.
    Path next = file.resolveSibling(file.getFileName() + ".new");
    try {
      PrivateFiles.write(next, (clusterId + " " + version).getBytes(StandardCharsets.UTF_8));
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      written = true;
    } catch (IOException e) {
      if (written) {
        LOG.warn("cannot write the cluster state version to disk, will retry: {}", e.toString());
      }
      written = false;
    }
  }

  void forget() throws IOException {
    Files.deleteIfExists(file);
  }
}
