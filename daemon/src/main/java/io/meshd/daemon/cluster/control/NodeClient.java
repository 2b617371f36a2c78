package io.meshd.daemon.cluster.control;

import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.security.TlsContexts;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import javax.net.ssl.SSLPeerUnverifiedException;

/** Reads streams (for example a task's logs) from other nodes' :2377. */
public final class NodeClient {
  private final ClusterClient client;

  /** {@code client}: made by {@link ClusterClient#ofNodes}. */
  public NodeClient(ClusterClient client) {
    this.client = client;
  }

  /**
   * Sends a GET request and returns the response's body, which the caller closes. Reads of a
   * followed log block; another thread may close the stream.
   *
   * @param nodeId the node that must answer there
   * @param name its hostname, for errors
   * @param address host:port of its :2377
   * @param target path and query
   * @param limit time until the answer's head has arrived; see {@link NodeReader#get}
   * @throws ApiException the node's own refusal
   * @throws SSLPeerUnverifiedException if another node responds there
   * @throws IOException with a complete sentence when the node cannot be reached; a {@link
   *     ConnectException} or a {@link BusyNodeException} if that is the reason
   */
  public InputStream open(String nodeId, String name, String address, String target, Duration limit)
      throws IOException, InterruptedException {
    HttpResponse<InputStream> answer;
    try {
      answer = get(address, target, limit);
    } catch (IOException e) {
      String message = "node " + name + " does not respond: " + ErrorText.of(e);
      if (BusyNodeException.isLikely(e)) {
        throw new BusyNodeException(message);
      }
      throw ErrorText.isRefusal(e) ? new ConnectException(message) : new IOException(message);
    }
    String id = answer.sslSession().map(TlsContexts::peerId).orElse(null);
    if (!nodeId.equals(id)) {
      answer.body().close();
      throw new SSLPeerUnverifiedException(
          "expected node %s (%s) at %s, but found node %s".formatted(name, nodeId, address, id));
    }
    if (answer.statusCode() != 200) {
      throw new ApiException(answer.statusCode(), ErrorText.of(answer));
    }
    return answer.body();
  }

  private HttpResponse<InputStream> get(String address, String target, Duration limit)
      throws IOException, InterruptedException {
    if (limit.compareTo(NodeReader.LIMIT) <= 0) {
      return client.send(address, "GET", target, Map.of(), new byte[0], limit);
    }
    Duration onLink = client.roundTrip(address).extend(limit, ClusterClient.REQUEST_TRIPS);
    return client.sendDedicated(
        () -> true, ClusterClient.request(address, "GET", target, Map.of(), new byte[0], onLink));
  }

  /** Whether that very node responds at the address, even if with a refusal. */
  public boolean responds(String nodeId, String address, Duration limit)
      throws InterruptedException {
    try (InputStream _ = open(nodeId, nodeId, address, Paths.MESH + "/local/time", limit)) {
      return true;
    } catch (ApiException _) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
