package io.meshd.daemon.raft;

import java.io.File;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the free disk space for the log. Every call asks the system, which takes about a
 * microsecond, because a disk may fill up within milliseconds.
 */
final class DiskSpace {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);

  private final File folder;
  private final long forRequests;
  private final long forWrites;
  private volatile boolean room = true;

  /**
   * @param forRequests free bytes required to accept new requests
   * @param forWrites free bytes required for a single write
   */
  DiskSpace(Path folder, long forRequests, long forWrites) {
    this.folder = folder.toFile();
    this.forRequests = forRequests;
    this.forWrites = forWrites;
  }

  /** Whether the next write could fail for lack of space. */
  boolean isFull() {
    return folder.getUsableSpace() < forWrites;
  }

  /** Whether there is space for new requests that write to the log. */
  synchronized boolean hasRoom() {
    boolean enough = folder.getUsableSpace() >= forRequests;
    if (enough != room) {
      room = enough;
      if (enough) {
        LOG.info("disk space for the Raft log is available again in {}", folder);
      } else {
        LOG.error("{}: no further changes are accepted", message());
      }
    }
    return room;
  }

  /** The last result of {@link #hasRoom}. */
  boolean hadRoom() {
    return room;
  }

  /** The refusal of a change for lack of space. */
  String message() {
    return "no space left for the Raft log in " + folder;
  }
}
