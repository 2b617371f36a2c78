package io.meshd.daemon.cluster.control;

import java.io.IOException;

/** A manager answers that this node was removed from the cluster. */
public final class RemovedNodeException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final int FORBIDDEN = 403;

  /** The end of the managers' answer to a node that is not in their state. */
  private static final String REMOVED = "was removed from swarm";

  RemovedNodeException(String answer) {
    super(answer);
  }

  /** Whether an error response says that the caller was removed. */
  public static boolean isSaidBy(int status, String answer) {
    return status == FORBIDDEN && answer.endsWith(REMOVED);
  }
}
