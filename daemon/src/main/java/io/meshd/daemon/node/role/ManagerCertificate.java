package io.meshd.daemon.node.role;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.certs.AuthorityFollower;
import io.meshd.daemon.cluster.certs.CertificateRenewal;
import io.meshd.daemon.cluster.control.Authorities;
import io.meshd.daemon.cluster.control.RemoteReports;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.machine.StateMachine;
import io.meshd.dataplane.sys.OpenParts;
import java.io.IOException;
import java.security.cert.X509Certificate;

/** Keeps a manager's certificate and its trusted roots up to date. */
record ManagerCertificate(
    NodeContext context, ReplicatedLog log, StateMachine machine, RemoteReports remote) {

  void follow(StateRelay states, OpenParts parts) {
    NodeCredentials credentials = context.credentials();
    states.subscribe(new AuthorityFollower(credentials, context.store()::saveRoots));
    var renewal = new CertificateRenewal(credentials, this::sign, context.store()::saveCertificate);
    states.subscribe(parts.add(renewal, CertificateRenewal::start));
  }

  /** Renews this node's certificate. The leader signs its own. */
  private X509Certificate sign(String request) throws IOException, InterruptedException {
    NodeIdentity identity = context.identity();
    ClusterRecord cluster = machine.state().cluster();
    if (!log.isLeader() || cluster == null) {
      X509Certificate renewed = remote.renew(request);
      if (NodeCredentials.roleOf(renewed) != NodeRole.MANAGER) {
        // Without a manager's certificate, this node could not leave the log in order.
        throw new IOException("this node is no longer a manager");
      }
      return renewed;
    }
    return Authorities.signing(machine.state())
        .sign(request, identity.nodeId(), identity.role(), cluster.id(), cluster.certificateLife());
  }
}
