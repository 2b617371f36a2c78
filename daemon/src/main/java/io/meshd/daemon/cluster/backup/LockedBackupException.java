package io.meshd.daemon.cluster.backup;

import java.io.IOException;

/** A locked backup was to be opened without its unlock key, or with another one. */
public final class LockedBackupException extends IOException {
  private static final long serialVersionUID = 1L;

  LockedBackupException(String message) {
    super(message);
  }
}
