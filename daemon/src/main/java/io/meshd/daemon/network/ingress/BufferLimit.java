package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.socket.TcpInfo;

/**
 * Limits the kernel's buffers for one direction of a connection while its receiver is slow.
 *
 * <p>Theory of operation. Left alone, the kernel lets a near sender fill megabytes of buffers
 * within milliseconds, and grows the sender's own buffer to match. With a slow receiver the sender
 * then cannot write for minutes, so its time-outs cut the stream, and live data is late. Small
 * buffers for all would slow down far senders.
 *
 * <p>So while the receiver is the bottleneck, the sender gets a window of what the receiver takes
 * in a quarter of a second and {@value #ROUND_TRIPS} of the sender's round trips. The receiver's
 * pace counts only the time in which it had bytes to take, so neither an idle sender nor this limit
 * lowers it. A new receiver proves its pace as in TCP's slow start. At {@link #MAX_WINDOW} the
 * limit ends, and the kernel tunes the buffers again.
 *
 * <p>The receive buffer shrinks only by space that the sender was not offered. Otherwise the kernel
 * would drop segments, and the sender would stall until its retransmission.
 *
 * <p>Nothing of this is in the {@link Handover}: the next daemon sees the limit on the socket.
 */
final class BufferLimit {
  private static final int MIN_WINDOW = 32 * 1024;
  private static final int MAX_WINDOW = 1024 * 1024;

  /** Leaves room for a sender in slow start, which learns of a larger window a round trip late. */
  private static final int ROUND_TRIPS = 8;

  /** The receiver's busy time over which its pace is measured. */
  private static final long PERIOD_MICROS = 250_000;

  /** Time between the checks of a fast receiver. */
  private static final long FAST_CHECK_NANOS = 100_000_000L;

  private final int sender;
  private final int receiver;

  /** The sender's window; 0 without a limit. */
  private int window;

  /** Size of the receive buffer, in which bytes count up to twice because of their overhead. */
  private int buffer;

  /** The size that the kernel had chosen. It would not grow the buffer to that again. */
  private int tunedBuffer;

  private long periodBytes;
  private long periodMicros;

  /** Bytes that the receiver took in the last whole period. */
  private long lastPace;

  private long nextCheckNanos = System.nanoTime();

  /** The parameters are the two sockets' descriptors. */
  BufferLimit(int sender, int receiver) {
    this.sender = sender;
    this.receiver = receiver;
  }

  /** Continues the limit that the previous daemon has left on the sockets. */
  static BufferLimit resume(int sender, int receiver) {
    BufferLimit limit = new BufferLimit(sender, receiver);
    limit.buffer = SocketBuffers.receiveSize(sender);
    limit.window = Math.clamp(limit.buffer / 2, MIN_WINDOW, MAX_WINDOW);
    limit.tunedBuffer = 8 * MAX_WINDOW; // unknown; as much as most kernels would choose
    TcpInfo info = TcpInfo.of(receiver);
    limit.periodBytes = info.bytesAcknowledged();
    limit.periodMicros = info.busyMicros();
    return limit;
  }

  boolean isActive() {
    return window != 0;
  }

  /** How many bytes to read at a time, of {@code most}. */
  int portion(int most) {
    return isActive() ? Math.min(most, window / 2) : most;
  }

  /**
   * Follows the receiver's pace.
   *
   * @param readFollows whether the caller reads a {@link #portion} next
   */
  void adjust(boolean readFollows) {
    if (!isActive() && System.nanoTime() - nextCheckNanos < 0) {
      return;
    }
    TcpInfo to = TcpInfo.of(receiver);
    long pace = Math.max(pace(to), MIN_WINDOW);
    if (!isActive() && pace >= MAX_WINDOW) {
      nextCheckNanos = System.nanoTime() + FAST_CHECK_NANOS;
    } else if (isActive() || isBottleneck(to)) {
      TcpInfo from = TcpInfo.of(sender);
      long wanted = pace + pace * ROUND_TRIPS * from.minRoundTripMicros() / PERIOD_MICROS;
      // On loopback a segment has 64 KiB, and a sender waits for a window that holds it.
      wanted = Math.max(wanted, 2L * from.maxReceivedSegment());
      follow((int) Math.min(wanted, MAX_WINDOW), from, readFollows);
    }
  }

  /** Whether the receiver is behind a slow link, or bytes wait because it reads slowly. */
  private static boolean isBottleneck(TcpInfo to) {
    boolean slowLink = to.congestionWindow() * PERIOD_MICROS < MAX_WINDOW * to.roundTripMicros();
    return slowLink || to.unsentBytes() > to.peerWindow();
  }

  /** Returns the bytes that the receiver takes in a period, at least. */
  private long pace(TcpInfo to) {
    long bytes = to.bytesAcknowledged() - periodBytes;
    long micros = to.busyMicros() - periodMicros;
    if (micros < PERIOD_MICROS) {
      return Math.min(Math.max(bytes, lastPace), MAX_WINDOW);
    }
    periodBytes += bytes;
    periodMicros += micros;
    lastPace = Math.min(bytes / (micros / 1000) * (PERIOD_MICROS / 1000), MAX_WINDOW);
    return lastPace;
  }

  private void follow(int wanted, TcpInfo from, boolean readFollows) {
    if (!isActive()) {
      if (wanted <= MAX_WINDOW / 2 && SocketBuffers.canUnlock(sender)) {
        tunedBuffer = SocketBuffers.receiveSize(sender);
        // With more overhead than a quarter, the kernel compacts the segments.
        long promised = (SocketBuffers.unread(sender) + (long) from.maxOfferedWindow()) * 5 / 4;
        set(wanted, Math.max(2 * wanted, (int) Math.min(tunedBuffer, promised)));
      }
    } else if (wanted == MAX_WINDOW) {
      SocketBuffers.unlock(sender, Math.max(tunedBuffer, buffer));
      SocketBuffers.limitUnsent(receiver, 0);
      window = buffer = 0;
    } else if (buffer > 2 * wanted && readFollows) {
      // Only by a part of what the read frees, so that the sender can go on.
      int freed = Math.min(SocketBuffers.unread(sender), Math.min(wanted / 2, BufferPool.SIZE));
      set(wanted, Math.max(2 * wanted, buffer - freed / 4));
    } else {
      set(wanted, Math.max(2 * wanted, buffer));
    }
  }

  private void set(int newWindow, int newBuffer) {
    if (newWindow != window || newBuffer != buffer) {
      window = newWindow;
      buffer = newBuffer;
      SocketBuffers.lock(sender, buffer, window);
      SocketBuffers.limitUnsent(receiver, window / 2);
    }
  }
}
