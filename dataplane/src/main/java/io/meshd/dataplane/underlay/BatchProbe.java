package io.meshd.dataplane.underlay;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.Iovecs;
import io.meshd.dataplane.sys.socket.MessageHeaders;
import io.meshd.dataplane.vxlan.VxlanOverhead;
import io.meshd.dataplane.wire.OffloadProbe;
import io.meshd.dataplane.wire.VxlanHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Sends an {@link OffloadProbe} as a batch of equal datagrams (UDP_SEGMENT), and optionally as many
 * single datagrams after it.
 *
 * <p>The peer reports only the sum of the intact bytes. So a single datagram has {@link #MARK} more
 * bytes than one of the batch, and the remainder of the sum shows how many of them arrived. Each is
 * also one byte longer than the one before, so that the receiver cannot coalesce them (UDP_GRO).
 *
 * <p>Not thread-safe.
 */
final class BatchProbe {
  static final int DATAGRAMS = 8;

  /** More than all the further bytes together, 0 + 1 + ... + 7. */
  private static final int MARK = 32;

  /** The largest IP packet; with jumbo frames the sum would not fit into the answer. */
  private static final int LARGEST = 1500;

  private static final int CONTROL_REPEATS = 3;

  private static final int MESSAGES = 1 + DATAGRAMS;

  private final SendingPorts sources;
  private final int port;
  private final OuterAddresses addresses;
  private final MemorySegment memory = Arena.ofAuto().allocate(2L * DATAGRAMS * LARGEST, 8);
  private final Iovecs iovecs = new Iovecs(MESSAGES);
  private final MessageHeaders messages;

  BatchProbe(SendingPorts sources, int port, OuterAddresses addresses) {
    this.sources = sources;
    this.port = port;
    this.addresses = addresses;
    messages = new MessageHeaders(MESSAGES, addresses.ipv6());
  }

  /** Bytes of data in each datagram of the batch, so that the longest single one fits the path. */
  static int bytesEach(int mtu, boolean ipv6) {
    int frame = VxlanOverhead.largestFrame(Math.min(mtu, LARGEST), ipv6);
    return frame - OffloadProbe.HEADERS - MARK - (DATAGRAMS - 1);
  }

  /** Datagrams of the batch that did not arrive, by the peer's sum of intact bytes. */
  static int lostInBatch(int intact, int bytesEach) {
    return Math.max(0, DATAGRAMS - (intact / bytesEach - singles(intact, bytesEach)));
  }

  /** Single datagrams that did not arrive, if they were sent. */
  static int lostSingles(int intact, int bytesEach) {
    return Math.max(0, DATAGRAMS - singles(intact, bytesEach));
  }

  private static int singles(int intact, int bytesEach) {
    return intact % bytesEach / MARK;
  }

  /**
   * Returns false if the kernel cannot segment on this route. Other errors count as loss: a device
   * that drops a batch reports it only to this socket, and not to those of the loops.
   */
  boolean send(int vtep, int nonce, int bytesEach, boolean withSingles) {
    int fd = sources.forProbes(vtep).fd();
    int at = 0;
    for (int i = 0; i < DATAGRAMS; i++) {
      at += OffloadProbe.writeDatagram(memory, at, nonce, at, bytesEach);
    }
    message(0, vtep, 0, at, VxlanHeader.LENGTH + OffloadProbe.HEADERS + bytesEach);
    int singles = withSingles ? DATAGRAMS : 0;
    for (int i = 0; i < singles; i++) {
      int length = OffloadProbe.writeDatagram(memory, at, nonce, at, bytesEach + MARK + i);
      message(1 + i, vtep, at, length, 0);
      at += length;
    }
    int result = Libc.sendmmsg(fd, messages.address(0), 1, 0);
    if (withSingles) {
      Libc.sendmmsg(fd, messages.address(1), singles, 0);
    }
    return result != -Errno.EIO;
  }

  /**
   * Sends single datagrams only, about as many as the fast path's probe has segments.
   *
   * @return their bytes of data
   */
  int sendControl(int vtep, int nonce, int bytesEach) {
    int fd = sources.forProbes(vtep).fd();
    int at = 0;
    int bytes = 0;
    for (int i = 0; i < DATAGRAMS; i++) {
      int length = OffloadProbe.writeDatagram(memory, at, nonce, at, bytesEach + i);
      message(i, vtep, at, length, 0);
      at += length;
      bytes += bytesEach + i;
    }
    for (int i = 0; i < CONTROL_REPEATS; i++) {
      Libc.sendmmsg(fd, messages.address(0), DATAGRAMS, 0);
    }
    return CONTROL_REPEATS * bytes;
  }

  private void message(int index, int vtep, int at, int length, int segmentSize) {
    iovecs.set(index, memory.address() + at, length);
    addresses.destination(messages, index, vtep, port);
    messages.data(index, iovecs.address(index), 1);
    messages.segmentSize(index, segmentSize);
  }
}
