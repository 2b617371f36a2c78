package io.meshd.daemon.node.role;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeKeys;
import java.io.IOException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;

/** Gets this node the certificate for the role that the managers give it. */
public final class RoleCertificate {
  private RoleCertificate() {}

  /**
   * Asks for a certificate, and uses it from now on. A manager that was demoted and then removed
   * gets none. It becomes a worker with its present certificate, and ends its tasks as one.
   *
   * @return the node's identity in the certificate's role
   * @throws IOException in words when no manager gives one
   */
  public static NodeIdentity ask(ClusterRole current) throws IOException, InterruptedException {
    KeyPair keys = NodeKeys.generate();
    NodeCredentials credentials = current.credentials();
    X509Certificate certificate;
    try {
      certificate = current.askCertificate(NodeKeys.request(keys));
    } catch (RemovedNodeException e) {
      if (current instanceof ManagerRole manager && manager.demoted()) {
        return credentials
            .renewed(manager.identity())
            .withManagers(manager.managers())
            .withRole(NodeRole.WORKER);
      }
      throw e;
    }
    credentials.check(keys, certificate);
    NodeRole role = NodeCredentials.roleOf(certificate);
    if (role == null) {
      throw new IOException("the managers issued a certificate without a role");
    }
    credentials.renew(keys.getPrivate(), certificate);
    return current
        .identity()
        .withManagers(current.managers())
        .withRole(role, keys.getPrivate(), certificate);
  }
}
