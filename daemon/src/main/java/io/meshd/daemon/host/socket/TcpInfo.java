package io.meshd.daemon.host.socket;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** What the kernel knew of a TCP socket at one moment: struct tcp_info of linux/tcp.h. */
public final class TcpInfo {
  private static final int IPPROTO_TCP = 6;
  private static final int TCP_INFO = 11;
  private static final int LENGTH = 232;

  private static final int ESTABLISHED = 1;
  private static final int SYN_SENT = 2;
  private static final int CLOSE = 7;

  // Offsets of the fields tcpi_*.
  private static final int STATE = 0;
  private static final int RETRANSMITS = 2;
  private static final int PROBES = 3;
  private static final int SND_MSS = 16;
  private static final int UNACKED = 24;
  private static final int LAST_DATA_SENT = 44;
  private static final int LAST_DATA_RECV = 52;
  private static final int LAST_ACK_RECV = 56;
  private static final int RCV_SSTHRESH = 64;
  private static final int RTT = 68;
  private static final int SND_CWND = 80;
  private static final int ADVMSS = 84;
  private static final int BYTES_ACKED = 120;
  private static final int BYTES_RECEIVED = 128;
  private static final int NOTSENT_BYTES = 144;
  private static final int MIN_RTT = 148;
  private static final int BUSY_TIME = 168;
  private static final int SND_WND = 228;

  private final MemorySegment fields = MemorySegment.ofArray(new long[LENGTH / Long.BYTES]);

  private TcpInfo() {}

  /** Asks the kernel; all fields are zero on an error. */
  public static TcpInfo of(int fd) {
    TcpInfo info = new TcpInfo();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocate(LENGTH + Integer.BYTES, Long.BYTES);
      value.set(JAVA_INT, LENGTH, LENGTH);
      Libc.getsockopt(fd, IPPROTO_TCP, TCP_INFO, value.address(), value.address() + LENGTH);
      MemorySegment.copy(value, 0, info.fields, 0, LENGTH);
    }
    return info;
  }

  public boolean isEstablished() {
    return fields.get(JAVA_BYTE, STATE) == ESTABLISHED;
  }

  /** Whether a connect has had no response yet. */
  public boolean awaitsSynAck() {
    return fields.get(JAVA_BYTE, STATE) == SYN_SENT;
  }

  /** Whether the connection has ended, by both FINs, a reset or a time-out. */
  public boolean isClosed() {
    return fields.get(JAVA_BYTE, STATE) == CLOSE;
  }

  /** Time since the last byte in either direction. */
  public int idleMillis() {
    return Math.min(fields.get(JAVA_INT, LAST_DATA_SENT), fields.get(JAVA_INT, LAST_DATA_RECV));
  }

  /** Time since the last byte or acknowledgement from the peer. */
  public long silentMillis() {
    return Math.min(unsigned(LAST_ACK_RECV), unsigned(LAST_DATA_RECV));
  }

  /** Retransmissions, or probes of a closed window or an idle peer, since the last response. */
  public int unansweredAttempts() {
    return Math.max(fields.get(JAVA_BYTE, RETRANSMITS), fields.get(JAVA_BYTE, PROBES));
  }

  /** Whether the peer has yet to acknowledge something that was written, or the FIN. */
  public boolean hasUndelivered() {
    return fields.get(JAVA_INT, UNACKED) != 0 || unsentBytes() != 0;
  }

  /** Bytes that wait for the congestion window or the peer's window. */
  public int unsentBytes() {
    return fields.get(JAVA_INT, NOTSENT_BYTES);
  }

  /** In bytes. */
  public long congestionWindow() {
    return unsigned(SND_CWND) * unsigned(SND_MSS);
  }

  /** The window that the peer has offered last. */
  public long peerWindow() {
    return unsigned(SND_WND);
  }

  /** The largest segment that the peer may send. */
  public int maxReceivedSegment() {
    return fields.get(JAVA_INT, ADVMSS);
  }

  /** Upper bound of the window that the peer was offered. */
  public int maxOfferedWindow() {
    return fields.get(JAVA_INT, RCV_SSTHRESH);
  }

  /** The smoothed round trip. */
  public long roundTripMicros() {
    return unsigned(RTT);
  }

  public long minRoundTripMicros() {
    return unsigned(MIN_RTT);
  }

  public long bytesAcknowledged() {
    return fields.get(JAVA_LONG, BYTES_ACKED);
  }

  public long bytesReceived() {
    return fields.get(JAVA_LONG, BYTES_RECEIVED);
  }

  /** The sum of the times in which the socket had undelivered bytes. */
  public long busyMicros() {
    return fields.get(JAVA_LONG, BUSY_TIME);
  }

  private long unsigned(int offset) {
    return Integer.toUnsignedLong(fields.get(JAVA_INT, offset));
  }
}
