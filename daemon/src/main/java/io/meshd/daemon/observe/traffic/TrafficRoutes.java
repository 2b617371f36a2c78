package io.meshd.daemon.observe.traffic;

import io.meshd.api.FixedText;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.Traffic;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.DocumentLines;
import io.meshd.daemon.cluster.control.FanIn;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.StreamedResponse;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.NodeRecord;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/**
 * Shows the flows, drops and packets of all nodes. The leader sends one {@link Traffic.Question} to
 * every node and merges the lines into one answer as they come. A node stops when its reader is
 * gone, so that no packet watch stays active.
 */
public final class TrafficRoutes {

  private static final NodeCall<Traffic.Question> CALL =
      NodeCall.of(Access.MANAGERS, "traffic").withJson(Traffic.Question.class);

  private static final String TO_WORKERS =
      FixedText.NOT_A_MANAGER.text()
          + ". Run this command on a manager, or use --local for"
          + " this node only.";

  private final ClusterAccess cluster;
  private final WhileActive<NodeTraffic> here;

  public TrafficRoutes(ClusterAccess cluster, WhileActive<NodeTraffic> here) {
    this.cluster = cluster;
    this.here = here;
  }

  private interface QuestionParser {
    Traffic.Question of(Exchange exchange, Proposer proposer);
  }

  public void addTo(Routes routes) {
    all(routes, Paths.FLOWS, (exchange, _) -> flows(exchange));
    all(routes, Paths.DROPS, (exchange, _) -> drops(exchange));
    all(routes, Paths.PACKETS, (exchange, leader) -> WatchedPair.of(exchange, leader.state()));
    routes.add(Access.LOCAL, "GET", Paths.LOCAL_FLOWS, e -> answerLocally(e, flows(e)));
    routes.add(Access.LOCAL, "GET", Paths.LOCAL_DROPS, e -> answerLocally(e, drops(e)));
    CALL.serve(routes, this::answerLocally);
  }

  private static Traffic.Question flows(Exchange exchange) {
    String service = exchange.query("service");
    return new Traffic.Flows(
        service == null || service.isEmpty() ? null : service, exchange.flag("follow"));
  }

  private static Traffic.Question drops(Exchange exchange) {
    return new Traffic.Drops(exchange.flag("follow"));
  }

  private void all(Routes routes, String path, QuestionParser asked) {
    cluster.add(
        routes,
        "GET",
        path,
        (exchange, leader) -> all(exchange, leader, asked.of(exchange, leader)),
        TO_WORKERS);
  }

  private void all(Exchange exchange, Proposer leader, Traffic.Question question)
      throws InterruptedException {
    DocumentLines lines = new DocumentLines(exchange);
    FanIn sources = new FanIn();
    exchange.onDisconnect(sources::stop);
    for (NodeRecord node : leader.state().presentNodes()) {
      boolean self = node.id().equals(cluster.control().localStatus().nodeId());
      sources.add(
          "traffic-" + node.hostname(),
          () -> {
            if (self) {
              writeOwn(question, lines);
            } else if (node.status() == NodeRecord.NodeState.READY) {
              copy(node, question, lines, leader);
            } else {
              note(lines, node.hostname(), "the node is not ready and was not queried");
            }
          },
          e -> note(lines, node.hostname(), String.valueOf(e.getMessage())));
    }
    sources.await();
  }

  private static void note(DocumentLines lines, String node, String text) {
    try {
      lines.write(Json.bytes(new Traffic.Note(node, text)));
    } catch (IOException _) {
      // The reader is gone, which is why the node's answer ended.
    }
  }

  private void copy(
      NodeRecord node, Traffic.Question question, DocumentLines lines, Proposer leader)
      throws IOException, InterruptedException {
    boolean ended =
        new StreamedResponse(cluster.nodes(), leader::state)
            .read(
                node,
                CALL,
                question,
                answer -> {
                  BufferedReader in =
                      new BufferedReader(new InputStreamReader(answer, StandardCharsets.UTF_8));
                  for (String line = in.readLine(); line != null; line = in.readLine()) {
                    lines.write(line.getBytes(StandardCharsets.UTF_8));
                  }
                });
    if (!ended) {
      throw new IOException("the node went down; its output ends here");
    }
  }

  /** Answers for this node alone. */
  private void answerLocally(Exchange exchange, Traffic.Question question)
      throws IOException, InterruptedException {
    here.require();
    Thread teller = Thread.currentThread();
    exchange.onDisconnect(teller::interrupt);
    writeOwn(question, new DocumentLines(exchange));
  }

  private void writeOwn(Traffic.Question question, DocumentLines lines)
      throws IOException, InterruptedException {
    here.require().write(question, document -> lines.write(Json.bytes(document)));
  }
}
