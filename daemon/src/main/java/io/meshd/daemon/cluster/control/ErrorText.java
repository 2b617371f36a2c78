package io.meshd.daemon.cluster.control;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Throwables;
import io.meshd.api.Json;
import io.meshd.api.PlainText;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpResponse;
import java.nio.channels.ClosedChannelException;

/** The message of an error from another node. */
public final class ErrorText {
  private static final int MAX_BYTES = 64 << 10;

  private ErrorText() {}

  /** The message of an error response; reads its body. */
  public static String of(HttpResponse<InputStream> answer) throws IOException {
    try (InputStream body = answer.body()) {
      return of(answer.statusCode(), body);
    }
  }

  /** The message of an error response. */
  public static String of(int status, InputStream body) throws IOException {
    JsonNode message = Json.MAPPER.readTree(body.readNBytes(MAX_BYTES)).path("message");
    return message.isTextual() ? PlainText.line(message.asText()) : "status " + status;
  }

  /** The message of the innermost cause, as Java's own exceptions often have none. */
  public static String of(IOException error) {

    if (error instanceof HttpConnectTimeoutException || error instanceof SocketTimeoutException) {
      return "no response";
    }
    return isRefusal(error)
        ? "connection refused"
        : String.valueOf(Throwables.getRootCause(error).getMessage());
  }

  static boolean isRefusal(IOException error) {
    Throwable cause = Throwables.getRootCause(error);
    return cause instanceof ClosedChannelException || cause instanceof ConnectException;
  }
}
