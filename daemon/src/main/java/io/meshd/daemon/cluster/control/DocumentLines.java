package io.meshd.daemon.cluster.control;

import io.meshd.daemon.http.Exchange;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A streamed response of one JSON document per line, in a media type that the client accepts, as
 * Docker's events are since API 1.52. Several threads may write to it.
 */
public final class DocumentLines {
  /** RFC 7464: a record separator precedes each document. */
  private static final String SEQUENCE = "application/json-seq";

  private static final int RECORD_SEPARATOR = 0x1e;
  private static final List<String> TYPES =
      List.of("application/jsonl", "application/x-ndjson", SEQUENCE);

  private final boolean sequence;
  private final OutputStream out;
  private final ReentrantLock writing = new ReentrantLock();

  public DocumentLines(Exchange exchange) {
    String type =
        TYPES.stream().filter(one -> accepts(exchange, one)).findFirst().orElse("application/json");
    sequence = type.equals(SEQUENCE);
    out = exchange.stream(200, type);
  }

  private static boolean accepts(Exchange exchange, String type) {
    return exchange.headers().stream()
        .anyMatch(
            header ->
                header.getKey().equalsIgnoreCase("Accept") && header.getValue().contains(type));
  }

  public void write(byte[] document) throws IOException {
    byte[] line = Arrays.copyOf(document, document.length + 1);
    line[document.length] = '\n';
    writing.lock();
    try {
      if (sequence) {
        out.write(RECORD_SEPARATOR);
      }
      out.write(line);
    } finally {
      writing.unlock();
    }
  }
}
