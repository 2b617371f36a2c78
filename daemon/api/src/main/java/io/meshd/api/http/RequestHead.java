package io.meshd.api.http;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import org.jspecify.annotations.Nullable;

/** The request line and headers of an HTTP request (RFC 9112). Nothing is escaped or implied. */
public final class RequestHead {
  private final StringBuilder text = new StringBuilder();

  /** An HTTP/1.1 request; {@code target} is the path and query. */
  public RequestHead(String method, String target) {
    this(method, target, "HTTP/1.1");
  }

  public RequestHead(String method, String target, String version) {
    text.append(method).append(' ').append(target).append(' ').append(version).append("\r\n");
  }

  public RequestHead header(String name, Object value) {
    text.append(name).append(": ").append(value).append("\r\n");
    return this;
  }

  /** Writes the head in {@code charset}, then the body. A small request takes a single write. */
  public void send(OutputStream out, Charset charset, byte @Nullable [] body) throws IOException {
    OutputStream buffered = new BufferedOutputStream(out);
    buffered.write((text + "\r\n").getBytes(charset));
    if (body != null) {
      buffered.write(body);
    }
    buffered.flush();
  }
}
