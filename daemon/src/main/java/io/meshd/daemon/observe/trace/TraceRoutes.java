package io.meshd.daemon.observe.trace;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Paths;
import io.meshd.api.Traces;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import java.util.Objects;

/** {@code GET /mesh/v1/trace}, answered on the leader, which asks the nodes concerned. */
public final class TraceRoutes {
  static final NodeCall<Traces.Question> CALL =
      NodeCall.of(Access.MANAGERS, "trace").withJson(Traces.Question.class);

  private final ClusterAccess cluster;
  private final NodeCall.Document<Traces.Question, Traces.Found> nodes;

  public TraceRoutes(ClusterAccess cluster, WhileActive<NodeTrace> here) {
    this.cluster = cluster;
    nodes =
        new NodeCall.Document<>(
            cluster, CALL, new TypeReference<>() {}, asked -> here.require().answer(asked));
  }

  public void addTo(Routes routes) {
    nodes.addTo(routes);
    cluster.add(routes, "GET", Paths.TRACE, this::trace);
  }

  private void trace(Exchange exchange, Proposer proposer) throws InterruptedException {
    String protocol = Objects.requireNonNullElse(exchange.query("protocol"), "tcp");
    if (!protocol.equals("tcp") && !protocol.equals("udp")) {
      throw new ApiException(400, "unknown protocol " + protocol + ": must be tcp or udp");
    }
    Tracer tracer =
        new Tracer(proposer.state(), nodes, required(exchange, "dst"), port(exchange), protocol);
    exchange.respond(200, tracer.trace(required(exchange, "src")));
  }

  /** A parameter of the query; 400 without it. */
  public static String required(Exchange exchange, String name) {
    String value = exchange.query(name);
    if (value == null || value.isEmpty()) {
      throw new ApiException(400, "missing query parameter " + name);
    }
    return value;
  }

  private static int port(Exchange exchange) {
    String text = Objects.requireNonNullElse(exchange.query("port"), "0");
    int port = text.matches("[0-9]{1,5}") ? Integer.parseInt(text) : -1;
    if (port < 0 || port > 65_535) {
      throw new ApiException(400, "invalid port " + text + ": must be 0 to 65535");
    }
    return port;
  }
}
