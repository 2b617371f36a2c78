package io.meshd.testcluster.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Follows the recipe for automatic HTTPS, with Traefik on a worker. The CA is Pebble, Let's
 * Encrypt's test server. It runs on the host {@code client}, and validates the challenge through a
 * node without Traefik.
 */
@LongTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AutomaticHttpsTest {
  private static final String PEBBLE_CONFIG =
      """
      {"pebble": {"listenAddress": "%1$s:14000", "managementListenAddress": "%1$s:15000",
        "certificate": "pebble.crt", "privateKey": "pebble.key", "httpPort": 80, "tlsPort": 443}}
      """
          .formatted(Cluster.outside());

  private static final String FINGERPRINT =
      "openssl s_client -connect hello.example.com:443 | openssl x509 -noout -fingerprint";

  private final Cluster cluster = Cluster.up(AutomaticHttpsTest.class, "--docker");
  private final ServiceCommands services = new ServiceCommands(cluster);
  private final RecipeDirectory recipes = new RecipeDirectory(cluster);

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void traefikGetsCertificateAndKeepsItThroughUpdate() throws IOException {
    new RecipeImages(cluster).loadProxy();
    recipes.saveFiles();
    onClient("echo " + Cluster.address("n3") + " hello.example.com >>/etc/hosts");
    startPebble();
    pointTraefikAtPebble();

    recipes.deploy("https.yml");
    String certificate = onClient(FINGERPRINT);
    Task first = services.awaitTask("proxy_traefik");

    insertAfter("    command:\n", "      - --log.level=INFO\n");
    recipes.deploy("https.yml");
    assertNotEquals(first.id(), services.awaitTask("proxy_traefik").id());
    assertEquals(certificate, onClient(FINGERPRINT));
    assertEquals("1", onClient("grep -c 'Issued certificate' pebble.log"));
  }

  /**
   * Starts Pebble, which stops with the cluster, and makes curl trust the root that it generates.
   */
  private void startPebble() throws IOException {
    Files.writeString(recipes.path().resolve("pebble.json"), PEBBLE_CONFIG);
    onClient(
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout pebble.key -out pebble.crt"
            + " -subj /CN=pebble -addext subjectAltName=IP:"
            + Cluster.outside());
    onClient(
        "PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble -config pebble.json >pebble.log 2>&1 &");
    String root = "https://" + Cluster.outside() + ":15000/roots/0";
    recipes.awaitOutput("client", "curl -fsS --cacert pebble.crt -o trusted.crt " + root, "");
  }

  private void pointTraefikAtPebble() throws IOException {
    insertAfter(
        "    command:\n",
        "      - --certificatesResolvers.le.acme.caServer=https://%s:14000/dir\n"
            .formatted(Cluster.outside()));
    insertAfter("  traefik:\n", "    environment: {LEGO_CA_CERTIFICATES: /pebble.crt}\n");
    insertAfter("  traefik:\n", "    configs: [pebble.crt]\n");
    insertAfter("# https.yml\n", "configs: {pebble.crt: {file: pebble.crt}}\n");
  }

  /** Fails if the recipe lacks the line, so that Traefik never starts with its default CA. */
  private void insertAfter(String line, String addition) throws IOException {
    Path file = recipes.path().resolve("https.yml");
    String stack = Files.readString(file);
    assertTrue(stack.contains(line), line);
    Files.writeString(file, stack.replace(line, line + addition));
  }

  private String onClient(String script) {
    return recipes.run("client", script).orFail();
  }
}
