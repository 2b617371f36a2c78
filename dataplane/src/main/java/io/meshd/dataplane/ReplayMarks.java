package io.meshd.dataplane;

/**
 * The highest number that has arrived in each epoch of the encrypted networks. The replay windows
 * do not survive a reboot; with saved marks, a node still refuses all datagrams up to them. A
 * sender's numbers only rise, so outdated marks never refuse a new datagram. Thread-safe.
 */
public interface ReplayMarks {
  /** The present marks, which hold no secret; empty if there are none. Works after a close too. */
  byte[] save();

  /**
   * Refuses the datagrams up to saved marks from now on.
   *
   * @return false if the bytes are corrupt, and so were ignored
   */
  boolean restore(byte[] saved);
}
