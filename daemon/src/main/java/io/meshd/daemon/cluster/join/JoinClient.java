package io.meshd.daemon.cluster.join;

import io.meshd.api.FlowCacheSetting;
import io.meshd.api.Json;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.http.HttpAnswer;
import io.meshd.api.http.RequestHead;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.BusyNodeException;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.TlsDialer;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.security.JoinToken;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.security.Pem;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.dataplane.sys.thread.Backoff;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** Joins this node to a cluster: sends token and certificate request, gets its identity. */
public final class JoinClient {
  private JoinClient() {}

  /**
   * How long a joining node waits for a manager.
   *
   * @param connect for TCP; longer than on other connections, as it often knows only one manager
   * @param handshake the longest silence during a TLS handshake
   * @param answer for TLS handshakes that a busy manager breaks off, and again for its answer
   */
  public record Limits(Duration connect, Duration handshake, Duration answer) {
    static final Limits DEFAULT =
        new Limits(Duration.ofSeconds(10), TlsDialer.HANDSHAKE_LIMIT, Duration.ofSeconds(20));
  }

  /**
   * This node's part of the join request.
   *
   * @param availability active, pause, drain
   * @param advertiseAddress without port; null: the address that the manager sees
   * @param controlPort of this node's :2377
   * @param dataPathAddress null: the advertised address
   */
  public record Applicant(
      String availability,
      Nodes.NodeDescription description,
      @Nullable String advertiseAddress,
      int controlPort,
      @Nullable String dataPathAddress) {}

  /**
   * A manager's answer to a node that joins.
   *
   * @param seenAddress under which the manager sees this node, if that is not the advertised
   *     address; else null
   * @param kernel whether the cluster has chosen the eBPF fast path
   */
  public record Joined(NodeIdentity identity, @Nullable String seenAddress, boolean kernel) {}

  /** No manager has got the request, and one may be behind a path that loses packets. */
  public static final class NoResponseException extends IOException {
    private static final long serialVersionUID = 1L;

    NoResponseException(String message) {
      super(message);
    }
  }

  /**
   * Asks each manager in turn until one answers.
   *
   * @param remotes host:port
   * @throws ApiException 400 {@code invalid join token}, the manager's refusal, or 503 when no
   *     manager could be reached or trusted
   * @throws NoResponseException instead of that 503, if the join can safely be tried again
   */
  public static Joined join(List<String> remotes, String token, Applicant applicant)
      throws NoResponseException, InterruptedException {
    return join(remotes, token, applicant, Limits.DEFAULT);
  }

  /** The same with other limits, for machines where a handshake takes seconds. */
  public static Joined join(List<String> remotes, String token, Applicant applicant, Limits limits)
      throws NoResponseException, InterruptedException {
    JoinToken parsed = parse(token);
    KeyPair keys = NodeKeys.generate();
    byte[] call =
        Json.bytes(
            new AgentMessages.JoinCall(
                token,
                NodeKeys.request(keys),
                applicant.availability,
                applicant.description,
                applicant.advertiseAddress,
                applicant.controlPort,
                applicant.dataPathAddress));
    SSLContext context = TlsContexts.joining(parsed);
    TlsDialer dialer = new TlsDialer(() -> context, limits.connect, limits.handshake);
    String failure = "no manager address was given";
    String silent = null;
    boolean asked = false;
    for (String remote : remotes) {
      try (SSLSocket socket = open(dialer, remote, limits.answer)) {
        asked = true;
        AgentMessages.JoinAnswer answer = ask(socket, remote, call, limits.answer);
        return new Joined(
            identity(answer, keys),
            answer.seenAddress(),
            FlowCacheSetting.KERNEL.equals(answer.flowCache()));
      } catch (IOException e) {
        failure = "cannot join through " + remote + ": " + ErrorText.of(e);
        if (e instanceof SocketTimeoutException || e instanceof BusyNodeException) {
          silent = failure;
        }
      }
    }
    if (silent != null && !asked) {
      throw new NoResponseException(silent);
    }
    throw new ApiException(503, failure);
  }

  private static JoinToken parse(String token) {
    try {
      return JoinToken.parse(token);
    } catch (IllegalArgumentException e) {
      throw new ApiException(400, JoinHandler.INVALID_TOKEN);
    }
  }

  private static AgentMessages.JoinAnswer ask(
      SSLSocket socket, String remote, byte[] call, Duration limit) throws IOException {
    socket.setSoTimeout((int) limit.toMillis());
    new RequestHead("POST", AgentMessages.JOIN)
        .header("Host", remote)
        .header("Content-Type", "application/json")
        .header("Content-Length", call.length)
        .header("Connection", "close")
        .send(socket.getOutputStream(), StandardCharsets.US_ASCII, call);
    HttpAnswer answer = HttpAnswer.read(new BufferedInputStream(socket.getInputStream()), false);
    if (answer.status() != 200) {
      throw new ApiException(answer.status(), ErrorText.of(answer.status(), answer.body()));
    }
    return Json.MAPPER.readValue(answer.body(), AgentMessages.JoinAnswer.class);
  }

  /**
   * Connects again where the manager breaks off the handshake: nothing was asked yet, so that this
   * node cannot join twice.
   */
  private static SSLSocket open(TlsDialer dialer, String remote, Duration limit)
      throws IOException, InterruptedException {
    Backoff pauses = new Backoff();
    long end = System.nanoTime() + limit.toNanos();
    for (; ; ) {
      try {
        return dialer.open(new Socket(), remote, TlsDialer.HTTP);
      } catch (BusyNodeException e) {
        if (System.nanoTime() - end > 0) {
          throw e;
        }
        Thread.sleep(pauses.next());
      }
    }
  }

  private static NodeIdentity identity(AgentMessages.JoinAnswer answer, KeyPair keys)
      throws IOException {
    return NodeIdentity.of(
            answer.nodeId(),
            answer.clusterId(),
            answer.role().equals(NodeRole.MANAGER.word()) ? NodeRole.MANAGER : NodeRole.WORKER,
            keys.getPrivate(),
            Pem.certificate(answer.certificate()),
            Pem.certificate(answer.root()),
            answer.managers())
        .withControl(answer.advertiseAddress(), answer.controlAddress())
        .withDataPath(answer.vtep(), answer.dataPathPort());
  }
}
