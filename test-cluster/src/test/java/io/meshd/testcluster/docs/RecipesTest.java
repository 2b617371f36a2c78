package io.meshd.testcluster.docs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharedCluster;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Saves the files of docs/reference/RECIPES.md, types the commands that deploy them, and checks the
 * page's claims with traffic. Needs micromamba, for {@link RecipeImages}.
 */
@LongTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RecipesTest {

  private static final String PROXY = "10.99.0.80";
  private static final String DNS = "10.99.0.53";
  private static final String HELLO = "curl -sS -m 20 https://hello.example.com";
  private static final String GREETING = "Hello, 10.99.0.254";
  private static final String DIG = "dig +short +tries=1 @" + DNS + " ";
  private static final String VISIT = "/tmp/cgi-bin/visit";
  private static final String NEW_CERTIFICATE =
      "openssl req -x509 -newkey rsa:2048 -nodes -keyout site.key -out site.crt -subj /CN=site$$"
          + " -addext 'subjectAltName=DNS:*.example.com' && cat site.crt >>trusted.crt";

  private final Cluster cluster = Cluster.up(RecipesTest.class, "--docker", "--managers", "3");
  private final ServiceCommands services = new ServiceCommands(cluster);
  private final RecipeDirectory recipes = new RecipeDirectory(cluster);

  @BeforeAll
  void deploy() throws IOException {
    new RecipeImages(cluster).loadOnAllNodes();
    recipes.saveFiles();
    sh("client", NEW_CERTIFICATE);
    sh("client", "echo " + PROXY + " hello.example.com blog.example.com >>/etc/hosts");
    // The provider's resolver, and a listener where systemd-resolved has one.
    String dnsmasq = "dnsmasq -C /dev/null --no-resolv --no-hosts --pid-file --bind-interfaces -a ";
    sh("client", dnsmasq + Cluster.outside() + " --host-record=example.org,192.0.2.7");
    SharedCluster.NODES.forEach(node -> sh(node, dnsmasq + "127.0.0.53"));
    Stream.of("proxy.yml", "shop.yml", "dns.yml").forEach(recipes::deploy);
    services.awaitConverged("proxy_traefik", "site_hello", "shop_db", "shop_app", "dns_coredns");
    visit();
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  @Order(1)
  void doctorHasNoFindingAboutTheStacks() {
    CommandWait.await("doctor")
        .untilAsserted(
            () -> {
              CommandResult doctor = cluster.meshctl("n1", "doctor");
              assertFalse(
                  doctor.orFail().matches("(?s).*\\b(proxy|site|shop|dns)_.*"), doctor.out());
            });
  }

  @Test
  void nodesOwnAddressesServeNeitherProxyNorDns() {
    for (String node : SharedCluster.NODES) {
      for (int port : List.of(53, 80, 443)) {
        String url = Cluster.address(node) + ":" + port;
        assertEquals(7, run("client", "curl -m 20 " + url).exitCode(), url + " refuses");
      }
    }
  }

  @Test
  void applicationOfAnotherStackIsProxiedButCannotReachItsNeighbour() {
    sh("n1", "sed s/hello/blog/g site.yml >blog.yml && cp hello.conf blog.conf");
    sh("n1", "meshctl stack deploy -c blog.yml blog");
    recipes.awaitOutput("client", HELLO.replace("hello", "blog"), GREETING);
    String get = "sh -c 'timeout 3 wget -qO- site_hello; echo $?'";
    assertEquals("143", exec("blog_blog", get).out(), "times out");
    assertTrue(exec("proxy_traefik", get).out().startsWith("Hello"));
  }

  @Test
  @Order(2)
  void updateOfApplicationAndCertificateLosesNoRequest() {
    recipes.awaitOutput(
        "client", "for i in $(seq 30); do " + HELLO + " 2>&1; done | uniq", GREETING);
    sh("client", NEW_CERTIFICATE);
    String loop = "until [ -e updated ]; do " + HELLO + " 2>&1; sleep 0.05; done";
    CompletableFuture<String> responses =
        CompletableFuture.supplyAsync(() -> sh("client", loop), Thread::startVirtualThread);
    try {
      sh("n1", "meshctl stack deploy -c proxy.yml proxy");
      services.update("site_hello", "--force");
      awaitUpdate("proxy_traefik");
    } finally {
      sh("n1", "touch updated");
    }
    assertEquals(Set.of(GREETING), Set.copyOf(responses.join().lines().toList()));
    assertEquals(GREETING, sh("client", HELLO + " --cacert site.crt"));
  }

  @Test
  void databaseAdmitsAnotherServiceOnlyOnceItIsListed() {
    Task db = services.awaitTask("shop_db");
    sh(
        "n1",
        "docker service create -d --name report --network shop_back --secret db-password"
            + " -e PGHOST=shop_db -e PGUSER=postgres shop-app");
    services.awaitConverged("report");
    CommandWait.await("the connection times out")
        .until(() -> exec("report", VISIT).err(), error -> error.contains("timeout expired"));
    sh(
        "n1",
        "docker service update -d --label-add io.meshd.allow-from=app:5432,service/report:5432 shop_db");
    CommandWait.await("the listed service connects").until(() -> exec("report", VISIT).ok());
    assertEquals(db, services.awaitTask("shop_db"));
    sh("n1", "docker service rm report");
  }

  @Test
  void queriesAreUnreadableBetweenNodes() throws IOException {
    Path capture = recipes.path().resolve("capture");
    String command = "tcpdump -Z root -i br0 -U --immediate-mode -s 2000 -w - udp port 4789";
    Process tcpdump = cluster.background(capture, "underlay", command.split(" ", -1));
    try {
      CommandWait.await("tcpdump")
          .until(() -> Files.readString(capture, ISO_8859_1).contains("listening on"));
      services.running("shop_app").forEach(task -> exec(task, VISIT).orFail());
      CommandWait.await("the capture has later traffic of an unencrypted network")
          .until(
              () -> {
                run("client", DIG + "plaintext.home.arpa");
                return Files.readString(capture, ISO_8859_1).contains("plaintext");
              });
      assertFalse(Files.readString(capture, ISO_8859_1).contains("visits"));
    } finally {
      tcpdump.descendants().forEach(ProcessHandle::destroy);
      tcpdump.destroy();
    }
  }

  @Test
  void applicationHasEgressButDatabaseHasNone() {
    String ping = "ping -c 1 -W 5 " + Cluster.outside();
    exec("shop_app", ping).orFail();
    assertEquals(1, exec("shop_db", ping).exitCode());
  }

  @Test
  void restoreReturnsTheDatabaseToItsDump() {
    int dumped = visit();
    type("n1# (umask 077; meshctl exec shop_db pg_dump");
    visit();
    visit();
    type("n1# meshctl service scale shop_app=0");
    assertEquals(String.valueOf(dumped), query("select count(*) from visits"));
    assertTrue(visit() > dumped);
  }

  /** Runs after the tests that use the first secret. */
  @Test
  @Order(Order.DEFAULT + 1)
  void changedPasswordAdmitsTheApplicationAndRefusesTheOldOne() {
    int before = visit();
    String old = exec("shop_app", "cat /run/secrets/db-password").orFail();
    type("n1# (umask 077; head -c 24");
    assertTrue(visit() > before);
    CommandResult login = exec("shop_app", "env PGPASSWORD=" + old + " psql -c 'select 1'");
    assertTrue(login.err().contains("password authentication failed"), login.err());
  }

  @Test
  void dnsServesOnlyTheLanAndLogsItsClients() {
    for (String protocol : List.of("udp", "tcp")) {
      String query = DIG + (protocol.equals("tcp") ? "+tcp" : "+notcp") + " example.org";
      assertEquals("192.0.2.7", sh("client", query));
      assertEquals(
          9, run("client", query + " +time=2 -b " + Cluster.outside()).exitCode(), "no reply");
      recipes.awaitOutput(
          "n1",
          "docker service logs --raw dns_coredns | grep 'example.org. %s' | cut -d: -f1 | uniq"
              .formatted(protocol),
          "[INFO] 10.99.0.254");
    }
  }

  @Test
  void changedCorefileIsServed() {
    sh("n1", "sed -i 's/nas.home.arpa/& files.home.arpa/' Corefile");
    sh("n1", "meshctl stack deploy -c dns.yml dns");
    awaitUpdate("dns_coredns");
    assertEquals("10.99.0.20", sh("client", DIG + "files.home.arpa"));
  }

  @Test
  @Order(Order.DEFAULT + 2)
  void databaseWaitsForItsNodeAndKeepsItsData() {
    int before = visit();
    String home = services.awaitTask("shop_db").node();
    sh("n1", "docker node update --availability drain " + home);
    CommandWait.await("the replacement is pending")
        .until(
            () -> services.all("shop_db").stream().map(Task::state).toList(),
            states -> states.contains("Pending") && !states.contains("Running"));
    sh("n1", "docker node update --availability active " + home);
    assertTrue(visit() > before);
    services.awaitConverged("proxy_traefik", "site_hello", "dns_coredns");
  }

  @Test
  @Order(Order.DEFAULT + 3)
  void proxyAndDnsSurviveTheLossOfTheirAddressesNode() {
    cluster.start(loseHolder(PROXY));
    cluster.awaitLeader(SharedCluster.NODES);
    services.awaitConverged("proxy_traefik", "site_hello", "dns_coredns");
    loseHolder(DNS);
  }

  /** Powers off the node that has the address, waits for both services, and returns the node. */
  private String loseHolder(String address) {
    String show = "ip -o addr show to " + address;
    String holder =
        CommandWait.await("one holder of " + address)
            .until(
                () ->
                    SharedCluster.NODES.stream().filter(node -> !sh(node, show).isEmpty()).toList(),
                holders -> holders.size() == 1)
            .getFirst();
    cluster.cutPower(holder);
    recipes.awaitOutput("client", HELLO, GREETING);
    recipes.awaitOutput("client", DIG + "nas.home.arpa", "10.99.0.20");
    return holder;
  }

  /** Visits the shop from outside, and returns the number of visits in its database. */
  private int visit() {
    return Integer.parseInt(
        CommandWait.await("the shop counts a visit")
            .until(
                () -> run("client", "curl -sm 20 10.99.0.1:8000/cgi-bin/visit").out(),
                count -> count.matches("\\d+")));
  }

  private void type(String firstWords) {
    new DocTerminal(cluster, recipes.path()).type(RecipeDirectory.PAGE, firstWords);
  }

  private String query(String sql) {
    return exec("shop_db", "psql -U postgres -Atc '" + sql + "'").orFail();
  }

  private void awaitUpdate(String service) {
    recipes.awaitOutput(
        "n1", "docker service inspect -f '{{.UpdateStatus.State}}' " + service, "completed");
  }

  private CommandResult exec(String service, String command) {
    return exec(services.running(service).getFirst(), command);
  }

  private CommandResult exec(Task task, String command) {
    return run(task.node(), "docker exec $(docker ps -qf name=" + task.id() + ") " + command);
  }

  private String sh(String node, String script) {
    return run(node, script).orFail();
  }

  private CommandResult run(String node, String script) {
    return recipes.run(node, script);
  }
}
