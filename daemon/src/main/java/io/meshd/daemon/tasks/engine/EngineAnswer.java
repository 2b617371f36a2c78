package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.meshd.api.Json;
import io.meshd.api.http.HttpAnswer;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An answer of the Engine. Its body ends with the connection: requests use HTTP/1.0, which has no
 * chunks, except those of {@link Engine#streamWhole}.
 *
 * @param headers names in lower case
 */
public record EngineAnswer(int status, Map<String, String> headers, InputStream body)
    implements AutoCloseable {
  /** Limit for documents; streams are never read whole. */
  private static final int MAX_DOCUMENT = 64 << 20;

  /**
   * Reads status and headers.
   *
   * @throws IOException in words when the answer is not HTTP
   */
  static EngineAnswer read(InputStream in) throws IOException {
    try {
      HttpAnswer head = HttpAnswer.read(in, false);
      if (head.headers().containsKey("transfer-encoding")) {
        return new EngineAnswer(head.status(), head.headers(), closing(head.body(), in));
      }
      // Not head.body(): a response to HEAD has a Content-Length and no body.
      return new EngineAnswer(head.status(), head.headers(), in);
    } catch (HttpAnswer.NotHttpException e) {
      throw new IOException("the Docker Engine's response is not HTTP: " + e.firstLine);
    } catch (EOFException _) {
      throw new IOException("the Docker Engine closed the connection without a response");
    }
  }

  private static InputStream closing(InputStream body, InputStream connection) {
    return new FilterInputStream(body) {
      @Override
      public void close() throws IOException {
        connection.close();
      }
    };
  }

  public boolean ok() {
    return status >= 200 && status < 300;
  }

  public @Nullable String header(String name) {
    return headers.get(name);
  }

  /**
   * Reads the whole body as JSON; an empty body gives a missing node.
   *
   * @throws ApiException the Engine's own error
   */
  public JsonNode json() throws IOException {
    byte[] bytes = bytes();
    JsonNode tree = bytes.length == 0 ? MissingNode.getInstance() : tree(bytes);
    if (!ok()) {
      String message = tree.path("message").asText();
      throw new ApiException(
          status, message.isEmpty() ? "the Docker Engine returned HTTP status " + status : message);
    }
    return tree;
  }

  /**
   * The body as a stream.
   *
   * @throws ApiException the Engine's own error
   */
  public InputStream okBody() throws IOException {
    if (!ok()) {
      var _ = json();
    }
    return body;
  }

  private static JsonNode tree(byte[] bytes) throws IOException {
    try {
      return Json.MAPPER.readTree(bytes);
    } catch (com.fasterxml.jackson.core.JsonProcessingException e) {
      throw new IOException(
          "the Docker Engine's response is not valid JSON: " + e.getOriginalMessage());
    }
  }

  private byte[] bytes() throws IOException {
    byte[] bytes = body.readNBytes(MAX_DOCUMENT + 1);
    if (bytes.length > MAX_DOCUMENT) {
      throw new IOException("the Docker Engine's response is larger than 64 MiB");
    }
    return bytes;
  }

  /** Sends this answer to meshd's client. */
  public void answer(Exchange exchange) throws IOException {
    byte[] bytes = bytes();
    String type = header("content-type");
    if (bytes.length == 0) {
      exchange.respond(status, null);
    } else {
      exchange.respondRaw(status, type == null ? "application/json" : type, bytes);
    }
  }

  @Override
  public void close() throws IOException {
    body.close();
  }
}
