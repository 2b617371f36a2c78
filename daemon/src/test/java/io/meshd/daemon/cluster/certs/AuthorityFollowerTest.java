package io.meshd.daemon.cluster.certs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.NodeRole;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.security.Pem;
import io.meshd.daemon.security.TrustedRoots;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import java.security.KeyPair;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AuthorityFollowerTest {
  private final ClusterCa first = ClusterCa.create();
  private final ClusterCa second = ClusterCa.create();
  private final ClusterCa third = ClusterCa.create();
  private final NodeCredentials credentials = issuedBy(second);
  private final List<TrustedRoots> stored = new ArrayList<>();
  private final AuthorityFollower follower = new AuthorityFollower(credentials, stored::add);

  @Test
  void olderStateDoesNotBringBackReplacedCa() {
    follower.onState(state(new Authority(first.rootPem(), null, null)));
    assertEquals(List.of(), stored);
    assertEquals(TrustedRoots.of(second.root()), credentials.roots());
    // From before the end of that replacement: both CAs are trusted.
    follower.onState(state(replacing(first, second)));
    assertEquals(second.root(), credentials.roots().next());
    follower.onState(state(new Authority(second.rootPem(), null, null)));
    assertEquals(TrustedRoots.of(second.root()), credentials.roots());
  }

  @Test
  void followsNextReplacement() {
    follower.onState(state(replacing(second, third)));
    assertEquals(third.root(), credentials.roots().next());
    KeyPair keys = NodeKeys.generate();
    credentials.renew(keys.getPrivate(), issuedBy(third).certificate());
    follower.onState(state(new Authority(third.rootPem(), null, null)));
    assertEquals(TrustedRoots.of(third.root()), credentials.roots());
    assertEquals(List.of(third.root()), stored.stream().skip(1).map(TrustedRoots::root).toList());
  }

  private static ClusterState state(Authority authority) {
    return TestCluster.of(1, authority).state();
  }

  private static Authority replacing(ClusterCa old, ClusterCa next) {
    String crossSigned = Pem.of(old.crossSign(next));
    return new Authority(
        old.rootPem(), null, new Authority.Next(next.rootPem(), next.keyPem(), crossSigned));
  }

  private static NodeCredentials issuedBy(ClusterCa ca) {
    KeyPair keys = NodeKeys.generate();
    return new NodeCredentials(
        NodeIdentity.of(
                "n1",
                "cluster",
                NodeRole.MANAGER,
                keys.getPrivate(),
                ca.issue(keys.getPublic(), "n1", NodeRole.MANAGER, "cluster", Duration.ofDays(1)),
                ca.root(),
                List.of())
            .withControl("127.0.0.1", "127.0.0.1:2377")
            .withDataPath("127.0.0.1", 4789));
  }
}
