package io.meshd.api.http;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * An HTTP/1.1 answer (RFC 9112) as it is read from a connection that carries one request.
 *
 * @param headers by name in lower case
 * @param body read from the connection
 */
public record HttpAnswer(int status, Map<String, String> headers, InputStream body) {
  /** Length limit for all headers together, and for any other line. */
  private static final int MAX_HEAD = 64 * 1024;

  /** The response does not begin with a status line. */
  public static final class NotHttpException extends IOException {
    private static final long serialVersionUID = 1L;

    public final String firstLine;

    NotHttpException(String firstLine) {
      super("malformed HTTP response");
      this.firstLine = firstLine;
    }
  }

  /**
   * Reads the status and the headers.
   *
   * @param in buffered, as it is read byte by byte
   * @param upgrade whether the request asked for the connection as a raw stream
   */
  public static HttpAnswer read(InputStream in, boolean upgrade) throws IOException {
    String statusLine = readLine(in);
    String[] words = statusLine.split(" ", 3);
    if (words.length < 2 || !words[0].startsWith("HTTP/1.") || !words[1].matches("\\d{3}")) {
      throw new NotHttpException(statusLine);
    }
    int status = Integer.parseInt(words[1]);
    Map<String, String> headers = new HashMap<>();
    int size = 0;
    for (String line = readLine(in); !line.isEmpty(); line = readLine(in)) {
      size += line.length();
      if (size > MAX_HEAD) {
        throw new IOException("malformed HTTP response: headers too long");
      }
      int colon = line.indexOf(':');
      if (colon > 0) {
        headers.put(
            line.substring(0, colon).trim().toLowerCase(Locale.ROOT),
            line.substring(colon + 1).trim());
      }
    }
    return new HttpAnswer(status, headers, body(in, status, headers, upgrade));
  }

  private static InputStream body(
      InputStream in, int status, Map<String, String> headers, boolean upgrade) throws IOException {
    if (status == 204 || status == 304) {
      return InputStream.nullInputStream();
    }
    if (status == 101 || (upgrade && status == 200)) {
      return in;
    }
    if (headers
        .getOrDefault("transfer-encoding", "")
        .toLowerCase(Locale.ROOT)
        .contains("chunked")) {
      return new BodyInput(in);
    }
    String length = headers.get("content-length");
    if (length == null) {
      return in;
    }
    if (!length.matches("\\d{1,18}")) {
      throw new IOException("malformed HTTP response: Content-Length " + length);
    }
    return new BodyInput(in, Long.parseLong(length));
  }

  /** Reads a line and removes its CRLF. */
  public static String readLine(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream(80);
    while (true) {
      int c = in.read();
      if (c < 0) {
        throw new EOFException("the daemon closed the connection");
      }
      if (c == '\n') {
        return line.toString(StandardCharsets.UTF_8);
      }
      if (c != '\r') {
        line.write(c);
      }
      if (line.size() > MAX_HEAD) {
        throw new IOException("malformed HTTP response: line too long");
      }
    }
  }
}
