package io.meshd.daemon.observe.trace;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Paths;
import io.meshd.api.Traces;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.NodeRequests.Question;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;

/** Sends {@link Traces.Question}s to this node and to others, and answers those of others. */
public final class NodeQuestions {
  private static final String LOCAL_TRACE = Paths.MESH + "/local/trace";

  private final NodeRequests nodes;
  private final WhileActive<Question<Traces.Question, Traces.Found>> here;

  /** {@code here}: answers from this node's own tables. */
  public NodeQuestions(
      ClusterAccess cluster,
      NodeReader nodes,
      WhileActive<Question<Traces.Question, Traces.Found>> here) {
    this.nodes = new NodeRequests(cluster.control(), nodes);
    this.here = here;
  }

  /** This node's ID. */
  String self() {
    return nodes.control().localStatus().nodeId();
  }

  void addTo(Routes routes) {
    routes.add(Access.MANAGERS, "GET", LOCAL_TRACE, this::answer);
  }

  private void answer(Exchange exchange) throws IOException, InterruptedException {
    exchange.respond(200, local(NodeRequests.question(exchange, Traces.Question.class)));
  }

  private Traces.Found local(Traces.Question question) throws IOException, InterruptedException {
    return here.require().ask(question);
  }

  /**
   * @throws IOException when the node does not answer; the message says why
   */
  Traces.Found ask(NodeRecord node, Traces.Question question)
      throws IOException, InterruptedException {
    String target = LOCAL_TRACE + NodeRequests.query(question);
    return nodes.get(node, target, new TypeReference<>() {}, _ -> local(question));
  }
}
