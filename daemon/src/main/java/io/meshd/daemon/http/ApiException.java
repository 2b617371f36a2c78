package io.meshd.daemon.http;

/** An error as the API shows it: HTTP status and {@code {"message": ...}}. */
public final class ApiException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private final int status;

  private final String text;

  public ApiException(int status, String message) {
    this(status, message, message);
  }

  /**
   * An error whose text for the client may quote a confidential part of its request.
   *
   * @param message for logs and audit lines; quotes nothing
   */
  public ApiException(int status, String message, String text) {
    super(message);
    this.status = status;
    this.text = text;
  }

  public int status() {
    return status;
  }

  /** What the client gets. */
  public String text() {
    return text;
  }

  /** What a log may have. */
  public String logged() {
    return String.valueOf(getMessage());
  }
}
