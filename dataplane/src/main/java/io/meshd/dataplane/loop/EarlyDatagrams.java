package io.meshd.dataplane.loop;

import io.meshd.dataplane.IpAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds VXLAN datagrams whose sender this node does not know yet. Nodes learn of a new task at
 * slightly different times, so the task's first packet may arrive before the tables that allow it.
 * Without this queue, a TCP client would repeat its SYN a second later, and a UDP datagram would be
 * lost.
 *
 * <p>Holding a datagram allows nothing: the switch checks it later like any other. Used by one
 * loop.
 */
final class EarlyDatagrams {
  private static final int CAPACITY = 256;

  /** A task that sends much from its start leaves room for the others. */
  private static final int PER_SENDER = 64;

  /** Fits a jumbo frame. Larger datagrams are joined segments, which begin no connection. */
  private static final int LARGEST = 9_216;

  /** {@link Datagram#frameLength} of a datagram that is still encrypted. */
  static final int SEALED = -1;

  /**
   * A copy of a datagram, from its VXLAN header on.
   *
   * @param sender the inner source MAC, or the VTEP's key while the frame is encrypted
   * @param endNanos when its time is over, by {@link System#nanoTime}
   * @param ecn the ECN field of its outer header
   * @param frameLength length of the frame in clear, or {@link #SEALED}
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared or changed
  record Datagram(
      IpAddress vtep, long sender, long endNanos, int ecn, byte[] bytes, int frameLength) {
    boolean hasExpired(long nowNanos) {
      return nowNanos - endNanos >= 0;
    }
  }

  /** Oldest first. */
  private final List<Datagram> held = new ArrayList<>();

  private final Duration limit;
  private volatile boolean empty = true;

  /** {@code limit}: how long a datagram waits. */
  EarlyDatagrams(Duration limit) {
    this.limit = limit;
  }

  /** The {@link Datagram#endNanos} of a datagram that arrives now. */
  long endFrom(long nowNanos) {
    return nowNanos + limit.toNanos();
  }

  /** Whether a datagram fits. Allocates nothing, because a flood of forged ones asks for each. */
  boolean hasRoom(long sender, int length) {
    if (length > LARGEST || held.size() == CAPACITY) {
      return false;
    }
    int ofSender = 0;
    for (int i = 0; i < held.size(); i++) {
      if (held.get(i).sender() == sender) {
        ofSender++;
      }
    }
    return ofSender < PER_SENDER;
  }

  /** Adds a datagram for which there is room. */
  void add(Datagram datagram) {
    held.add(datagram);
    empty = false;
  }

  /** On any thread. */
  boolean isEmpty() {
    return empty;
  }

  /** Removes and returns all datagrams, oldest first. */
  List<Datagram> takeAll() {
    return take(held.size());
  }

  /** Removes and returns the datagrams whose time is over. */
  List<Datagram> takeExpired(long nowNanos) {
    int expired = 0;
    while (expired < held.size() && held.get(expired).hasExpired(nowNanos)) {
      expired++;
    }
    return take(expired);
  }

  private List<Datagram> take(int count) {
    if (count == 0) {
      return List.of();
    }
    List<Datagram> oldest = held.subList(0, count);
    List<Datagram> taken = List.copyOf(oldest);
    oldest.clear();
    empty = held.isEmpty();
    return taken;
  }
}
