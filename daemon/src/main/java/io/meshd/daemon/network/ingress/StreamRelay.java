package io.meshd.daemon.network.ingress;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a connection: reads from one side and writes to the other at the receiver's
 * pace.
 *
 * <p>Theory of operation. Bytes are read into the loop's buffer and written from there. If the
 * receiver does not take them all, the relay keeps that buffer and reads no more until it is empty.
 * So a relay holds one buffer at most, and the sender sees a closed TCP window. When slow receivers
 * hold all buffers of the loop, a relay works without one: it peeks at the bytes in the sender's
 * socket and removes only those that the receiver took. A stream that fills whole buffers is bulk:
 * it goes from socket to socket through a pipe without a copy (splice), until its portions become
 * small again. It holds a pipe only while bytes are in it. The FIN is passed on after the last
 * byte. A {@link BufferLimit} keeps the kernel's buffers small while the receiver is slow.
 *
 * <p>Events are edge-triggered: a side counts as readable until a read returned less than asked,
 * and as writable until a write took less than given.
 */
final class StreamRelay {
  /** Bytes read before other connections get their turn. */
  private static final int TURN_BYTES = 256 * 1024;

  /** Full buffers in a row that make a stream bulk. */
  private static final int BULK_BUFFERS = 2;

  /** Small portions in a row that end bulk mode. */
  private static final int SMALL_PORTIONS = 16;

  private static final int SMALL_PORTION = 8 * 1024;

  /**
   * A stream of smaller portions costs no {@link BufferLimit}, as long as the receiver takes all.
   * No more is read before there is one, because reading ten segments makes the kernel grow the
   * buffer. These are eight whole segments on Ethernet.
   */
  private static final int LARGE_PORTION = 8 * 1448;

  private static final int MSG_PEEK = 0x2;

  /** Makes recv(2) on TCP discard bytes instead of copying them (tcp(7)). */
  private static final int MSG_TRUNC = 0x20;

  private static final int SPLICE = Libc.SPLICE_F_MOVE | Libc.SPLICE_F_NONBLOCK;

  private final ProxiedConnection connection;
  private final LongAdder bytes;

  private long buffer = BufferPool.NONE;
  private int heldFrom;
  private int heldTo;

  private Pipes.@Nullable Pipe pipe;
  private int piped;
  private boolean bulk;
  private int streak;

  /** Bytes read in this turn. */
  private long turn;

  private @Nullable BufferLimit limit;

  /** Bytes that count towards the next adjustment of the limit. */
  private long unadjusted;

  private boolean endRead;
  private boolean endPassed;

  StreamRelay(ProxiedConnection connection, LongAdder bytes) {
    this.connection = connection;
    this.bytes = bytes;
  }

  private ProxyLoop loop() {
    return connection.loop();
  }

  boolean hasPending() {
    return heldTo > heldFrom || piped > 0;
  }

  int pending() {
    return heldTo - heldFrom + piped;
  }

  /** Whether whole buffers come, so that each turn takes long. */
  boolean isBulk() {
    return bulk;
  }

  /** Whether the sender's FIN was passed on to the receiver. */
  boolean isOver() {
    return endPassed;
  }

  /** Relays what is there. Returns true if it stopped only to give other connections their turn. */
  boolean pump(Side from, Side to) {
    turn = 0;
    while (true) {
      if (connection.isOver() || endPassed) {
        return false;
      }
      boolean flushed = flushPending(to);
      if (unadjusted >= LARGE_PORTION || (unadjusted > 0 && !flushed)) {
        adjustLimit(from, to, flushed);
      }
      if (!flushed) {
        return false;
      }
      if (endRead) {
        endPassed = true;
        connection.passEnd(to);
        return false;
      }
      if (!from.readable) {
        return false;
      }
      if (turn >= TURN_BYTES) {
        return true;
      }
      if (bulk) {
        pipe = streak < SMALL_PORTIONS ? loop().pipes().take() : null;
        if (pipe == null) {
          bulk = false;
          streak = 0;
        }
      }
      if (pipe != null) {
        splice(pipe, from);
      } else if (loop().hasSpare()) {
        copy(from, to);
      } else if (to.writable) {
        copyUnbuffered(from, to);
      } else {
        return false;
      }
    }
  }

  private void adjustLimit(Side from, Side to, boolean flushed) {
    unadjusted = 0;
    if (limit == null) {
      limit = new BufferLimit(from.fd, to.fd);
    }
    if (!connection.isOver() && !from.endReceived) {
      limit.adjust(flushed && from.readable);
    }
  }

  private int portion(int most) {
    return limit == null ? LARGE_PORTION : limit.portion(most);
  }

  /**
   * Reads what the client sent before a backend is connected. The caller has checked {@link
   * ProxyLoop#hasSpare}.
   *
   * @param header length of the PROXY header that is already in the loop's buffer
   * @return 0, or {@code -errno} if the client is gone
   */
  int readAhead(Side from, int header) {
    long result = Libc.recv(from.fd, loop().buffer() + header, BufferPool.SIZE - header, 0);
    if (result == 0) {
      endRead = true;
    } else if (result < 0 && result != -Errno.EAGAIN && result != -Errno.EINTR) {
      return (int) result;
    }
    int read = (int) Math.max(result, 0);
    from.readable = endRead || read == BufferPool.SIZE - header;
    count(read);
    if (header + read > 0) {
      hold(0, header + read);
    }
    return 0;
  }

  /** Writes held bytes. Returns 0 when some were taken, else {@code -errno}. */
  int sendPending(Side to) {
    long n = writePending(to);
    if (n < 0) {
      return (int) n;
    }
    sent((int) n);
    return 0;
  }

  /**
   * Writes a PROXY header that could not be held, before all other bytes.
   *
   * @param length of the header in the loop's buffer
   * @return whether it was taken whole, as it is by a socket that has sent nothing yet
   */
  boolean sendProxyHeader(Side to, int length) {
    return send(to, loop().buffer(), length, 0) == length;
  }

  /** Writes what is held; returns true when nothing is left. */
  private boolean flushPending(Side to) {
    while (hasPending()) {
      if (to.writeFailed || !to.writable) {
        return false;
      }
      long n = writePending(to);
      if (n > 0) {
        sent((int) n);
      } else if (!isWritableAfter(to, n)) {
        return false;
      }
    }
    return !to.writeFailed;
  }

  private long writePending(Side to) {
    to.unconfirmed = true;
    return piped > 0 && pipe != null
        ? Libc.splice(pipe.out(), to.fd, piped, SPLICE)
        : send(to, buffer + heldFrom, heldTo - heldFrom, 0);
  }

  private void sent(int n) {
    if (piped > 0) {
      piped -= n;
      if (piped == 0) {
        release();
      }
      return;
    }
    heldFrom += n;
    if (heldFrom == heldTo) {
      loop().giveBack(buffer);
      buffer = BufferPool.NONE;
      heldFrom = heldTo = 0;
    }
  }

  private void copy(Side from, Side to) {
    int asked = portion(BufferPool.SIZE);
    long n = Libc.recv(from.fd, loop().buffer(), asked, 0);
    if (n <= 0) {
      nothingRead(from, n);
      return;
    }
    count(n);
    if (n < asked) {
      from.readable = from.endPending;
    }
    streak = n < BufferPool.SIZE ? 0 : streak + 1;
    // The FIN follows at once: MSG_MORE lets it share the segment of the last bytes.
    boolean last = n < asked && from.endReceived;
    long sent = send(to, loop().buffer(), n, last ? Libc.MSG_MORE : 0);
    if (sent < n) {
      if (sent >= 0 || isWritableAfter(to, sent)) {
        hold((int) Math.max(sent, 0), (int) n);
      }
    } else if (streak >= BULK_BUFFERS) {
      becomeBulk();
    }
  }

  /** Also ends the turn, because the connection can change loops only while it holds no bytes. */
  private void becomeBulk() {
    bulk = true;
    streak = 0;
    turn = TURN_BYTES;
  }

  /**
   * Like {@link #copy}, without a buffer to keep: what the receiver does not take stays in the
   * sender's socket.
   */
  private void copyUnbuffered(Side from, Side to) {
    long n = Libc.recv(from.fd, loop().buffer(), BufferPool.SIZE, MSG_PEEK);
    if (n <= 0) {
      nothingRead(from, n);
      return;
    }
    loop().counters().count(IngressCounter.BUFFERS_SHORT);
    long sent = send(to, loop().buffer(), n, 0);
    if (sent <= 0) {
      isWritableAfter(to, sent);
      return;
    }
    long left = sent;
    while (left > 0) {
      long out = Libc.recv(from.fd, loop().buffer(), left, MSG_TRUNC);
      if (out <= 0 && out != -Errno.EINTR) {
        connection.failed(IngressCounter.FAILED_INTERNAL); // else bytes would be sent twice
        return;
      }
      left -= Math.max(out, 0);
    }
    count(sent);
    if (sent == n && n < BufferPool.SIZE) {
      from.readable = from.endPending;
    } else if (sent == n && ++streak >= BULK_BUFFERS) {
      becomeBulk();
    }
  }

  private void splice(Pipes.Pipe through, Side from) {
    long n = Libc.splice(from.fd, through.in(), portion(Pipes.SIZE), SPLICE);
    if (n <= 0) {
      release();
      nothingRead(from, n);
      return;
    }
    count(n);
    piped = (int) n;
    streak = n < SMALL_PORTION ? streak + 1 : 0;
  }

  private void nothingRead(Side from, long result) {
    if (result == -Errno.EAGAIN) {
      from.readable = false;
    } else if (result == 0 && !from.writeFailed) {
      endRead = true;
    } else if (result != -Errno.EINTR) {
      connection.wasReset(from);
    }
  }

  private void count(long n) {
    turn += n;
    boolean counts = n >= LARGE_PORTION || (limit != null && limit.isActive());
    unadjusted = counts ? unadjusted + n : Math.max(unadjusted, 1);
    bytes.add(n);
    connection.countBytes(this, n);
  }

  /** Keeps the loop's buffer, with the bytes that the receiver did not take. */
  private void hold(int from, int to) {
    buffer = loop().keep();
    heldFrom = from;
    heldTo = to;
  }

  private static long send(Side to, long address, long length, int flags) {
    if (to.nagle) {
      if (to.written) {
        SocketTuning.noDelay(to.fd);
        to.nagle = false;
      }
      to.written = true;
    }
    to.unconfirmed = true;
    return Libc.send(to.fd, address, length, flags | Libc.MSG_NOSIGNAL);
  }

  /** Handles a write that took nothing; returns whether the receiver can still be written to. */
  private boolean isWritableAfter(Side to, long result) {
    if (result == -Errno.EAGAIN) {
      to.writable = false;
      connection.awaitWritable(to);
    } else if (result != -Errno.EINTR) {
      to.writeFailed = true;
      connection.writeFailed(to);
    }
    return !to.writeFailed;
  }

  /**
   * Describes this relay for the next daemon, with held bytes moved into a pipe.
   *
   * @return null if they could not be moved
   */
  Handover.@Nullable Relay handOver(@Nullable Side to) {
    int held = heldTo - heldFrom;
    if (held > 0) {
      pipe = loop().pipes().create();
      piped = held;
      if (pipe == null || Libc.write(pipe.in(), buffer + heldFrom, held) != held) {
        return null;
      }
    }
    return new Handover.Relay(
        piped,
        pipe == null ? Handover.NONE : pipe.out(),
        pipe == null ? Handover.NONE : pipe.in(),
        endRead,
        endPassed,
        to != null && to.writeFailed);
  }

  /** Continues a relay of the previous daemon. */
  void resume(Handover.Relay relay, @Nullable Side to, HandoverReader from) {
    if (relay.unsent() > 0) {
      pipe =
          loop()
              .pipes()
              .adopt(new Pipes.Pipe(from.take(relay.pipeOut()), from.take(relay.pipeIn())));
      piped = relay.unsent();
    }
    endRead = relay.endRead();
    endPassed = relay.endPassed();
    if (to != null) {
      to.writeFailed = relay.writeFailed();
    }
  }

  /** Continues the previous daemon's limit, if it had one. */
  void resumeLimit(Side from, Side to) {
    if (SocketBuffers.isLocked(from.fd)) {
      limit = BufferLimit.resume(from.fd, to.fd);
    }
  }

  void release() {
    if (buffer != BufferPool.NONE) {
      loop().giveBack(buffer);
      buffer = BufferPool.NONE;
      heldFrom = heldTo = 0;
    }
    if (pipe != null) {
      loop().pipes().giveBack(pipe, piped == 0);
      pipe = null;
      piped = 0;
    }
  }
}
