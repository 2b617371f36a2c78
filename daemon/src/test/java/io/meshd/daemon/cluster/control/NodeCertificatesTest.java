package io.meshd.daemon.cluster.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.daemon.cluster.certs.CertificateRenewal;
import io.meshd.daemon.cluster.join.JoinClient;
import io.meshd.daemon.cluster.watch.StateCache;
import io.meshd.daemon.cluster.watch.StateWatch;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.security.CertifiedNode;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.JoinToken;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class NodeCertificatesTest extends ManagerAndNodes {
  @Test
  void admitsNodeWithToken() throws Exception {
    NodeIdentity node = manager.join("w1");
    assertEquals(NodeRole.WORKER, node.role());
    assertEquals(manager.identity.clusterId(), node.clusterId());
    assertEquals(List.of(manager.identity.controlAddress()), node.managers());
    assertEquals("127.0.0.1:2377", node.controlAddress());
    assertEquals("127.0.0.1", node.vtep());
    assertEquals(4789, node.dataPathPort());
    NodeRecord record = manager.state().nodes().get(node.nodeId());
    assertNotNull(record);
    assertEquals("w1", record.hostname());
    assertFalse(record.manager());
  }

  @Test
  void workerGetsTheRootButNotItsKey() throws Exception {
    StateWatch watch = watch(manager.join("w1"), "cache");
    watch.start();
    await().atMost(LIMIT).until(() -> watch.state().cluster() != null);
    Authority authority = Objects.requireNonNull(watch.state().cluster()).authority();
    assertEquals(new Authority(manager.ca().rootPem(), null, null), authority);
  }

  @Test
  void refusesWrongTokenInSwarmsWords() {
    JoinToken other = JoinToken.create(manager.ca().root());
    for (String token : List.of("", "nonsense", other.toString())) {
      ApiException refused = assertThrows(ApiException.class, () -> joinWith(token));
      assertEquals(
          "invalid join token: a valid join token is necessary to join this cluster",
          refused.text());
      assertEquals(400, refused.status());
    }
    assertEquals(1, manager.state().nodes().size());
  }

  @Test
  void joiningNodeRejectsManagerOfOtherCluster() {
    JoinToken other = JoinToken.create(ClusterCa.create().root());
    ApiException refused = assertThrows(ApiException.class, () -> joinWith(other.toString()));
    assertTrue(
        refused.text().contains("remote CA does not match fingerprint. Expected: "),
        refused.text());
    assertEquals(1, manager.state().nodes().size());
  }

  @Test
  void refusesNodeWithOtherAddressFamily() {
    ApiException refused =
        assertThrows(
            ApiException.class,
            () ->
                PatientClients.join(
                    List.of(manager.identity.controlAddress()),
                    manager.workerToken(),
                    new JoinClient.Applicant(
                        "active", TestManager.description("w"), "fd00::7", 2377, null)));
    assertEquals(
        "--advertise-addr must be an IPv4 address, not fd00::7: the nodes of this swarm reach each"
            + " other over IPv4",
        refused.text());
    assertEquals(400, refused.status());
    assertEquals(1, manager.state().nodes().size());
  }

  @Test
  void joinErrorNamesUnreachableManager() {
    ApiException refused =
        assertThrows(
            ApiException.class,
            () ->
                JoinClient.join(
                    List.of("127.0.0.1:1"),
                    manager.workerToken(),
                    new JoinClient.Applicant(
                        "active", TestManager.description("w"), null, 2377, null)));
    assertEquals("cannot join through 127.0.0.1:1: connection refused", refused.text());
    assertEquals(503, refused.status());
  }

  @Test
  void joiningNodeConnectsAgainToBusyManager() throws Exception {
    FaultyRelay relay = closing(new FaultyRelay(manager.identity.controlAddress()));
    relay.refuse(3);
    NodeIdentity node =
        PatientClients.join(
                List.of(relay.address()),
                manager.workerToken(),
                new JoinClient.Applicant("active", TestManager.description("w1"), null, 2377, null))
            .identity();
    assertEquals(0, relay.refusalsLeft());
    assertEquals(2, manager.state().nodes().size());
    assertNotNull(manager.state().nodes().get(node.nodeId()));
  }

  private NodeIdentity joinWith(String token) throws InterruptedException {
    return PatientClients.join(
            List.of(manager.identity.controlAddress()),
            token,
            new JoinClient.Applicant("active", TestManager.description("w"), null, 2377, null))
        .identity();
  }

  @Test
  void joiningNodeHearsWhichAddressManagerSees() throws Exception {
    JoinClient.Joined translated = manager.join("w1", "192.0.2.9");
    assertEquals("192.0.2.9", translated.identity().advertiseAddress());
    assertEquals("127.0.0.1", translated.seenAddress());
    assertNull(manager.join("w2", "127.0.0.1").seenAddress());
  }

  @Test
  void checksRoleOfCertificate() throws Exception {
    manager
        .server
        .routes()
        .add(Routes.Access.MANAGERS, "GET", "/secret", exchange -> exchange.respond(200, "x"));
    ClusterClient worker = client(manager.join("w1"));
    assertEquals(403, call(worker, "GET", "/secret").statusCode());
    assertEquals(200, call(client(manager.identity), "GET", "/secret").statusCode());
    SSLContext context = TlsContexts.joining(JoinToken.parse(manager.workerToken()));
    ClusterClient withoutCertificate = closing(PatientClients.of(() -> context, () -> context));
    assertEquals(403, call(withoutCertificate, "GET", AgentMessages.WATCH).statusCode());
  }

  @Test
  void refusesCertificateOfOtherCluster() throws Exception {
    try (TestManager other = TestManager.create(folder.resolve("other"))) {
      NodeIdentity foreign = other.join("w1");
      NodeIdentity mixed =
          NodeIdentity.of(
              foreign.nodeId(),
              foreign.clusterId(),
              foreign.role(),
              foreign.key(),
              foreign.certificate(),
              manager.ca().root(),
              List.of());
      ClusterClient client = client(mixed);
      assertThrows(IOException.class, () -> call(client, "GET", AgentMessages.WATCH));
    }
  }

  /** Sets how long certificates are valid that the manager issues from now on. */
  private void issueFor(Duration life) {
    manager.must(
        new Command.UpdateCluster(
            "2026-01-01T00:00:00Z",
            Objects.requireNonNull(manager.state().cluster()).version(),
            5,
            life.toNanos(),
            null));
  }

  @Test
  void nodeRenewsCertificateBeforeItExpires() throws Exception {
    String name = "renewing";
    issueFor(Duration.ofSeconds(20)); // half of it is left for the renewal
    NodeIdentity first = manager.join(name);
    issueFor(Duration.ofMinutes(10)); // later certificates outlast the test
    NodeCredentials credentials = new NodeCredentials(first);
    IdentityStore store = new IdentityStore(folder.resolve(name));
    store.save(first);
    ClusterClient client = closing(PatientClients.ofManagers(credentials));
    RemoteReports reports = PatientClients.reports(managers(), client);
    StateWatch watch = closing(new StateWatch(managers(), client, cache(name + "-cache", first)));
    CertificateRenewal renewal =
        closing(new CertificateRenewal(credentials, reports::renew, store::saveCertificate));
    watch.subscribe(renewal);
    watch.start();
    renewal.start();
    closing(new Heartbeat(reports, () -> "")).start();

    Instant end = first.certificate().getNotAfter().toInstant().plusSeconds(1);
    await().atMost(LIMIT).until(() -> Instant.now().isAfter(end));
    X509Certificate second = credentials.certificate();
    assertNotEquals(first.certificate(), second);
    issueFor(Duration.ofMinutes(5)); // a certificate that lasts longer is replaced at once
    await().atMost(LIMIT).until(() -> !credentials.certificate().equals(second));
    // On a busy machine the node may be down for a moment because its calls are late.
    await().atMost(LIMIT).until(() -> statusOf(first.nodeId()) == NodeState.READY);
    addNetwork(manager, "late");
    await().atMost(LIMIT).until(() -> hasNetwork(watch.state(), "late"));

    // New handshakes with the certificate in use, the one on disk, and the expired one.
    ClusterClient now = closing(PatientClients.ofManagers(credentials));
    assertEquals(200, call(now, "GET", AgentMessages.WATCH).statusCode());
    NodeIdentity stored = Objects.requireNonNull(store.load());
    assertTrue(stored.certificate().getNotAfter().toInstant().isAfter(end));
    assertEquals(200, call(client(stored), "GET", AgentMessages.WATCH).statusCode());
    ClusterClient old = client(first);
    assertThrows(IOException.class, () -> call(old, "GET", AgentMessages.WATCH));
  }

  @Test
  void serverPresentsRenewedCertificateToNewConnections() throws Exception {
    NodeIdentity node = manager.join("w1");
    X509Certificate before = presented(node);
    assertEquals(manager.identity.certificate(), before);
    KeyPair keys = NodeKeys.generate();
    X509Certificate next =
        manager
            .ca()
            .issue(
                keys.getPublic(),
                manager.identity.nodeId(),
                NodeRole.MANAGER,
                manager.identity.clusterId(),
                Duration.ofHours(1));
    manager.credentials.renew(keys.getPrivate(), next);
    assertEquals(next, presented(node));
  }

  private X509Certificate presented(NodeIdentity node) throws Exception {
    var session = call(client(node), "GET", AgentMessages.WATCH).sslSession().orElseThrow();
    return (X509Certificate) session.getPeerCertificates()[0];
  }

  @Test
  void renewsOnlyForCallerThatIsStillMember() throws Exception {
    NodeIdentity node = manager.join("w1");
    RemoteReports reports = reports(node);
    KeyPair keys = NodeKeys.generate();
    new NodeCredentials(node).check(keys, reports.renew(NodeKeys.request(keys)));
    IOException refused = assertThrows(IOException.class, () -> reports.renew("nonsense"));
    assertEquals("no CERTIFICATE REQUEST block in PEM text", refused.getMessage());
    manager.must(new Command.RemoveNode("2026-01-01T00:00:00Z", node.nodeId(), true));
    // The failure of another manager does not hide the removal.
    ManagerAddresses two =
        new ManagerAddresses(List.of(manager.identity.controlAddress(), "127.0.0.1:1"), _ -> {});
    RemoteReports both = PatientClients.reports(two, client(node));
    IOException removed =
        assertThrows(RemovedNodeException.class, () -> both.renew(NodeKeys.request(keys)));
    assertEquals(
        "Permission denied: node " + node.nodeId() + " was removed from swarm",
        removed.getMessage());
    // A manager without a leader may lack a node that has joined since.
    manager.stepDown();
    IOException leaderless =
        assertThrows(IOException.class, () -> reports.renew(NodeKeys.request(keys)));
    assertFalse(leaderless instanceof RemovedNodeException, leaderless::toString);
  }

  @Test
  void renewedCertificateHasCallersIdAndRoleOfState() throws Exception {
    NodeIdentity node = manager.join("w1");

    for (NodeRole role : List.of(NodeRole.WORKER, NodeRole.MANAGER)) {
      var spec = new Nodes.NodeSpec(null, Map.of(), role.word(), "active");
      // The leader changes the node's version too, when it sets its status.
      await().atMost(LIMIT).untilAsserted(() -> updateSpec(node.nodeId(), spec));

      var renewed = CertifiedNode.of(reports(node).renew(NodeKeys.request(NodeKeys.generate())));

      assertEquals(node.nodeId(), renewed.nodeId());
      assertEquals(role, renewed.role());
    }
  }

  private void updateSpec(String nodeId, Nodes.NodeSpec spec) {
    long version = Objects.requireNonNull(manager.state().nodes().get(nodeId)).version();
    manager.must(new Command.UpdateNodeSpec("2026-01-01T00:00:00Z", nodeId, version, spec));
  }

  @Test
  void refusesWatchOfRemovedNode() throws Exception {
    NodeIdentity node = manager.join("w1");
    StateWatch watch = watch(node, "cache");
    watch.start();
    await().atMost(LIMIT).until(watch::connected);
    manager.must(new Command.RemoveNode("2026-01-01T00:00:00Z", node.nodeId(), true));
    await().atMost(LIMIT).until(() -> !watch.refusal().isEmpty());
    assertEquals(
        "Permission denied: node " + node.nodeId() + " was removed from swarm", watch.refusal());
    assertNull(manager.state().nodes().get(node.nodeId()));
  }

  @Test
  void removedNodeEndsItsWork() throws Exception {
    NodeIdentity node = manager.join("w1");
    addNetwork(manager, "net");
    ClusterState before = manager.state();
    Socket silent = closing(new Socket()); // refuses connections
    silent.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    String own = manager.identity.controlAddress();
    String other = "127.0.0.1:" + silent.getLocalPort();
    manager.must(new Command.RemoveNode("2026-01-01T00:00:00Z", node.nodeId(), true));
    StateWatch sure = restarted(node, before, "sure", own, other);
    await().atMost(LIMIT).until(sure::workEnded);
    assertTrue(sure.removed());
    assertEquals(Map.of(), sure.state().networks());
    assertNotNull(sure.state().nodes().get(node.nodeId()));
    // A manager that is cut off does not know who has joined since.
    manager.stepDown();
    StateWatch unsure = restarted(node, before, "unsure", own, other);
    await().atMost(LIMIT).until(() -> unsure.failedRounds() >= 3);
    assertFalse(unsure.removed());
    assertTrue(hasNetwork(unsure.state(), "net"));
  }

  /** The watch of a node that has an old state on its disk. */
  private StateWatch restarted(
      NodeIdentity node, ClusterState old, String folder, String... managers) {
    try (StateCache disk = cache(folder, node)) {
      disk.keep(old);
    }
    ManagerAddresses known = new ManagerAddresses(List.of(managers), list -> {});
    StateWatch watch =
        closing(new StateWatch(known, client(node), cache(folder, node), Duration.ZERO));
    watch.start();
    return watch;
  }
}
