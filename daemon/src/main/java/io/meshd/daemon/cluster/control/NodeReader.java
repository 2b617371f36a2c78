package io.meshd.daemon.cluster.control;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collection;

/** Reads from another node's :2377 over mutual TLS. */
@FunctionalInterface
public interface NodeReader {
  /** Time until the head of an ordinary answer has arrived. */
  Duration LIMIT = Duration.ofSeconds(10);

  /** The same for a stream. */
  Duration STREAM_LIMIT = Duration.ofSeconds(15);

  /**
   * Sends a GET request and returns the response's body as a stream. Closing it aborts the call.
   *
   * @param limit time until the answer's head has arrived. Up to {@link #LIMIT}, the request uses a
   *     pooled connection and may be sent twice. A slower one is sent once, on a connection of its
   *     own, and its body may pause for any time
   * @throws IOException with a complete sentence when the node does not answer, or responds with an
   *     error, which is then the cause
   */
  InputStream get(NodeRecord node, String pathAndQuery, Duration limit)
      throws IOException, InterruptedException;

  /** What allows for the links to all of these nodes. {@link #get} extends its limit by itself. */
  default RoundTrip slowest(Collection<NodeRecord> nodes) {
    return RoundTrip.NONE;
  }

  /** A limit for concurrent requests to these nodes, from the one for fast links. */
  default Duration extend(Duration limit, Collection<NodeRecord> nodes) {
    return slowest(nodes).extend(limit, ClusterClient.REQUEST_TRIPS);
  }

  /** Whether an error of {@link #get} is the node's response 404. */
  static boolean isNotFound(IOException error) {
    return error.getCause() instanceof ApiException response && response.status() == 404;
  }
}
