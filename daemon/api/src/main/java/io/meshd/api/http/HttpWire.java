package io.meshd.api.http;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * A connection to a server. One thread may write while another reads.
 *
 * @param outputEnd half-closes the connection; reading still works
 * @param socket closes the connection, without waiting for a blocked reader or writer
 */
public record HttpWire(InputStream in, OutputStream out, Closeable outputEnd, Closeable socket) {

  /** Opens connections to one server. */
  public interface Dialer {
    HttpWire connect() throws IOException;

    /** The value of the header Host. */
    String authority();
  }
}
