package io.meshd.daemon.cluster.control;

import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocket;

/**
 * An open connection on which a node tells the leader that it is alive: one byte for each beat, and
 * the same byte back. This costs both sides a small part of what a request costs. The leader closes
 * the connection when it stops to lead.
 */
public final class HeartbeatConnection implements AutoCloseable {
  /** The protocol's name in ALPN. */
  public static final String PROTOCOL = "meshd-beat/1";

  static final byte BEAT = 1;

  /** A leader that is silent for this long may be gone: the node looks for another. */
  static final Duration ANSWER_LIMIT = Duration.ofSeconds(4);

  private final SSLSocket socket;
  private final String manager;
  private final ManagerAddresses managers;
  private final Duration answerLimit;
  private final Supplier<RoundTrip> link;
  private int unanswered;

  /**
   * @param socket connected, with {@link #PROTOCOL} chosen
   * @param manager its address, which each response puts first in {@code managers}
   * @param answerLimit how long to wait for an answer on a fast link
   */
  HeartbeatConnection(
      SSLSocket socket,
      String manager,
      ManagerAddresses managers,
      Duration answerLimit,
      Supplier<RoundTrip> link) {
    this.socket = socket;
    this.manager = manager;
    this.managers = managers;
    this.answerLimit = answerLimit;
    this.link = link;
  }

  /**
   * Sends a beat. The answer is read before the next one, when it has long been there, so that
   * nothing wakes this thread for it. On a slow link, the beats of a round trip are under way.
   *
   * @throws IOException when the former beat had no response, or the manager is a rival; the
   *     connection is of no more use
   */
  void beat() throws IOException {
    if (managers.avoids(manager)) {
      throw new IOException("the manager leads a second cluster");
    }
    RoundTrip roundTrip = link.get();
    socket.setSoTimeout((int) roundTrip.extend(answerLimit, 2).toMillis());
    for (; unanswered > roundTrip.time().toSeconds(); unanswered--) {
      if (readResponse() != BEAT) {
        throw new IOException("the manager closed the heartbeat connection");
      }
      managers.prefer(manager);
    }
    unanswered++;
    socket.getOutputStream().write(BEAT);
  }

  private int readResponse() throws IOException {
    try {
      return socket.getInputStream().read();
    } catch (SocketTimeoutException e) {
      // A second timeout at this manager would use most of the time until the node is down.
      managers.putLast(manager);
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    try (socket) {
      socket.setSoTimeout(0); // with a timeout, the JDK waits that long for the peer's last bytes
    }
  }
}
