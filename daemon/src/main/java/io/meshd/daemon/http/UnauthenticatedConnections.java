package io.meshd.daemon.http;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The connections of peers that are not authenticated yet, by source address, within {@link
 * ConnectionLimits}.
 *
 * <p>When the limit is reached, the source with the most connections loses its oldest one, and the
 * new one is admitted. So a flood evicts its own connections, never another source's, and a node
 * behind the same address still has the time for a handshake.
 *
 * <p>A source is an IPv4 address or an IPv6 /64, as an IPv6 host may use a whole /64. A member's
 * address is a source of its own, and keeps a few connections against a flood from any number of
 * sources. Thread-safe.
 *
 * @param <C> a connection
 */
final class UnauthenticatedConnections<C> {
  /** Sources without an open connection that are remembered for their rate. */
  private static final int MAX_IDLE_SOURCES = 4096;

  /** Connections of a member's address that do not count when the largest source is chosen. */
  private static final int MEMBER_RESERVE = 8;

  private final ConnectionLimits limits;
  private final Predicate<InetAddress> members;
  private final LongSupplier nanoTime;
  private final Map<Object, Source<C>> sources = new HashMap<>();

  /** Each connection's source: its address may become a member's while it is open. */
  private final Map<C, Source<C>> counted = new HashMap<>();

  private static final class Source<C> {
    final LinkedHashSet<C> open = new LinkedHashSet<>();
    boolean member;
    double tokens;
    long refilledAt;
  }

  /**
   * The decision on a new connection.
   *
   * @param refused why it is refused, or null
   * @param evicted the connection to close in its place, or null
   * @param why the reason for the eviction
   */
  record Admission<C>(
      @Nullable RefusalReason refused, @Nullable C evicted, @Nullable RefusalReason why) {}

  UnauthenticatedConnections(
      ConnectionLimits limits, Predicate<InetAddress> members, LongSupplier nanoTime) {
    this.members = members;
    this.limits = limits;
    this.nanoTime = nanoTime;
  }

  synchronized Admission<C> admit(C connection, InetAddress address) {
    boolean member = members.test(address);
    Source<C> source = source(member ? address : key(address));
    source.member = member;
    refill(source);
    if (source.tokens < 1) {
      return new Admission<>(RefusalReason.SOURCE_RATE, null, null);
    }
    source.tokens--;
    C evicted = null;
    RefusalReason why = null;
    if (source.open.size() >= limits.maxPerSource()) {
      evicted = takeOldest(source);
      why = RefusalReason.SOURCE_CROWD;
    } else if (counted.size() >= limits.maxUnauthenticated()) {
      evicted = takeOldest(largest());
      why = RefusalReason.CROWD;
    }
    source.open.add(connection);
    counted.put(connection, source);
    return new Admission<>(null, evicted, why);
  }

  /**
   * Removes a connection that was closed or authenticated. An authenticated one does not count
   * against its source's rate.
   */
  synchronized void remove(C connection, boolean authenticated) {
    Source<C> source = counted.remove(connection);
    if (source != null) {
      source.open.remove(connection);
      if (authenticated) {
        source.tokens = Math.min(limits.burst(), source.tokens + 1);
      }
    }
  }

  synchronized int size() {
    return counted.size();
  }

  private Source<C> source(Object key) {
    Source<C> source = sources.get(key);
    if (source == null) {
      if (sources.size() >= MAX_IDLE_SOURCES + limits.maxUnauthenticated()) {
        sources.values().removeIf(each -> each.open.isEmpty());
      }
      source = new Source<>();
      source.tokens = limits.burst();
      source.refilledAt = nanoTime.getAsLong();
      sources.put(key, source);
    }
    return source;
  }

  private void refill(Source<C> source) {
    long now = nanoTime.getAsLong();
    double more = (now - source.refilledAt) / 1e9 * limits.perSecond();
    source.tokens = Math.min(limits.burst(), source.tokens + more);
    source.refilledAt = now;
  }

  private Source<C> largest() {
    return sources.values().stream()
        .filter(source -> !source.open.isEmpty())
        .max(
            Comparator.comparingInt(
                source -> source.open.size() - (source.member ? MEMBER_RESERVE : 0)))
        .orElseThrow();
  }

  private C takeOldest(Source<C> source) {
    Iterator<C> each = source.open.iterator();
    C oldest = each.next();
    each.remove();
    counted.remove(oldest);
    return oldest;
  }

  private static Object key(InetAddress address) {
    return address instanceof Inet6Address
        ? ByteBuffer.wrap(Arrays.copyOf(address.getAddress(), 8))
        : address;
  }
}
