package io.meshd.daemon.cluster.control;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.cluster.control.NodeRequests.Question;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A GET request about one node to its :2377, described once for both ends.
 *
 * @param since the log format that a node needs for the call
 * @param target makes path and query from the route's path and a request
 * @param request reads that request again
 */
public record NodeCall<Q>(
    Access callers,
    String path,
    int since,
    BiFunction<String, Q, String> target,
    Function<Exchange, Q> request) {
  private static final int MAX_RESPONSE_BYTES = 32 << 20;

  /** The request of a call without parameters. */
  public enum Nothing {
    NOTHING
  }

  @FunctionalInterface
  public interface Responder<Q> {
    void respond(Exchange exchange, Q request) throws IOException, InterruptedException;
  }

  /** {@code name}: the route's path below {@code /mesh/v1/local/}. */
  public static NodeCall<Nothing> of(Access callers, String name) {
    return of(callers, name, VersionFloor.FORMAT);
  }

  /** A call that the previous release lacks. */
  public static NodeCall<Nothing> of(Access callers, String name, int since) {
    return new NodeCall<>(
        callers, Paths.MESH + "/local/" + name, since, (path, _) -> path, _ -> Nothing.NOTHING);
  }

  public <R> NodeCall<R> with(BiFunction<String, R, String> write, Function<Exchange, R> read) {
    return new NodeCall<>(callers, path, since, write, read);
  }

  /** Sends the request as JSON in the query, which is the way for new calls. */
  public <R> NodeCall<R> withJson(Class<R> type) {
    Base64.Encoder base64 = Base64.getUrlEncoder().withoutPadding();
    return with(
        (to, asked) -> to + "?ask=" + base64.encodeToString(Json.bytes(asked)),
        exchange -> decode(Objects.requireNonNullElse(exchange.query("ask"), ""), type));
  }

  private static <R> R decode(String text, Class<R> type) {
    try {
      return Json.MAPPER.readValue(Base64.getUrlDecoder().decode(text), type);
    } catch (IllegalArgumentException | IOException e) {
      throw new ApiException(400, "invalid request: " + e.getMessage());
    }
  }

  public void serve(Routes routes, Responder<Q> responder) {
    routes.add(callers, "GET", path, call -> responder.respond(call, request.apply(call)));
  }

  /** See {@link NodeReader#get}. An older node is asked too, as it may just have been upgraded. */
  public InputStream open(NodeReader nodes, NodeRecord node, Q asked, Duration limit)
      throws IOException, InterruptedException {
    try {
      return nodes.get(node, target.apply(path, asked), limit);
    } catch (IOException e) {
      if (NodeReader.isNotFound(e) && !node.knows(since)) {
        throw new IOException("meshd on " + node.hostname() + " is too old for this request");
      }
      throw e;
    }
  }

  /** Tries the managers in turn until the leader responds, and returns its response. */
  public byte[] askLeader(ClusterAccess cluster, Q asked) throws IOException, InterruptedException {
    IOException failure = new IOException("no manager is known");
    for (NodeRecord node : cluster.control().state().nodes().values()) {
      if (node.manager() && !node.gone()) {
        try (InputStream response = open(cluster.nodes(), node, asked, NodeReader.LIMIT)) {
          return response.readNBytes(MAX_RESPONSE_BYTES);
        } catch (IOException e) {
          failure = e;
        }
      }
    }
    throw failure;
  }

  /** A call whose response is one JSON document, which {@code here} makes for this node. */
  public record Document<Q, A>(
      ClusterAccess cluster, NodeCall<Q> call, TypeReference<A> type, Question<Q, A> here) {

    public void addTo(Routes routes) {
      call.serve(routes, (exchange, asked) -> exchange.respond(200, here.ask(asked)));
    }

    public A ask(NodeRecord node, Q asked) throws IOException, InterruptedException {
      return ask(node, asked, NodeReader.LIMIT);
    }

    /** Asks any node, this one too. The message of an exception says why it does not respond. */
    public A ask(NodeRecord node, Q asked, Duration limit)
        throws IOException, InterruptedException {
      if (node.id().equals(cluster.control().localStatus().nodeId())) {
        return here.ask(asked);
      }
      // Reads to the end, so that the connection can be reused.
      try (InputStream answer = call.open(cluster.nodes(), node, asked, limit);
          JsonParser parser = NodeInput.response(answer.readNBytes(MAX_RESPONSE_BYTES))) {
        return Json.MAPPER.readValue(parser, type);
      }
    }
  }
}
