package io.meshd.daemon.state.format;

/** Reports a snapshot that is damaged, truncated or not a snapshot of a meshd state. */
public final class SnapshotException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  SnapshotException(String message) {
    super(message);
  }

  SnapshotException(String message, Throwable cause) {
    super(message, cause);
  }
}
