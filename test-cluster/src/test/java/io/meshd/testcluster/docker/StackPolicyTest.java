package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.packaging.DocPages;
import io.meshd.testcluster.docs.DocTerminal;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharedCluster;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.StockCli;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Deploys the stack file of docs/manual/SERVICES.md with the stock client: haproxy, an application
 * and redis, which runs on the node with {@code flow-cache: kernel}. Clients that the file does not
 * list keep trying to write a key into redis, which must never appear.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@Scenario
class StackPolicyTest {
  private static final String IMAGES = "haproxy redis shop-app";
  private static final String PAGE = "docs/manual/SERVICES.md";
  private static final String CLIENT = "10.99.0.254";
  private static final String DENIED = "policy.denied.shop_back.shop_db.allow-from";

  /** Writes the key KEY at each of TARGETS, and logs a line for each round. */
  private static final String UNLISTED =
      "trap exit TERM; while :; do for to in TARGETS; do"
          + " timeout 1 redis-cli -h $to set KEY $to >/dev/null 2>&1 & done;"
          + " sleep 1; wait; echo round; done";

  private final Cluster cluster = Cluster.shared(StackPolicyTest.class);
  private final StockCli stock = StockCli.all(cluster).getFirst();
  private final ServiceCommands services = new ServiceCommands(cluster);
  private final Path directory = cluster.state().resolve("shop");
  private final DocTerminal terminal = new DocTerminal(cluster, directory);
  private String db;
  private String egress;

  @BeforeAll
  void deploy() throws IOException {
    String archive =
        cluster
            .script("lib/docker-image", "shop-app", "haproxy", "redis-server", "redis-cli")
            .orFail();
    SharedCluster.NODES.parallelStream()
        .forEach(
            node ->
                engine(
                    node,
                    "docker load -q -i %s && docker tag shop-app haproxy && docker tag shop-app redis"
                        .formatted(archive)));
    cluster
        .run(
            "n1",
            "cp",
            "-rT",
            Cluster.folder().resolveSibling("docs/examples").toString(),
            directory.toString())
        .orFail();
    Files.writeString(directory.resolve("stack.yml"), DocPages.example(PAGE, "yaml"));
    terminal.type(PAGE, "n1# meshctl node update");
    stock.docker(
        "service",
        "create",
        "-d",
        "--no-resolve-image",
        "--name",
        "blog_app",
        "--network",
        "shop_back",
        "--label",
        "com.docker.stack.namespace=blog",
        "--constraint",
        "node.hostname==n3",
        "shop-app",
        "sh",
        "-c",
        unlisted("blog", "shop_db tasks.shop_db"));
    services.awaitConverged("shop_proxy", "shop_app", "shop_db", "blog_app");
    findDb();
    // As on a docker_gwbridge that an administrator has created with enable_icc=true.
    cluster.sh("n2", "iptables -I FORWARD -i docker_gwbridge -o docker_gwbridge -j ACCEPT");
    cluster
        .engine(
            "n2",
            "run",
            "-d",
            "--name",
            "visitor",
            "--network",
            "shop_back",
            "shop-app",
            "sh",
            "-c",
            unlisted("visitor", "shop_db tasks.shop_db " + egress))
        .orFail();
  }

  @AfterAll
  void down() {
    try {
      cluster.run(
          "n2", "sh", "-c", "iptables -D FORWARD -i docker_gwbridge -o docker_gwbridge -j ACCEPT");
      cluster.engine("n2", "rm", "-f", "visitor");
      stock.on("n1", "service", "rm", "blog_app", "shop_proxy", "shop_app", "shop_db");
      stock.on("n1", "config", "rm", "shop_proxy", "shop_app");
      for (String node : SharedCluster.NODES) {
        CommandWait.await("the stack's containers have left " + node)
            .until(
                () ->
                    engine(
                            node,
                            "docker ps -aq --filter ancestor=shop-app; docker ps -aq --filter name=shop_")
                        .isEmpty());
        engine(node, "docker rmi " + IMAGES);
      }
    } finally {
      cluster.close();
    }
  }

  private static String unlisted(String key, String targets) {
    return UNLISTED.replace("TARGETS", targets).replace("KEY", "unlisted-" + key);
  }

  private String engine(String node, String script) {
    return cluster.sh(node, "export DOCKER_HOST=unix:///run/docker.sock; " + script).strip();
  }

  private String container(String node, String service) {
    return CommandWait.await("a container of " + service)
        .until(
            () -> engine(node, "docker ps -q --filter name=" + service), id -> id.matches("\\w+"));
  }

  private void findDb() {
    db = container("n2", "shop_db");
    String addresses = engine("n2", "docker exec " + db + " ip -o addr show dev eth1");
    egress = addresses.replaceFirst("(?s).* inet ([0-9.]+)/.*", "$1");
  }

  private String unlistedKeys() {
    return engine("n2", "docker exec " + db + " redis-cli keys 'unlisted-*' | sort");
  }

  /** Waits for a whole further round of each unlisted client, which must have written nothing. */
  private void assertUnlistedStayOut() {
    String rounds = "docker logs $(docker ps -q --filter name=%s) | wc -l";
    Supplier<Integer> visitor = () -> Integer.valueOf(engine("n2", rounds.formatted("visitor")));
    Supplier<Integer> blog = () -> Integer.valueOf(engine("n3", rounds.formatted("blog_app")));
    int visitorBefore = visitor.get();
    int blogBefore = blog.get();
    CommandWait.await("the unlisted clients have tried again")
        .until(() -> visitor.get() > visitorBefore + 1 && blog.get() > blogBefore + 1);
    assertEquals("", unlistedKeys());
  }

  private CommandResult get(String node, String portAndPath) {
    return cluster.run(
        "client", "curl", "-sfi", "-m", "5", Cluster.address(node) + ":" + portAndPath);
  }

  private void awaitShop(String node) {
    CommandWait.await("the shop serves the client through " + node)
        .until(
            () -> get(node, "80/cgi-bin/visit").out(),
            page -> page.matches("(?s).*x-client: " + CLIENT + "\\b.*visit \\d+.*"));
  }

  private void awaitOutput(String command, String... parts) {
    CommandWait.await(command)
        .untilAsserted(
            () -> {
              CommandResult result = cluster.meshctl("n1", command.split(" ", -1));
              for (String part : parts) {
                assertTrue(result.out().contains(part), part + " is not in " + result);
              }
            });
  }

  @Test
  @Order(0)
  void serviceAccessPrintsWhatThePageShows() throws IOException {
    String page = Files.readString(Cluster.folder().resolveSibling(PAGE));
    assertEquals(shopRows(page), shopRows(cluster.meshctl("n1", "service", "access").orFail()));
  }

  private static String shopRows(String text) {
    return text.lines()
        .filter(line -> line.startsWith("shop_"))
        .toList()
        .toString()
        .replaceAll(" +", " ");
  }

  @Test
  @Order(1)
  void listedClientsGetIn() {
    SharedCluster.NODES.forEach(this::awaitShop);
    assertFalse(get("n1", "8404/").ok(), "the client is not on the port's allow-list");
    String ping = "until timeout 2 redis-cli -h shop_db ping; do :; done";
    assertEquals(
        "PONG",
        engine(
            "n3",
            "docker run --rm --name backup --network shop_back redis timeout 120 sh -c '%s'"
                .formatted(ping)));
  }

  @Test
  @Order(1)
  void logsShellStatsAndChangedConfigWorkAsPrinted() {
    terminal.type(PAGE, "n1# meshctl service logs");
    terminal.type(PAGE, "n1# sed");
  }

  @Test
  @Order(1)
  void firewallRulesWorkAsPrinted() {
    String inApp = "docker exec " + container("n3", "shop_app") + " ";
    try {
      terminal.type("docs/manual/FIREWALL.md", "n3# nft");
      awaitShop("n3");
      CommandWait.await("the task has DNS, its overlay and egress")
          .untilAsserted(
              () ->
                  engine(
                      "n3",
                      inApp
                          + "timeout 10 /www/cgi-bin/visit | grep 'visit [0-9]' && "
                          + inApp
                          + "ping -c 1 -W 5 "
                          + CLIENT));
      assertFalse(
          cluster.run("client", "timeout", "1", "bash", "-c", ": >/dev/tcp/10.99.0.3/2377").ok());
    } finally {
      cluster.run("n3", "nft", "delete", "table", "inet", "firewall");
    }

    terminal.type("docs/manual/FIREWALL.md", "n3# iptables");
    try {
      CommandWait.await("the port is closed").until(() -> !get("n3", "80/cgi-bin/visit").ok());
    } finally {
      cluster.sh("n3", "iptables -D DOCKER-USER 1");
    }
    awaitShop("n3");
  }

  @Test
  @Order(2)
  void otherStackAndAttachedContainerStayOut() {
    assertUnlistedStayOut();
    assertEquals("PONG", cluster.sh("n2", "redis-cli -h " + egress + " ping"), "the node itself");
    CommandWait.await("both nodes count")
        .until(() -> cluster.counter("n2", DENIED) > 0 && cluster.counter("n3", DENIED) > 0);
    assertTrue(
        new NodeApi(cluster.state(), "n1")
            .get("/mesh/v1/overview")
            .toString()
            .contains("policy.denied"));
    awaitOutput(
        "flows --dropped", "policy_denied", "blog_app.1", "visitor", "(allow-from of shop_db)");
  }

  @Test
  @Order(3)
  void traceNamesTheRule() {
    awaitOutput("trace shop_proxy.1 app:8000", "allowed by rule proxy:8000 of shop_app");
    awaitOutput(
        "trace blog_app.1 shop_db:6379",
        "dropped.policy_denied",
        "no rule allows this connection to shop_db, which is protected by io.meshd.allow-from");
    awaitOutput(
        "trace shop_proxy.1 tasks.app:22",
        "to shop_app, which is protected by io.meshd.allow-from");
  }

  @Test
  @Order(3)
  void workersDoctorReportsItsOtherAddressAndConnectedBridge() {
    try {
      cluster.sh("n2", "ip address add 203.0.113.9/32 dev lo");
      engine("n2", "docker network create --internal side && docker network connect side " + db);
      CommandWait.await("doctor reports both")
          .until(
              () -> cluster.meshctl("n2", "doctor", "--local").out().replaceAll("\\s+", " "),
              text ->
                  text.contains("whose allow-list includes node n2 (203.0.113.9)")
                      && text.contains("allow-from does not apply to network side of node n2"));
    } finally {
      cluster.run("n2", "ip", "address", "del", "203.0.113.9/32", "dev", "lo");
      cluster.engine("n2", "network", "disconnect", "side", db);
      cluster.engine("n2", "network", "rm", "side");
    }
  }

  @Test
  @Order(3)
  void tasksConnectionsToClusterPortsOfOtherNodesAreLimited() {
    CommandWait.await("n2 knows the ports of n3")
        .until(
            () -> cluster.sh("n2", "nft list set inet meshd_underlay nodes_ip"),
            set -> set.contains("10.99.0.3 . 2377") && set.contains("10.99.0.3 . 7946"));
  }

  @Test
  @Order(4)
  @LongTier
  void rulesHoldWhileMeshdRestarts() {
    cluster.kill("n2");
    cluster.start("n2");
    awaitShop("n2");
    assertUnlistedStayOut();
  }

  /** After the restart before, the state on n2's disk may list n2 itself as silent. */
  @Test
  @Order(5)
  @LongTier
  void rulesHoldAfterRestartWithoutManager() {
    cluster.stop("n1");
    try {
      cluster.kill("n2");
      assertUnlistedStayOut();
      cluster.start("n2");
      String app = container("n2", "shop_app");
      CommandWait.await("the application reaches redis")
          .until(
              () -> cluster.engine("n2", "exec", app, "timeout", "5", "/www/cgi-bin/visit").out(),
              page -> page.matches("(?s).*visit \\d+"));
      assertUnlistedStayOut();
    } finally {
      cluster.start("n1");
    }
  }

  @Test
  @Order(6)
  @LongTier
  void defaultDenyNetworkProtectsServicesAndContainersWithoutRules() {
    engine("n1", "docker run -d --name guest --network shop_front shop-app httpd -f -p 8000");
    awaitOutput("trace shop_proxy.1 guest:8000", "protected by io.meshd.default-policy");
    String connect = "docker exec guest timeout 3 wget -qO- %s || echo closed";
    assertEquals("closed", engine("n1", connect.formatted("shop_proxy:8404")));
    assertEquals("closed", engine("n1", connect.formatted("shop_app:8000/cgi-bin/visit")));
    assertTrue(cluster.counter("n1", "policy.denied.shop_front.shop_proxy.default-policy") > 0);
    assertTrue(
        cluster
            .sh("n1", "curl -s --unix-socket /run/meshd/meshd.sock localhost/metrics")
            .contains("network=\"shop_front\",rule=\"default-policy\",target=\"shop_proxy\""));
    awaitOutput("doctor --all", "match nothing on its networks", "monitoring_*:9121");
    engine("n1", "docker rm -f guest");
  }

  @Test
  @Order(7)
  @LongTier
  void replacementTaskIsProtectedFromItsStart() {
    services.update("shop_db", "--force");
    findDb();
    awaitShop("n1");
    assertUnlistedStayOut();
  }

  /** Also shows that the unlisted clients can write their keys if nothing stops them. */
  @Test
  @Order(8)
  void auditModeOnlyReports() {
    stock.docker("service", "update", "-d", "--label-add", "io.meshd.policy-mode=audit", "shop_db");
    CommandWait.await("the unlisted clients get in")
        .until(this::unlistedKeys, "unlisted-blog\nunlisted-visitor"::equals);
    awaitOutput("flows --dropped", "policy_audit");
    awaitOutput("trace blog_app.1 shop_db:6379", "passes only in audit mode");
    assertEquals(db, container("n2", "shop_db"), "the task is not replaced");
  }

  @Test
  @Order(9)
  @LongTier
  void onlyMeshdsRuleClosesTheEgressAddress() {
    String ping = "docker exec visitor timeout 2 redis-cli -h " + egress + " ping || echo closed";
    assertEquals("closed", engine("n2", ping));
    CommandWait.await("the bridge is open")
        .until(() -> engine("n2", "nft flush chain inet meshd forward; " + ping), "PONG"::equals);
    CommandWait.await("the rule is back").until(() -> engine("n2", ping), "closed"::equals);
  }

  @Test
  @Order(10)
  @LongTier
  void containerRoutesBetweenTwoNetworksOnlyWithItsSetting() {
    cluster.createNetwork("left", "--subnet", "10.71.0.0/24");
    cluster.createNetwork("right", "--subnet", "10.72.0.0/24");
    services.startIdle("near", "--network", "left", "--constraint", "node.hostname==n1");
    services.startIdle("far", "--network", "right", "--constraint", "node.hostname==n2");
    stock.docker(
        ("service create -d --no-resolve-image --name router --network left --network right"
                + " --constraint node.hostname==n2 --sysctl net.ipv4.ip_forward=1"
                + " --stop-signal KILL busybox sleep 1000000")
            .split(" ", -1));
    services.awaitConverged("near", "far", "router");
    Task near = services.awaitTask("near");
    Task far = services.awaitTask("far");
    String route =
        "until via=$(getent hosts tasks.router); do sleep 0.2; done; ip route add %s via ${via%%%% *}";
    services.sh(near, route.formatted("10.72.0.0/24"));
    services.sh(far, route.formatted("10.71.0.0/24"));
    services.sh(far, "echo 1 >/proc/sys/net/ipv4/ip_forward"); // a process task could route too
    String[] ping = {"ping", "-c", "1", "-W", "1", services.address(far, "eth0")};
    long spoofed = cluster.counter("n2", "dropped.spoofed_ip");
    CommandWait.await("the forwarded packet is dropped")
        .until(
            () -> {
              assertFalse(services.exec(near, ping).ok());
              return cluster.counter("n2", "dropped.spoofed_ip") > spoofed;
            });

    stock.docker(
        "service",
        "update",
        "-d",
        "--label-add",
        "io.meshd.routes=10.71.0.0/24, 10.72.0.0/24",
        "router");
    CommandWait.await("the router forwards").until(() -> services.exec(near, ping).ok());
  }
}
