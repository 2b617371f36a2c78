package io.meshd.daemon.cluster.control;

import io.meshd.api.FixedText;
import io.meshd.daemon.http.ApiException;
import java.io.IOException;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.jspecify.annotations.Nullable;

/** A manager answers that this node was removed from the cluster. */
public final class RemovedNodeException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final int FORBIDDEN = 403;

  RemovedNodeException(String answer) {
    super(answer);
  }

  /** Whether an error response says that the caller was removed. */
  public static boolean isSaidBy(int status, String answer) {
    return status == FORBIDDEN && FixedText.NODE_REMOVED.matches(answer);
  }

  /** The same for a failed call, which has the response among its causes. */
  public static boolean isSaidBy(@Nullable Throwable failure) {
    ApiException refusal = ExceptionUtils.throwableOfType(failure, ApiException.class);
    return refusal != null && isSaidBy(refusal.status(), refusal.text());
  }

  /** The managers' response to a node that is not in their state. */
  public static String refusalOf(@Nullable String nodeId) {
    return FixedText.NODE_REMOVED.text("Permission denied: node " + nodeId);
  }
}
