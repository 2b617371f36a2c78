package io.meshd.daemon.cluster.control;

import io.meshd.daemon.cluster.join.JoinClient;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.TlsContexts;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** Clients of :2377 for tests whose subject is not their limits. */
final class PatientClients {
  /** Only a hang reaches it: on a busy machine a TLS handshake takes many seconds. */
  static final Duration LIMIT = Duration.ofSeconds(90);

  private PatientClients() {}

  static ClusterClient ofManagers(NodeCredentials credentials) {
    return of(() -> TlsContexts.clientOfManagers(credentials), credentials::certificate);
  }

  static ClusterClient ofNodes(NodeCredentials credentials) {
    return of(() -> TlsContexts.clientOfNodes(credentials), credentials::certificate);
  }

  static ClusterClient of(Supplier<SSLContext> contexts, Supplier<Object> certificate) {
    return new ClusterClient(new TlsDialer(contexts, LIMIT, LIMIT), LIMIT, certificate);
  }

  static RemoteReports reports(ManagerAddresses managers, ClusterClient client) {
    return new RemoteReports(managers, client, LIMIT, LIMIT, LIMIT);
  }

  /** {@code remotes}: host:port. */
  static JoinClient.Joined join(List<String> remotes, String token, JoinClient.Applicant applicant)
      throws InterruptedException {
    try {
      return JoinClient.join(remotes, token, applicant, new JoinClient.Limits(LIMIT, LIMIT, LIMIT));
    } catch (JoinClient.NoResponseException e) {
      throw new AssertionError(e);
    }
  }
}
