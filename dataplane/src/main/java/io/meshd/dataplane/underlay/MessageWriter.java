package io.meshd.dataplane.underlay;

import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.Iovecs;
import io.meshd.dataplane.sys.socket.MessageHeaders;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes messages to a socket with one system call (sendmmsg), and counts what was sent or lost.
 * The kernel segments each message into its datagrams (UDP_SEGMENT).
 *
 * <p>If the kernel refuses that, the datagrams are sent singly. The error is EIO if the device
 * cannot checksum; {@link #maySegment} is then false for a minute. It is EINVAL or EMSGSIZE if the
 * underlay's MTU has fallen; the kernel then fragments until the prober has found the new MTU.
 *
 * <p>Owned by one loop.
 */
final class MessageWriter {
  private static final Logger LOG = LoggerFactory.getLogger(MessageWriter.class);

  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int CAPACITY = MessagePlan.CAPACITY;

  /** Header, payload and padding. */
  private static final int PARTS = 3;

  private final int port;
  private final OuterAddresses addresses;
  private final LoopCounters counters;
  private final Iovecs iovecs = new Iovecs(PARTS * CAPACITY);
  private final MessageHeaders messages;
  private final MessageHeaders single;

  /** By datagram; the next entry is its end. */
  private final int[] firstIovecOf = new int[CAPACITY + 1];

  /** By message; the next entry is its end. */
  private final int[] firstDatagramOf = new int[CAPACITY + 1];

  private final int[] ecnOf = new int[CAPACITY];
  private final int[] vtepOf = new int[CAPACITY];

  private boolean segmenting = true;
  private long refusedAt;
  private boolean warned;
  private int iovecCount;
  private int datagramCount;
  private int messageCount;

  MessageWriter(int port, OuterAddresses addresses, LoopCounters counters) {
    this.port = port;
    this.addresses = addresses;
    this.counters = counters;
    messages = new MessageHeaders(CAPACITY, addresses.ipv6());
    single = new MessageHeaders(1, addresses.ipv6());
  }

  /** Whether messages of several datagrams are worth trying. */
  boolean maySegment() {
    if (!segmenting && System.nanoTime() - refusedAt > RETRY_NANOS) {
      segmenting = true; // only one path or a removed device may have refused
    }
    return segmenting;
  }

  /** Adds memory to the current datagram. It must not change before {@link #send}. */
  void part(long address, int length) {
    if (length > 0) {
      iovecs.set(iovecCount++, address, length);
    }
  }

  void endDatagram() {
    firstIovecOf[++datagramCount] = iovecCount;
  }

  /** Makes a message of the datagrams since the last one, if there are any. */
  void endMessage(int vtep, int ecn, int segmentSize) {
    int m = messageCount;
    int segments = datagramCount - firstDatagramOf[m];
    if (segments == 0) {
      return;
    }
    int first = firstIovecOf[firstDatagramOf[m]];
    addresses.destination(messages, m, vtep, port);
    messages.data(m, iovecs.address(first), iovecCount - first);
    messages.segmentSize(m, segments > 1 ? segmentSize : 0);
    if (ecn != 0) {
      messages.ecn(m, ecn);
    }
    ecnOf[m] = ecn;
    vtepOf[m] = vtep;
    firstDatagramOf[++messageCount] = datagramCount;
  }

  /** Sends all messages in their order, and forgets them. */
  void send(int socket) {
    int sent = 0;
    while (sent < messageCount) {
      int result = Libc.sendmmsg(socket, messages.address(sent), messageCount - sent, 0);
      if (result > 0) {
        countSent(result, firstDatagramOf[sent + result] - firstDatagramOf[sent]);
        sent += result;
      } else {
        handleError(socket, sent, result);
        sent++;
      }
    }
    clear();
  }

  void clear() {
    iovecCount = 0;
    datagramCount = 0;
    messageCount = 0;
  }

  /** Handles an error of sendmmsg, which is about the first message only. */
  private void handleError(int socket, int message, int result) {
    int segments = firstDatagramOf[message + 1] - firstDatagramOf[message];
    boolean refused = result == -Errno.EIO || result == -Errno.EINVAL || result == -Errno.EMSGSIZE;
    if (!refused || segments == 1) {
      countLost(message, result, segments);
      return;
    }
    if (segmenting && result == -Errno.EIO) {
      segmenting = false;
      refusedAt = System.nanoTime();
      if (!warned) {
        warned = true;
        LOG.warn(
            "the underlay interface has no checksum offload, so UDP GSO is not used:"
                + " datagrams are sent one at a time");
      }
    }
    sendSingly(socket, message);
  }

  private void sendSingly(int socket, int message) {
    single.destination(0, messages, message);
    single.segmentSize(0, 0);
    single.ecn(0, ecnOf[message]);
    for (int d = firstDatagramOf[message]; d < firstDatagramOf[message + 1]; d++) {
      single.data(0, iovecs.address(firstIovecOf[d]), firstIovecOf[d + 1] - firstIovecOf[d]);
      int result = Libc.sendmmsg(socket, single.address(0), 1, 0);
      if (result == 1) {
        countSent(1, 1);
      } else {
        countLost(message, result, 1);
      }
    }
  }

  private void countSent(int batches, int datagrams) {
    counters.count(TrafficCounter.VXLAN_TX_BATCHES, batches);
    counters.count(TrafficCounter.VXLAN_TX_DATAGRAMS, datagrams);
  }

  private void countLost(int message, int result, int datagrams) {
    boolean busy = result == -Errno.EAGAIN || result == -Errno.ENOBUFS;
    counters.dropTo(
        vtepOf[message], busy ? DropReason.UNDERLAY_BUSY : DropReason.UNDERLAY_ERROR, datagrams);
  }
}
