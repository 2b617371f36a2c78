package io.meshd.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.packaging.DocPages.Block;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks the README and docs/: a test types every command, every link leads somewhere, and every
 * class that a page names exists. {@code DocSessionsTest} types the sessions.
 */
class DocumentationTest {
  private static final String BESIDE_DOCKER_SWARM =
      "MigrationTest: types such commands beside a Docker Swarm";

  private static final String TRAFFIC = "TrafficTest: has open connections to show";

  private static final String FIRST_CONTAINERS = "ReadmeProjectTest: has the images";
  private static final String SHOP = "StackPolicyTest: has the images";
  private static final String GUESTS = "test-cluster/guests: have these firewalls";
  private static final String RECIPES = "RecipesTest: has the images";

  private static final String OWN_NETWORK =
      "no test: pasta would use the machine's own network; RootlessTest runs the same daemon";

  /** For each {@code sh} block, by its first words: which test types it, or why none does. */
  private static final Map<String, String> TYPED_BY =
      Map.ofEntries(
          Map.entry("test-cluster/demo", "DemoTest: runs the same script"),
          Map.entry(
              "daemon/package/release",
              "PackageTest: makes the package as that script does, and installs it by dpkg"),
          Map.entry("n1# meshctl stack deploy --compose shop", FIRST_CONTAINERS),
          Map.entry("n1# meshctl network create --driver overlay mynet", FIRST_CONTAINERS),
          Map.entry("n1# meshctl service create --name shell", FIRST_CONTAINERS),
          Map.entry("n1# meshctl node update --label-add db", SHOP),
          Map.entry("n1# meshctl service logs --tail 10 shop", SHOP),
          Map.entry("n1# sed -i s/Hello", SHOP),
          Map.entry("n1# meshctl service move store", "ServiceMoveTest: has that service"),
          Map.entry("n1# meshctl service scale wiki=0", "ServiceMoveTest: has that service"),
          Map.entry("ufw allow", GUESTS),
          Map.entry("firewall-cmd", GUESTS),
          Map.entry("n3# nft -f nftables.conf", SHOP),
          Map.entry("n3# iptables -I DOCKER-USER", SHOP),
          Map.entry(
              "apt update && apt install -y ./meshctl_",
              "ClientPackageTest: has its own keys and sshd"),
          Map.entry("DOCKER_HOST=tcp://", "TcpClientsTest: has certificates"),
          Map.entry(
              "docker network create --ipv6 --subnet 172.20",
              "EgressBridgeTest: has Engines with IPv6"),
          Map.entry("meshctl page", "PageTest: sets page-addr"),
          Map.entry("n1# meshctl flows", TRAFFIC),
          Map.entry("n1# meshctl trace --live", TRAFFIC),
          Map.entry(
              "n1# meshctl swarm init --advertise-addr fd00:99::1",
              "Ipv6NodesTest: its nodes have no other addresses"),
          Map.entry(
              "docker network rm ingress", "ContainerTasksTest: has no published ports at first"),
          Map.entry("n1# docker network create --config-only", "NodeLocalNetworkTest: on a worker"),
          Map.entry("usermod", "SocketUsersTest: has users inside and outside of the group"),
          Map.entry(
              "n2# meshctl node ls", "AutolockTest: restarts the daemon, as the command needs it"),
          Map.entry(
              "ip addr add 10.99.0.1/32 dev lo",
              "BackupTest: restores a manager at another address; OperatingTest: at its own"),
          Map.entry("n1# meshctl swarm init --advertise-addr 10.99.0.1:2387", BESIDE_DOCKER_SWARM),
          Map.entry("n1# meshctl plugin install", BESIDE_DOCKER_SWARM),
          Map.entry(
              "n1# meshctl swarm import --dry-run",
              "MigrationTest: takes a Docker Swarm of two nodes over"),
          Map.entry("n1# docker network create --driver meshd-swarm", BESIDE_DOCKER_SWARM),
          Map.entry("n1# meshctl stack deploy -c https.yml", "AutomaticHttpsTest: has a CA"),
          Map.entry("n1# meshctl stack deploy -c proxy.yml", RECIPES),
          Map.entry("n1# head -c 24 /dev/urandom", RECIPES),
          Map.entry("n1# (umask 077; meshctl exec shop_db pg_dump", RECIPES),
          Map.entry("n1# meshctl service scale shop_app=0", RECIPES),
          Map.entry("n1# (umask 077; head -c 24", RECIPES),
          Map.entry("n1# meshctl stack deploy -c dns.yml", RECIPES),
          Map.entry(
              "n1# systemctl enable --now wg-quick", "no test: tried by hand with wireguard-go"),
          Map.entry("mkdir -p ~/meshd", OWN_NETWORK),
          Map.entry("export MESHD_HOST=", OWN_NETWORK));

  private static final Pattern COMMAND =
      Pattern.compile(
          "(\\./)?(meshctl|docker|apt|systemctl|curl|usermod|mvnw|nft|ufw|firewall-cmd|ip|test-cluster/\\w+) .*");

  private static final Pattern TEST_CLASS = Pattern.compile("\\b([A-Z]\\w+Test)\\b");

  /** A class name between backticks, perhaps with its package or a method. */
  private static final Pattern CLASS =
      Pattern.compile("`(?:[a-z]+\\.)*([A-Z][a-z][A-Za-z0-9]+)(?:\\.[a-z]\\w*)?`");

  private static final Pattern LINK = Pattern.compile("\\]\\(([^)#\\s]*)(#[^)\\s]*)?\\)");

  @Test
  void everyCommandBlockIsTypedByTest() {
    List<String> mistakes = new ArrayList<>();
    TreeSet<String> unused = new TreeSet<>(TYPED_BY.keySet());
    for (Block block :
        DocPages.all().stream().flatMap(page -> DocPages.blocks(page).stream()).toList()) {
      String first = block.lines().isEmpty() ? "" : block.lines().getFirst();
      switch (block.kind()) {
        case DocPages.SESSION -> {
          if (!DocPages.prompted(first)) {
            mistakes.add(
                block.place()
                    + " begins without a prompt (n1#, client#); what is not to be typed is ```text:"
                    + " "
                    + first);
          }
        }
        case DocPages.SHELL -> {
          String known =
              TYPED_BY.keySet().stream().filter(first::startsWith).findFirst().orElse(null);
          if (known == null) {
            mistakes.add(block.place() + " is in no test's list: " + first);
          } else {
            unused.remove(known);
            System.out.println(block.place() + " " + known + ": " + TYPED_BY.get(known));
          }
        }
        default ->
            block.lines().stream()
                .filter(line -> DocPages.prompted(line) || COMMAND.matcher(line).matches())
                .forEach(line -> mistakes.add(block.place() + " has an untyped command: " + line));
      }
    }
    unused.forEach(words -> mistakes.add("no page has this block any more: " + words));
    assertEquals(List.of(), mistakes);
  }

  @Test
  void everyLinkLeadsToAPageAndItsHeading() {
    List<String> broken = new ArrayList<>();
    for (String page : DocPages.all()) {
      Path file = DocPages.ROOT.resolve(page);
      for (MatchResult link :
          LINK.matcher(String.join("\n", DocPages.lines(page))).results().toList()) {
        if (link.group(1).contains("://")) {
          continue;
        }
        Path to = link.group(1).isEmpty() ? file : file.resolveSibling(link.group(1)).normalize();
        String heading = link.group(2);
        if (!Files.exists(to) || (heading != null && !headings(to).contains(heading))) {
          broken.add(page + ": " + link.group());
        }
      }
    }
    assertEquals(List.of(), broken);
  }

  @Test
  void everyClassNamedInPageExists() throws IOException {
    Set<String> classes = DocPages.sources().keySet();
    List<String> missing = new ArrayList<>();
    for (String page : DocPages.all()) {
      String text = String.join("\n", DocPages.lines(page));
      Pattern named = page.endsWith("ARCHITECTURE.md") ? CLASS : TEST_CLASS;
      for (MatchResult name : named.matcher(text).results().toList()) {
        if (!classes.contains(name.group(1))) {
          missing.add(page + ": " + name.group(1));
        }
      }
    }
    assertEquals(List.of(), missing);
  }

  /** The headings of a page as the anchors that GitHub gives them. */
  private static List<String> headings(Path page) {
    String name = DocPages.ROOT.relativize(page).toString();
    return DocPages.lines(name).stream()
        .filter(line -> line.matches("#+ .*"))
        .map(
            line ->
                "#"
                    + line.replaceFirst("#+ ", "")
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w\\- ]", "")
                        .replace(' ', '-'))
        .toList();
  }
}
