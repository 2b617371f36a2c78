package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.peer.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Replaces the CA of a cluster of three managers and two workers while clients send requests, n5 is
 * away and n4 leaves and joins: first with a generated CA, then with the operator's own.
 */
final class RootRotation {
  private static final String CONTROL_ADDRESS = Cluster.address("n1") + ":2377";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");
  private static final int PORT = 8090;

  private final Cluster cluster;
  private final ServiceCommands services;

  RootRotation(Cluster cluster) {
    this.cluster = cluster;
    this.services = new ServiceCommands(cluster);
  }

  void run() throws Exception {
    services.create(
        "pages",
        List.of("--replicas", "2", "-p", PORT + ":80", "--constraint", "node.role==manager"),
        Cluster.pageServer(),
        "80");
    String oldRoot = cluster.meshctl(List.of("swarm", "ca"));
    String oldToken = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker"));
    assertTrue(oldRoot.startsWith("-----BEGIN CERTIFICATE-----"));
    leave("n4");
    cluster.cutNetwork("n5");
    Path answers = cluster.state().resolve("answers");
    Path stopFile = cluster.state().resolve("done");
    Process load =
        cluster.background(
            answers,
            "client",
            ServiceCommands.program(
                Requests.class,
                "2",
                "50",
                "100",
                stopFile.toString(),
                pageAddress("n1"),
                pageAddress("n2")));
    try {
      cluster.meshctl(List.of("swarm", "ca", "--rotate", "-d"));
      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () -> assertEquals(3, nodesWithNewCertificate(), "the managers have new ones"));
      assertEquals("true", rotationInProgress(), "n5 is away, and may come back");
      assertTrue(
          cluster
              .meshctl("n1", "swarm", "ca", "--rotate", "-d")
              .err()
              .contains("a CA rotation is already in progress"));
      assertEquals(oldToken, cluster.meshctl(List.of("swarm", "join-token", "-q", "worker")));
      cluster.meshctl("n4", "swarm", "join", "--token", oldToken, CONTROL_ADDRESS).orFail();
      await().atMost(TIMEOUT).untilAsserted(() -> assertEquals(4, nodesWithNewCertificate()));

      cluster.healNetwork("n5");
      await().atMost(TIMEOUT).untilAsserted(() -> assertEquals("false", rotationInProgress()));
      await().atMost(TIMEOUT).untilAsserted(() -> assertEquals(5, nodesWithNewCertificate()));
      String newRoot = cluster.meshctl(List.of("swarm", "ca"));
      assertNotEquals(oldRoot, newRoot);
      for (String node : NODES) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertTrustedBy(node, newRoot));
      }
      await().atMost(TIMEOUT).untilAsserted(this::assertAllReady);

      leave("n4");
      assertFalse(
          cluster.meshctl("n4", "swarm", "join", "--token", oldToken, CONTROL_ADDRESS).ok());
      String newToken = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker"));
      cluster.meshctl("n4", "swarm", "join", "--token", newToken, CONTROL_ADDRESS).orFail();
    } finally {
      Files.createFile(stopFile);
    }
    assertTrue(load.waitFor(300, TimeUnit.SECONDS), "the requests end");
    String result = Files.readString(answers).strip();
    assertTrue(result.endsWith(" requests, 0 failed"), result);

    // The same with the operator's own CA, without -d: the command prints its progress.
    Path folder = cluster.state();
    cluster.sh(
        "client",
        "cd "
            + folder
            + " && openssl ecparam -name prime256v1 -genkey -noout -out own.key"
            + " && openssl req -x509 -new -key own.key -subj /CN=own-ca -days 3650 -out own.crt");
    String output =
        cluster.meshctl(
            List.of(
                "swarm",
                "ca",
                "--rotate",
                "--ca-cert",
                folder.resolve("own.crt").toString(),
                "--ca-key",
                folder.resolve("own.key").toString()));
    assertTrue(output.startsWith("desired root digest: sha256:"), output);
    assertTrue(output.contains("  rotated CA certificates:   5/5 nodes\n-----BEGIN"), output);
    String ownRoot = Files.readString(folder.resolve("own.crt")).strip();
    assertEquals(ownRoot, cluster.meshctl(List.of("swarm", "ca")));
    for (String node : NODES) {
      assertTrustedBy(node, ownRoot);
    }
    services.remove("pages");
  }

  private static String pageAddress(String node) {
    return Cluster.address(node) + ":" + PORT;
  }

  private void leave(String node) {
    cluster.meshctl(node, "swarm", "leave").orFail();
    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                cluster
                    .meshctl(List.of("node", "ls", "--format", "{{.Hostname}} {{.Status}}"))
                    .contains(node + " Down"));
    cluster.meshctl(List.of("node", "rm", node));
  }

  private void assertAllReady() {
    assertEquals(
        Collections.nCopies(NODES.size(), "Ready"),
        cluster.meshctl(List.of("node", "ls", "--format", "{{.Status}}")).lines().toList());
  }

  private String rotationInProgress() {
    return Boolean.toString(json("/swarm").path("RootRotationInProgress").asBoolean());
  }

  private JsonNode json(String path) {
    return new NodeApi(cluster.state(), "n1").get("/v1.45" + path);
  }

  /** Number of nodes whose certificate is issued by the new root. */
  private long nodesWithNewCertificate() {
    String wanted = issuers("/swarm").getFirst();
    return issuers("/nodes").stream().filter(wanted::equals).count();
  }

  private List<String> issuers(String path) {
    return json(path).findValuesAsText("CertIssuerPublicKey");
  }

  /** Connects until the handshake succeeds: a busy node breaks it off after five seconds. */
  private void assertTrustedBy(String node, String root) throws IOException {
    Path file = cluster.state().resolve("root.crt");
    Files.writeString(file, root + "\n");
    String connect =
        "timeout 60 openssl s_client -CAfile "
            + file
            + " -connect "
            + Cluster.address(node)
            + ":2377 </dev/null 2>&1";
    String shown =
        await("a handshake with " + node)
            .until(() -> cluster.run("client", "sh", "-c", connect), CommandResult::ok)
            .out();
    assertTrue(shown.contains("Verify return code: 0 (ok)"), shown);
  }
}
