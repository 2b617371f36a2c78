package io.meshd.daemon.rest.swarm;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.AuditLog;
import io.meshd.daemon.cluster.command.Change;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.Requester;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.KeyRotation;
import io.meshd.daemon.state.format.Command;

/** Rotates gossip and data keys, shows their digests, and shows gossip keys in clear to root. */
public final class KeyRoutes {
  private final ClusterAccess cluster;

  public KeyRoutes(ClusterAccess cluster) {
    this.cluster = cluster;
  }

  public void addTo(Routes routes) {
    cluster.add(routes, "GET", Paths.KEYS, this::list);
    cluster.add(routes, "POST", Paths.ROTATE_KEYS, this::rotate);
    routes.add(Access.LOCAL, "GET", Paths.GOSSIP_KEYS, this::show);
  }

  private void list(Exchange exchange, Proposer proposer) {
    ClusterRecord record = proposer.state().cluster();
    if (record == null) {
      throw new ApiException(503, ClusterAccess.NO_SWARM);
    }
    KeyRotation rotation = record.keyRotation();
    exchange.respond(
        200,
        new Mesh.Keys(
            record.gossipKeys().stream().map(ClusterRecord::keyDigest).toList(),
            record.dataKeys().stream().map(ClusterRecord::keyDigest).toList(),
            record.keysRotatedAt(),
            rotation == null ? null : rotation.step().name()));
  }

  /**
   * Shows the gossip keys to root, who could read them from the node's files too. Leaves an audit
   * line, as their owner can join the gossip and report nodes as dead.
   */
  private void show(Exchange exchange) {
    cluster.requireActive();
    ClusterState state = cluster.control().state();
    ClusterRecord record = state.cluster();
    if (record == null) {
      throw new ApiException(503, ClusterAccess.NO_SWARM);
    }
    Requester requester = cluster.requester(exchange);
    Change read = new Change("show", "gossip-keys", "", record.id());
    if (!exchange.peer().isRoot()) {
      String reason = "permission denied: only root may see the gossip keys";
      AuditLog.refused(requester, read, state.version(), reason);
      throw new ApiException(403, reason);
    }
    AuditLog.accepted(requester, read, state.version());
    exchange.respond(200, new Mesh.GossipKeys(record.gossipKeys()));
  }

  private void rotate(Exchange exchange, Proposer proposer) {
    ClusterAccess.propose(proposer, new Command.RequestKeyRotation(cluster.now()));
    exchange.respond(200, null);
  }
}
