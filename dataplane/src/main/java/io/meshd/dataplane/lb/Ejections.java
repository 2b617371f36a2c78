package io.meshd.dataplane.lb;

import java.util.ArrayList;
import java.util.List;

/**
 * The ejections of one backend, by protocol and port, since it may refuse one port and accept
 * another, or refuse a port only over IPv6. At most {@link #MOST}, so that trying all ports costs
 * no memory: a further one replaces the one that ends first. Thread-safe; lookups allocate nothing.
 */
final class Ejections {
  static final int MOST = 16;

  private static final int TCP = 6;
  private static final int UDP = 17;
  private static final Entry[] NONE = {};

  private volatile Entry[] all = NONE;

  /** {@code port}: by {@link #port}. */
  private record Entry(int port, Ejection ejection) {}

  /**
   * Combines protocol and port to one key.
   *
   * @param protocol protocol number as in flows, which differs between IPv4 and IPv6
   */
  static int port(int protocol, int port) {
    return protocol << Short.SIZE | (port & 0xffff);
  }

  boolean isEjected(int port, long nowMillis) {
    for (Entry entry : all) {
      if (entry.port == port) {
        return entry.ejection.isEjected(nowMillis);
      }
    }
    return false;
  }

  /** Whether any port is ejected. */
  boolean isAnyEjected(long nowMillis) {
    for (Entry entry : all) {
      if (entry.ejection.isEjected(nowMillis)) {
        return true;
      }
    }
    return false;
  }

  /**
   * The ports that {@linkplain Ejection#keepsFailing keep failing}, such as 80/tcp. IPv6 is left
   * out: many servers refuse it, and their clients then use IPv4.
   */
  List<String> failingPorts(long nowMillis) {
    List<String> ports = new ArrayList<>();
    for (Entry entry : all) {
      int protocol = entry.port >>> Short.SIZE;
      if (entry.ejection.keepsFailing(nowMillis) && (protocol == TCP || protocol == UDP)) {
        ports.add((entry.port & 0xffff) + (protocol == TCP ? "/tcp" : "/udp"));
      }
    }
    return ports;
  }

  /**
   * Records a failed connection to a port.
   *
   * @return whether the port is ejected from now on
   */
  synchronized boolean failed(int port, long nowMillis) {
    Entry[] now = all;
    for (Entry entry : now) {
      if (entry.port == port) {
        return entry.ejection.failed(nowMillis);
      }
    }
    Entry added = new Entry(port, new Ejection());
    boolean out = added.ejection.failed(nowMillis);
    int place = now.length < MOST ? now.length : firstToEnd(now);
    Entry[] next = new Entry[Math.min(MOST, now.length + 1)];
    System.arraycopy(now, 0, next, 0, now.length);
    next[place] = added;
    all = next;
    return out;
  }

  private static int firstToEnd(Entry[] ejections) {
    int first = 0;
    for (int i = 1; i < ejections.length; i++) {
      if (ejections[i].ejection.untilMillis() - ejections[first].ejection.untilMillis() < 0) {
        first = i;
      }
    }
    return first;
  }

  /** Records a successful connection to a port. */
  void connected(int port) {
    for (Entry entry : all) {
      if (entry.port == port) {
        entry.ejection.connected();
      }
    }
  }

  /** Forgets all ejections, when another task gets the address. */
  synchronized void reset() {
    all = NONE;
  }
}
