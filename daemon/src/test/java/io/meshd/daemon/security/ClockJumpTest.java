package io.meshd.daemon.security;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.certs.CertificateRenewal;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node has a certificate that was issued while the clock was wrong. */
class ClockJumpTest {
  private static final Duration LIFE = Duration.ofDays(90);

  private final ClusterCa ca = ClusterCa.create();
  private final KeyPair keys = NodeKeys.generate();
  private final List<X509Certificate> stored = new CopyOnWriteArrayList<>();

  private X509Certificate issuedIn(int days) {
    return ca.issue(
        keys.getPublic(),
        "n1",
        NodeRole.MANAGER,
        "cluster",
        LIFE,
        Instant.now().plus(Duration.ofDays(days)));
  }

  private NodeCredentials credentials(X509Certificate first) {
    return new NodeCredentials(
        NodeIdentity.of(
            "n1", "cluster", NodeRole.MANAGER, keys.getPrivate(), first, ca.root(), List.of()));
  }

  private void assertHeals(NodeCredentials credentials, CertificateRenewal.Issuer issuer) {
    try (var renewal = new CertificateRenewal(credentials, issuer, (_, kept) -> stored.add(kept))) {
      renewal.onState(TestCluster.of(1).state());
      renewal.start();
      await().until(() -> credentials.invalidity().isEmpty());
      assertEquals(List.of(credentials.certificate()), stored);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {60, -100})
  void nodeReturnsToPreviousCertificate(int days) {
    NodeCredentials credentials = credentials(issuedIn(0));
    credentials.renew(keys.getPrivate(), issuedIn(days));
    assertHeals(
        credentials,
        _ -> {
          throw new IOException("no manager accepts this node");
        });
  }

  @Test
  void onlyManagerIssuesAnotherAfterRestart() {
    assertHeals(
        credentials(issuedIn(60)),
        request -> ca.sign(request, "n1", NodeRole.MANAGER, "cluster", LIFE));
  }

  @Test
  void restartedNodeReturnsToPreviousCertificate(@TempDir Path folder) throws IOException {
    X509Certificate valid = issuedIn(0);
    IdentityStore before = new IdentityStore(folder);
    before.save(credentials(valid).identity());
    before.saveCertificate(keys.getPrivate(), issuedIn(60));
    UnlockKey lock = UnlockKey.drawn();
    assertTrue(before.lock(lock));

    IdentityStore after = new IdentityStore(folder);
    NodeCredentials locked = new NodeCredentials(requireNonNull(after.load()));
    after.restorePrevious(locked);
    assertNull(locked.fallback());

    NodeCredentials unlocked = new NodeCredentials(requireNonNull(after.unlock(lock)));
    after.restorePrevious(unlocked);
    assertEquals(valid, requireNonNull(unlocked.fallback()).certificate());
  }
}
