package io.meshd.daemon.cluster.control;

import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.daemon.security.Pem;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** Sends a node's reports and other messages about itself to a manager's :2377. */
public final class RemoteReports {
  private static final Duration LIMIT = Duration.ofSeconds(12);
  private static final Duration LEAVE_LIMIT = Duration.ofSeconds(2);
  private static final Duration PAUSE_PATIENCE = Duration.ofMillis(500);
  private static final Duration ELECTION_POLL = Duration.ofMillis(20);
  private static final int UNAVAILABLE = 503;
  private static final Map<String, String> JSON = Map.of("Content-Type", "application/json");

  private final ManagerAddresses managers;
  private final ClusterClient client;
  private final Duration limit;
  private final Duration leaveLimit;
  private final Duration beatLimit;

  public RemoteReports(ManagerAddresses managers, ClusterClient client) {
    this(managers, client, LIMIT, LEAVE_LIMIT, HeartbeatConnection.ANSWER_LIMIT);
  }

  /**
   * The same with other limits, for machines where an answer takes seconds.
   *
   * @param limit for the answer to a report or question
   * @param leaveLimit for the answer to the news that the node leaves, or its daemon stops
   * @param beatLimit for the answer to a beat
   */
  RemoteReports(
      ManagerAddresses managers,
      ClusterClient client,
      Duration limit,
      Duration leaveLimit,
      Duration beatLimit) {
    this.managers = managers;
    this.client = client;
    this.limit = limit;
    this.leaveLimit = leaveLimit;
    this.beatLimit = beatLimit;
  }

  /**
   * Delivers the reports of this node's tasks; returns once they are in the state.
   *
   * @param reports empty for a heartbeat
   * @throws IOException when no manager accepted them; the caller tries again
   */
  public void send(List<Command.Report> reports) throws IOException, InterruptedException {
    report(new AgentMessages.ReportCall(reports));
  }

  /**
   * Sends a heartbeat.
   *
   * @param impairment why this node cannot start tasks, or empty
   * @param relayed the heartbeats that this follower got in place of the leader
   */
  void heartbeat(String impairment, NodeLiveness.Relayed relayed)
      throws IOException, InterruptedException {
    report(
        new AgentMessages.ReportCall(
            List.of(), relayed.workers(), impairment, relayed.impairments()));
  }

  private void report(AgentMessages.ReportCall call) throws IOException, InterruptedException {
    // A heartbeat waits for no commit, and must find another manager before the node is down.
    Duration wait = call.reports().isEmpty() ? limit.dividedBy(2) : limit;
    var _ = post(AgentMessages.REPORT, Json.bytes(call), wait);
  }

  /**
   * Opens a heartbeat connection to the manager that responded last; null when it is of an older
   * version.
   */
  @Nullable HeartbeatConnection openBeatLine() throws IOException {
    List<String> known = managers.list();
    if (known.isEmpty()) {
      return null;
    }
    String manager = known.getFirst();
    SSLSocket socket = client.connect(manager, HeartbeatConnection.PROTOCOL);
    return socket == null
        ? null
        : new HeartbeatConnection(
            socket, manager, managers, beatLimit, () -> client.roundTrip(manager));
  }

  /**
   * Announces that this node leaves, so that it is down at once. Waits for the end of an election:
   * the leader that leaves has just caused one.
   *
   * @throws IOException when no manager receives it; the node is then down after the grace period
   */
  public void leave() throws IOException, InterruptedException {
    announce(AgentMessages.LEAVE, leaveLimit);
  }

  /**
   * Announces that this node's daemon stops while its tasks run on, so that they get no new
   * connections.
   *
   * @param successorFollows another daemon takes its place immediately
   * @throws IOException when no manager receives it
   */
  public void pause(boolean successorFollows) throws IOException, InterruptedException {
    String path =
        AgentMessages.PAUSE + (successorFollows ? "?" + AgentMessages.FOLLOWED + "=true" : "");
    announce(path, PAUSE_PATIENCE);
  }

  /** {@code patience}: how long to repeat the call while the managers have no leader. */
  private void announce(String path, Duration patience) throws IOException, InterruptedException {
    long end = System.nanoTime() + patience.toNanos();
    while (true) {
      try {
        var _ = post(path, new byte[0], leaveLimit);
        return;
      } catch (NoLeaderException e) {
        if (System.nanoTime() - end >= 0) {
          throw e;
        }
        Thread.sleep(ELECTION_POLL);
      }
    }
  }

  /**
   * Asks for a new certificate of this node.
   *
   * @param request PKCS #10 as PEM
   * @throws RemovedNodeException when no manager issues a certificate, and at least one says that
   *     this node was removed
   */
  public X509Certificate renew(String request) throws IOException, InterruptedException {
    byte[] answer =
        post(AgentMessages.RENEW, Json.bytes(new AgentMessages.RenewCall(request)), limit);
    return Pem.certificate(
        Json.MAPPER.readValue(answer, AgentMessages.RenewAnswer.class).certificate());
  }

  /**
   * Reads what a manager needs to take part in the log.
   *
   * @throws IOException with a complete sentence when no manager answers
   */
  public AgentMessages.MembersAnswer members() throws IOException, InterruptedException {
    return Json.MAPPER.readValue(
        call("GET", AgentMessages.MEMBERS, new byte[0], limit), AgentMessages.MembersAnswer.class);
  }

  /**
   * Asks for this node's signed assignments. That needs no commit, so a manager has little time.
   */
  public AgentMessages.AssignmentsAnswer assignments(AgentMessages.AssignmentsCall call)
      throws IOException, InterruptedException {
    return Json.MAPPER.readValue(
        post(AgentMessages.ASSIGNMENTS, Json.bytes(call), leaveLimit),
        AgentMessages.AssignmentsAnswer.class);
  }

  /** Sends this node's description, with its certificate's issuer and the CAs that it trusts. */
  public void describe(Nodes.NodeDescription own) throws IOException, InterruptedException {
    var _ = post(AgentMessages.DESCRIBE, Json.bytes(new AgentMessages.DescribeCall(own)), limit);
  }

  /** Returns once the result is in the state. */
  public void pulled(ImagePull.Result result) throws IOException, InterruptedException {
    var _ = post(AgentMessages.PULLED, Json.bytes(result), limit);
  }

  private byte[] post(String path, byte[] body, Duration limit)
      throws IOException, InterruptedException {
    return call("POST", path, body, limit);
  }

  private byte[] call(String method, String path, byte[] body, Duration limit)
      throws IOException, InterruptedException {
    IOException failure = new IOException("no manager address is known");
    boolean leaderless = false;
    RemovedNodeException removal = null;
    for (String manager : managers.list()) {
      try {
        HttpResponse<InputStream> answer = client.send(manager, method, path, JSON, body, limit);
        if (answer.statusCode() < 300) {
          managers.prefer(manager);
          try (InputStream content = answer.body()) {
            return content.readAllBytes();
          }
        }
        String refusal = ErrorText.of(answer);
        failure = new IOException(refusal);
        leaderless |= answer.statusCode() == UNAVAILABLE;
        if (RemovedNodeException.isSaidBy(answer.statusCode(), refusal)) {
          removal = new RemovedNodeException(refusal);
        }
      } catch (IOException e) {
        failure = e;
      }
    }
    if (removal != null) {
      throw removal;
    }
    throw leaderless ? new NoLeaderException(failure) : failure;
  }

  /** A manager has answered, but none leads. */
  private static final class NoLeaderException extends IOException {
    private static final long serialVersionUID = 1L;

    NoLeaderException(IOException last) {
      super(last.getMessage(), last);
    }
  }
}
