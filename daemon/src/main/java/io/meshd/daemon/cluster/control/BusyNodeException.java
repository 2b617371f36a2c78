package io.meshd.daemon.cluster.control;

import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.http.HttpTimeoutException;

/** A node did not answer in time, or broke the connection off, as busy nodes do. */
public final class BusyNodeException extends IOException {
  private static final long serialVersionUID = 1L;

  public BusyNodeException(String message) {
    super(message);
  }

  /**
   * Whether an error looks like a busy node. Others say what is wrong: nobody listens, or the
   * certificates do not fit.
   */
  static boolean isLikely(IOException error) {
    // The JDK names a ConnectException as the cause of this one.
    boolean likely = error instanceof HttpTimeoutException || error instanceof BusyNodeException;
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof ConnectException) {
        return likely;
      }
      likely |=
          cause instanceof SocketTimeoutException
              || cause instanceof SocketException
              || cause instanceof EOFException;
    }
    return likely;
  }
}
