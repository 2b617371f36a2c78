package io.meshd.dataplane.underlay;

import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Iovecs;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.MessageHeaders;
import io.meshd.dataplane.vxlan.VxlanOverhead;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects datagrams and sends them with few system calls. Consecutive datagrams of one size to one
 * VTEP, with one ECN field, become one message that the kernel cuts (UDP_SEGMENT); the last one may
 * be smaller. The messages leave together (sendmmsg) on {@link #flush}, without room, or when the
 * source port changes.
 *
 * <p>A datagram is one or two pieces of memory that must not change before the flush. With two
 * pieces, the first is a header in {@link #headers()}. If the device cannot checksum, the kernel
 * refuses to cut with EIO; each datagram is then a message of its own for a minute. If the
 * underlay's MTU has fallen, the error is EINVAL; the datagrams are then sent singly, and
 * fragmented by the kernel until the prober has found the path's new MTU.
 *
 * <p>Owned by one loop.
 */
public final class UnderlaySender {
  private static final Logger LOG = LoggerFactory.getLogger(UnderlaySender.class);

  private static final long NOT_CUTTING_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Most datagrams of one batch. */
  private static final int CAPACITY = 256;

  /** Bytes for one header: VXLAN, Ethernet, and IPv4 and TCP with all options, rounded up. */
  public static final int HEADER_ROOM = 160;

  private final int[] sockets;
  private final int port;
  private final LoopCounters counters;
  private final MemorySegment headers = Arena.ofAuto().allocate((long) CAPACITY * HEADER_ROOM, 64);
  private final Iovecs iovecs = new Iovecs(2 * CAPACITY);
  private final OuterAddresses addresses;
  private final MessageHeaders messages;
  private final int[] segmentsOf = new int[CAPACITY];
  private final int[] firstIovecOf = new int[CAPACITY];
  private final int[] ecnOf = new int[CAPACITY];
  private final MessageHeaders single;

  private boolean cutting = true;
  private long notCuttingSince;
  private boolean warned;
  private int socket;
  private int datagramCount;
  private int iovecCount;
  private int messageCount;
  private int ecn;

  // The last message, to which datagrams may still be added.
  private int lastVtep;
  private int lastSegmentSize;
  private int lastPieces;
  private int lastSegments;
  private int lastBytes;
  private boolean lastOpen;

  UnderlaySender(int[] sockets, int port, OuterAddresses addresses, LoopCounters counters) {
    this.sockets = sockets;
    this.port = port;
    this.addresses = addresses;
    messages = new MessageHeaders(CAPACITY, addresses.ipv6());
    single = new MessageHeaders(1, addresses.ipv6());
    this.counters = counters;
  }

  /** Memory for headers, to be written at the offset that {@link #prepare} returns. */
  public MemorySegment headers() {
    return headers;
  }

  /**
   * Makes room for one datagram of this flow; may flush.
   *
   * @return offset in {@link #headers()} of {@link #HEADER_ROOM} bytes for its header
   */
  public long prepare(int flowHash) {
    int chosen = sockets[flowHash & sockets.length - 1];
    if (chosen != socket || datagramCount == CAPACITY) {
      flush();
      socket = chosen;
    }
    return (long) datagramCount * HEADER_ROOM;
  }

  /** Sets the ECN field of the outer IP header, for all datagrams that are added from now on. */
  public void ecn(int ecn) {
    this.ecn = ecn;
  }

  /**
   * Adds the prepared datagram, in one piece.
   *
   * @param vtep key of the VTEP
   */
  public void add(int vtep, long address, int length) {
    iovecs.set(iovecCount, address, length);
    add(vtep, length, 1);
  }

  /** Adds the prepared datagram: its header at the given offset, and its payload. */
  public void add(int vtep, long headerAt, int headerLength, long payload, int payloadLength) {
    iovecs.set(iovecCount, headers.address() + headerAt, headerLength);
    iovecs.set(iovecCount + 1, payload, payloadLength);
    add(vtep, headerLength + payloadLength, 2);
  }

  private void add(int vtep, int length, int pieces) {
    if (lastOpen
        && vtep == lastVtep
        && pieces == lastPieces
        && ecn == ecnOf[messageCount - 1]
        && length <= lastSegmentSize
        && lastSegments < VxlanOverhead.MAX_SEGMENTS
        && lastBytes + length <= VxlanOverhead.LARGEST_BATCH) {
      lastSegments++;
      lastBytes += length;
      lastOpen = length == lastSegmentSize;
    } else {
      endMessage();
      lastVtep = vtep;
      lastSegmentSize = length;
      lastPieces = pieces;
      lastSegments = 1;
      lastBytes = length;
      lastOpen = cutting;
      firstIovecOf[messageCount] = iovecCount;
      ecnOf[messageCount] = ecn;
      addresses.destination(messages, messageCount, vtep, port);
      messageCount++;
    }
    iovecCount += pieces;
    datagramCount++;
  }

  private void endMessage() {
    if (messageCount == 0) {
      return;
    }
    int m = messageCount - 1;
    int first = firstIovecOf[m];
    segmentsOf[m] = lastSegments;
    messages.data(m, iovecs.address(first), iovecCount - first);
    messages.segmentSize(m, lastSegments > 1 ? lastSegmentSize : 0);
    if (ecnOf[m] != 0) {
      messages.ecn(m, ecnOf[m]);
    }
    lastOpen = false;
  }

  /** Sends all collected datagrams. Their memory may be reused afterwards. */
  public void flush() {
    if (datagramCount == 0) {
      return;
    }
    if (!cutting && System.nanoTime() - notCuttingSince > NOT_CUTTING_NANOS) {
      cutting = true; // only one path or a removed device may have refused
    }
    endMessage();
    int sent = 0;
    while (sent < messageCount) {
      int result = Libc.sendmmsg(socket, messages.address(sent), messageCount - sent, 0);
      if (result > 0) {
        countSent(sent, result);
        sent += result;
      } else {
        handleError(sent, result);
        sent++;
      }
    }
    datagramCount = 0;
    iovecCount = 0;
    messageCount = 0;
  }

  private void countSent(int first, int count) {
    counters.count(TrafficCounter.VXLAN_TX_BATCHES, count);
    for (int m = first; m < first + count; m++) {
      counters.count(TrafficCounter.VXLAN_TX_DATAGRAMS, segmentsOf[m]);
    }
  }

  /** Handles an error of sendmmsg, which is about the first message only. */
  private void handleError(int message, int result) {
    boolean mayNotCut =
        result == -Errno.EIO || result == -Errno.EINVAL || result == -Errno.EMSGSIZE;
    if (mayNotCut && segmentsOf[message] > 1) {
      if (cutting && result == -Errno.EIO) {
        cutting = false;
        notCuttingSince = System.nanoTime();
        if (!warned) {
          warned = true;
          LOG.warn(
              "the underlay interface has no checksum offload, so UDP GSO is not used:"
                  + " datagrams are sent one at a time");
        }
      }
      sendSingly(message);
    } else if (result == -Errno.EAGAIN || result == -Errno.ENOBUFS) {
      counters.dropTo(messages.source(message), DropReason.UNDERLAY_BUSY, segmentsOf[message]);
    } else {
      counters.dropTo(messages.source(message), DropReason.UNDERLAY_ERROR, segmentsOf[message]);
    }
  }

  /** Sends a message's datagrams one by one. All of them have the same number of pieces. */
  private void sendSingly(int message) {
    int first = firstIovecOf[message];
    int pieces = Math.max(1, messages.iovecCount(message) / segmentsOf[message]);
    for (int i = 0; i < segmentsOf[message]; i++) {
      single.destination(0, messages, message);
      single.segmentSize(0, 0);
      single.ecn(0, ecnOf[message]);
      single.data(0, iovecs.address(first + i * pieces), pieces);
      if (Libc.sendmmsg(socket, single.address(0), 1, 0) == 1) {
        counters.count(TrafficCounter.VXLAN_TX_BATCHES, 1);
        counters.count(TrafficCounter.VXLAN_TX_DATAGRAMS, 1);
      } else {
        counters.dropTo(messages.source(message), DropReason.UNDERLAY_ERROR, 1);
      }
    }
  }
}
