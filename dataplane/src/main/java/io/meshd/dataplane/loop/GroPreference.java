package io.meshd.dataplane.loop;

/**
 * Chooses which datagrams the kernel coalesces (GRO) on a node with the fast path. VXLAN's port has
 * one owner: a VXLAN device coalesces the TCP segments in plaintext datagrams, and a socket
 * coalesces encrypted datagrams. Plaintext stays on the fast path with either, and is then still
 * faster than in userspace. So encrypted traffic wins as soon as it is a notable part of the load.
 */
final class GroPreference {
  /** With fewer datagrams a second, there is nothing to coalesce. */
  private static final long BUSY = 2000;

  /** Each change of the owner may reorder a few datagrams, so the way back is slow. */
  private static final int SECONDS_TO_RETURN = 5;

  private long lastEncrypted;
  private long lastPlain;
  private int plainSeconds;
  private boolean encrypted;

  /** Takes the totals of received datagrams; to be called every second. */
  void count(long encryptedTotal, long plainTotal) {
    long sealed = encryptedTotal - lastEncrypted;
    long plain = plainTotal - lastPlain;
    lastEncrypted = encryptedTotal;
    lastPlain = plainTotal;
    if (sealed >= BUSY && sealed * 16 >= plain) {
      encrypted |= sealed * 4 >= plain;
      plainSeconds = 0;
    } else if (encrypted && plain >= BUSY && ++plainSeconds >= SECONDS_TO_RETURN) {
      encrypted = false;
    }
  }

  boolean prefersEncrypted() {
    return encrypted;
  }
}
