package io.meshd.dataplane.switching;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.wire.Ipv4Header;
import java.lang.foreign.MemorySegment;
import java.util.function.IntConsumer;

/**
 * Records which end has opened the flows of this node's endpoints, also on networks without a
 * policy, so that a later rule cuts exactly the flows that it forbids. The loops and the BPF
 * programs ({@code flowcache.DirectionProgram}) write the same memory, without locks.
 *
 * <pre>
 * clock      twice the seconds for which daemons have run (4)
 * datagrams  an entry for each flow other than TCP and ICMP; its bit: the higher end opened it
 * TCP ports  an entry for each port that accepts connections (bit set), or that connects although
 *            it does not {@linkplain #looksLikeClient look like a client's}; they do not expire
 *
 * entry      32 bits of the hash (for TCP 16, and the port) | the clock at its last use, plus the bit
 * </pre>
 *
 * <p>A new entry replaces the oldest of its set. All endpoints share the sets, so the flows that a
 * policy depends on are also in {@link OutboundFlows}.
 */
public final class FlowDirections {
  /** The first of Linux's default ephemeral ports. */
  public static final int EPHEMERAL = 32_768;

  /** Idle time after which a flow other than TCP has ended, as in Linux's conntrack. */
  static final int IDLE_SECONDS = 120;

  private static final int SECOND = 2;
  public static final int IDLE = IDLE_SECONDS * SECOND;
  public static final int HASH_FACTOR = 0x61c8_8647;
  public static final int SET_BYTES = 4 * Long.BYTES;
  public static final int CLOCK = 0;
  public static final Region DATAGRAMS = new Region(64, 1 << 14);
  public static final Region TCP_PORTS = new Region(DATAGRAMS.end(), 1 << 11);
  public static final int BYTES = TCP_PORTS.end();

  /** A part of the memory; {@code sets} is a power of two. */
  public record Region(int offset, int sets) {
    int end() {
      return offset + sets * SET_BYTES;
    }
  }

  private final MemorySegment stored;
  private volatile MemorySegment memory;
  private boolean shared;

  /**
   * @param stored {@link #BYTES} of zeros, or as an earlier process left them
   */
  FlowDirections(MemorySegment stored) {
    this.stored = stored;
    memory = stored;
    if (clock(stored) == 0) {
      stored.set(JAVA_INT, CLOCK, IDLE + SECOND); // so that empty entries have expired
    }
  }

  /** Moves the records into the memory of the BPF programs, before those get frames. */
  void moveTo(MemorySegment programs) {
    memory = programs.copyFrom(stored);
    shared = true;
  }

  /** The reverse of {@link #moveTo}. */
  void moveBack() {
    if (shared) {
      memory = stored.copyFrom(memory);
      shared = false;
    }
  }

  /** Advances the clock by a second, and copies the programs' memory for the next process. */
  void tick() {
    MemorySegment m = memory;
    m.set(JAVA_INT, CLOCK, clock(m) + SECOND);
    if (shared) {
      stored.copyFrom(m);
    }
  }

  /** One end of a flow. An endpoint's IPv4 address stands for all its addresses. */
  static long end(int ip, int port) {
    return Integer.toUnsignedLong(ip) << Short.SIZE | (port & 0xffff);
  }

  /** Renews a datagram's flow, or opens it. */
  void datagram(int vni, int protocol, long from, long to) {
    MemorySegment m = memory;
    long hash = hash(vni, protocol, Math.min(from, to), Math.max(from, to));
    long at = find(m, DATAGRAMS, hash);
    long entry = m.get(JAVA_LONG, at);
    write(m, at, hash, isOpen(m, entry, hash) ? bit(entry) : from > to);
  }

  /** Whether these ends have a flow of datagrams that the client has opened. */
  boolean opened(int vni, int protocol, long client, long server) {
    MemorySegment m = memory;
    long hash = hash(vni, protocol, Math.min(client, server), Math.max(client, server));
    long entry = m.get(JAVA_LONG, find(m, DATAGRAMS, hash));
    return isOpen(m, entry, hash) && bit(entry) == (client > server);
  }

  /** Records a SYN of an endpoint of this node, which {@code accepts} if it has ACK too. */
  void syn(int vni, long from, long to, boolean accepts) {
    MemorySegment m = memory;
    long hash = portHash(vni, from);
    long at = find(m, TCP_PORTS, hash);
    if (accepts || !looksLikeClient(from, to) || isOf(m.get(JAVA_LONG, at), hash)) {
      write(m, at, hash, accepts);
    }
  }

  /** Whether an endpoint of this node is the client of a TCP connection. */
  boolean isClient(int vni, long own, long peer) {
    MemorySegment m = memory;
    long hash = portHash(vni, own);
    long entry = m.get(JAVA_LONG, find(m, TCP_PORTS, hash));
    return isOf(entry, hash) ? !bit(entry) : looksLikeClient(own, peer);
  }

  /** Visits the TCP ports on which endpoints have accepted connections. */
  void forEachAccepted(IntConsumer visitor) {
    for (long entry : memory.asSlice(TCP_PORTS.offset).toArray(JAVA_LONG)) {
      if (bit(entry)) {
        visitor.accept(port(entry >>> Integer.SIZE));
      }
    }
  }

  /** Nearly all clients have such ports, so they need no entries. */
  private static boolean looksLikeClient(long own, long peer) {
    return port(own) >= EPHEMERAL || port(own) > port(peer);
  }

  private static int port(long end) {
    return (int) (end & 0xffff);
  }

  private static long portHash(int vni, long end) {
    long hash = hash(vni, Ipv4Header.PROTOCOL_TCP, end, 0);
    return (hash & 0xffff_0000_ffff_ffffL) | (long) port(end) << Integer.SIZE;
  }

  private static long hash(int vni, int protocol, long low, long high) {
    return mix(mix(low * HASH_FACTOR + ((long) vni << Byte.SIZE) + protocol) + high);
  }

  private static long mix(long value) {
    long h = value * HASH_FACTOR;
    h = (h ^ h >>> Integer.SIZE) * HASH_FACTOR;
    return h ^ h >>> Integer.SIZE;
  }

  /** The offset of the hash's entry, or else of the oldest of its set. */
  private static long find(MemorySegment m, Region region, long hash) {
    long set = region.offset + (hash & (region.sets - 1)) * SET_BYTES;
    long oldest = set;
    int oldestUse = Integer.MAX_VALUE;
    for (int i = 0; i < SET_BYTES; i += Long.BYTES) {
      long entry = m.get(JAVA_LONG, set + i);
      if (isOf(entry, hash)) {
        return set + i;
      }
      if ((int) entry < oldestUse) {
        oldestUse = (int) entry;
        oldest = set + i;
      }
    }
    return oldest;
  }

  /** Writes only a change, because each write invalidates the caches of other CPUs. */
  private static void write(MemorySegment m, long at, long hash, boolean bit) {
    long entry = (hash & 0xffff_ffff_0000_0000L) + clock(m) + (bit ? 1 : 0);
    if (m.get(JAVA_LONG, at) != entry) {
      m.set(JAVA_LONG, at, entry);
    }
  }

  private static boolean isOpen(MemorySegment m, long entry, long hash) {
    return isOf(entry, hash) && (int) entry + IDLE >= clock(m);
  }

  private static boolean isOf(long entry, long hash) {
    return (entry ^ hash) >>> Integer.SIZE == 0;
  }

  private static boolean bit(long entry) {
    return (entry & 1) != 0;
  }

  private static int clock(MemorySegment m) {
    return m.get(JAVA_INT, CLOCK);
  }
}
