package io.meshd.cli.http;

import io.meshd.api.FixedText;
import io.meshd.api.PlainText;
import io.meshd.cli.grammar.Failure;

/** An error that the daemon answered, printed as {@code Error response from daemon: MESSAGE}. */
public final class ApiFailure extends Failure {
  private static final long serialVersionUID = 1L;

  private final int status;

  ApiFailure(int status, String message) {
    super(FixedText.DAEMON_ERROR.text() + PlainText.line(message));
    this.status = status;
  }

  /** Whether a key is missing or wrong. */
  public boolean unauthorized() {
    return status == 401;
  }

  public int status() {
    return status;
  }

  public boolean notFound() {
    return status == 404;
  }
}
