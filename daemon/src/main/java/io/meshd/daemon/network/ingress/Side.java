package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.socket.TcpInfo;
import io.meshd.daemon.host.socket.VanishedPeers;
import io.meshd.dataplane.sys.EpollEvents;
import io.meshd.dataplane.sys.Libc;
import java.time.Duration;

/** One of a connection's two sockets, and what is known of its state. */
final class Side {
  final int fd;

  /** Identifies the socket in poll events. */
  final int tag;

  /** A read may return bytes, the end or an error. */
  boolean readable;

  /** A write may take bytes. */
  boolean writable;

  /** An end or an error follows the bytes that can be read now. */
  boolean endPending;

  /** Everything up to the peer's FIN has arrived. */
  boolean endReceived;

  /** A write failed for good; bytes received before can still be read. */
  boolean writeFailed;

  /** Whether the socket is registered for events, and whether for EPOLLOUT too. */
  boolean watched;

  boolean watchedForWrite;

  /** TCP_NODELAY is not set. The first write does not need it: nothing is unacknowledged yet. */
  boolean nagle;

  boolean written;

  /** Something was written since {@link #hasVanished} last found everything delivered. */
  boolean unconfirmed;

  /** The kernel has reported a reset, or that keep-alive got no response. */
  boolean broken;

  private boolean endSent;

  Side(int fd, int tag) {
    this.fd = fd;
    this.tag = tag;
  }

  /** Updates the flags from an event. They are hints; the system calls decide. */
  void update(int events) {
    if ((events & (EpollEvents.RDHUP | EpollEvents.HUP | EpollEvents.ERR)) != 0) {
      endPending = true;
      readable = true;
      broken |= (events & EpollEvents.ERR) != 0;
      endReceived =
          (events & EpollEvents.ERR) == 0 && (endReceived || (events & EpollEvents.RDHUP) != 0);
    }
    if ((events & EpollEvents.IN) != 0) {
      readable = true;
    }
    if ((events & (EpollEvents.OUT | EpollEvents.HUP | EpollEvents.ERR)) != 0) {
      writable = true;
    }
  }

  /** Whether bytes for the peer are undelivered, and it has not responded for so long. */
  boolean hasVanished(Duration silence) {
    if (!unconfirmed && !writeFailed) {
      return false; // saves idle connections the system call
    }
    TcpInfo info = TcpInfo.of(fd);
    unconfirmed = info.hasUndelivered();
    return writeFailed
        ? info.silentMillis() >= silence.toMillis()
        : VanishedPeers.check(fd, info, silence);
  }

  /** Sends FIN, after the bytes that are not sent yet. */
  void sendEnd() {
    if (!endSent) {
      endSent = unconfirmed = true;
      Libc.shutdown(fd, Libc.SHUT_WR);
    }
  }

  /**
   * Ends the connection. Closing would not while a holder, or a child that is starting, has the
   * socket too.
   */
  void end(boolean reset) {
    if (!reset) {
      SocketTuning.resetOnClose(fd, false);
      sendEnd();
    } else if (SocketTuning.disconnect(fd)) {
      SocketTuning.resetOnClose(fd, false); // a successor must not count it as lost
    }
  }
}
