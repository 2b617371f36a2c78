package io.meshd.daemon.cluster.join;

import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.Version;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.cluster.command.AuditedProposer;
import io.meshd.daemon.cluster.command.Change;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.command.Requester;
import io.meshd.daemon.cluster.command.WhileLeading;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.Authorities;
import io.meshd.daemon.cluster.control.ManagerAddresses;
import io.meshd.daemon.cluster.control.NodeInput;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.JoinToken;
import io.meshd.daemon.security.Pem;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.ControlAddress;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Map;

/** Admits nodes to the cluster: checks their join token and issues their certificate. */
public final class JoinHandler {
  /** Has Swarm's phrases for a malformed and for a wrong token (swarmkit ca/server.go). */
  static final String INVALID_TOKEN =
      "invalid join token: a valid join token is necessary to join this cluster";

  private final RefusedJoins refused = new RefusedJoins(System::nanoTime);
  private final Ids ids;
  private final WhileLeading proposer;

  public JoinHandler(Ids ids, WhileLeading proposer) {
    this.ids = ids;
    this.proposer = proposer;
  }

  /**
   * @param seenAddress the address that the call came from
   * @throws ApiException 400 {@code invalid join token}; 400 for a request that cannot be signed,
   *     or from a node below the {@link VersionFloor}; 503 when this manager does not lead
   */
  public AgentMessages.JoinAnswer join(AgentMessages.JoinCall call, String seenAddress) {
    Proposer leading = proposer.require();
    ClusterRecord cluster = leading.state().cluster();
    if (cluster == null) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    AuditedProposer audited = new AuditedProposer(leading, Requester.joining(seenAddress));
    NodeRole role = null;
    try {
      role = roleOf(call.token(), cluster);
      return admit(call, role, seenAddress, audited, cluster);
    } catch (ApiException e) {
      boolean invalidToken = role == null;
      long unlogged = refused.count(invalidToken);
      if (unlogged >= 0) {
        audited.refused(
            new Change("join", "node", call.description().hostname(), ""),
            unlogged == 0 ? e.text() : e.text() + " (and " + unlogged + " more that left no line)");
      }
      throw e;
    }
  }

  public RefusedJoins refused() {
    return refused;
  }

  private AgentMessages.JoinAnswer admit(
      AgentMessages.JoinCall call,
      NodeRole role,
      String seenAddress,
      Proposer leading,
      ClusterRecord cluster) {
    if (call.controlPort() < 1 || call.controlPort() > 65_535) {
      throw new ApiException(
          400, "invalid control port " + call.controlPort() + ": it must be from 1 to 65535");
    }
    Nodes.NodeDescription description = NodeInput.description(call.description());
    requireVersion(description);
    String nodeId = ids.next();
    String advertise = call.advertiseAddress() == null ? seenAddress : call.advertiseAddress();
    String control = new ControlAddress(advertise, call.controlPort()).toString();
    String vtep = call.dataPathAddress() == null ? advertise : call.dataPathAddress();
    UnderlayCheck.check(leading.state(), advertise, vtep);
    ClusterCa ca = Authorities.signing(leading.state());
    X509Certificate certificate;
    try {
      certificate = ca.sign(call.csr(), nodeId, role, cluster.id(), cluster.certificateLife());
    } catch (IOException e) {
      throw new ApiException(400, String.valueOf(e.getMessage()));
    }
    Outcome outcome =
        leading.propose(
            new Command.UpsertNode(
                Instant.now().toString(),
                nodeId,
                new Nodes.NodeSpec(null, Map.of(), role.word(), call.availability()),
                description,
                vtep,
                control));
    if (outcome instanceof Outcome.Refused refused) {
      throw new ApiException(refused.reason().httpStatus(), refused.message());
    }
    return new AgentMessages.JoinAnswer(
        nodeId,
        cluster.id(),
        role.word(),
        Pem.of(certificate),
        Authorities.rootPem(leading.state()),
        ManagerAddresses.inState(leading.state()),
        advertise,
        control,
        vtep,
        cluster.dataPathPort(),
        seenAddress.isEmpty() || seenAddress.equals(advertise) ? null : seenAddress,
        SwarmSettings.of(leading.state()).flowCache());
  }

  private static void requireVersion(Nodes.NodeDescription node) {
    if (CommandFormat.of(node) < VersionFloor.FORMAT) {
      throw new ApiException(
          400,
          "meshd %s on %s is too old to join this swarm, whose leader runs %s and accepts %s or later: install the package of meshd %3$s on %2$s, and join again"
              .formatted(
                  node.engine().engineVersion(),
                  node.hostname(),
                  Version.TEXT,
                  VersionFloor.RELEASE));
    }
  }

  private static NodeRole roleOf(String text, ClusterRecord cluster) {
    try {
      JoinToken token = JoinToken.parse(text);
      if (token.sameAs(cluster.workerToken())) {
        return NodeRole.WORKER;
      }
      if (token.sameAs(cluster.managerToken())) {
        return NodeRole.MANAGER;
      }
    } catch (IllegalArgumentException _) {
      // refused like a well-formed token of another cluster
    }
    throw new ApiException(400, INVALID_TOKEN);
  }
}
