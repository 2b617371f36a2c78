package io.meshd.testcluster.observe;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.meshd.testcluster.harness.Browser;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharedCluster;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Opens the cluster's page in a real Chromium outside the cluster. {@code -Dmeshd.pictures=FOLDER}
 * saves screenshots.
 */
@SharesCluster
@Order(1) // its figures cover the last minute, in which other classes kill daemons
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
public class PageTest {
  private static final String HOSTILE = "<img src=x onerror=document.title='owned'>";
  private static final String FOCUSED = "document.activeElement";

  /** Whether the focused element begins between the header and the window's lower edge. */
  private static final String FOCUS_IN_SIGHT =
      "{ const top = document.activeElement.getBoundingClientRect().top; top >= document.querySelector('header').offsetHeight && top < innerHeight - 20 }";

  private static final String PICTURES = System.getProperty("meshd.pictures", "");

  private final Cluster cluster = Cluster.shared(PageTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private Browser browser;

  @BeforeAll
  void startServicesAndBrowser() throws IOException {
    cluster.createNetwork("shown");
    services.start("worse", List.of("--network", "shown", "--restart-condition", "none"), HOSTILE);
    services.createPageServer("web", "--network", "shown", "--replicas", "3", "-p", "8080:80");
    awaitNoLoss();
    Path folder = Files.createDirectories(cluster.state().resolve("browser"));
    browser = new Browser(cluster.interactive("client", Browser.command(folder.toString())));
    browser.size(1300, 900, false);
    browser.open(cluster.meshctl(List.of("page")).strip());
    awaitValue("document.querySelectorAll('#nodes tbody tr').length", "3");
  }

  /**
   * Waits until the figures on lost packets, which cover the last minute, no longer show that an
   * earlier test has killed a daemon.
   */
  private void awaitNoLoss() {
    NodeApi manager = new NodeApi(cluster.state(), "n1");
    CommandWait.await("no packets were lost")
        .untilAsserted(
            () ->
                manager
                    .get("/mesh/v1/overview")
                    .findValues("Loss")
                    .forEach(loss -> assertEquals(0, loss.asDouble())));
  }

  @AfterAll
  void down() {
    browser.close();
    cluster.close();
  }

  /** Waits until an expression in the page has this value. */
  private void awaitValue(String expression, String value) {
    await(expression)
        .pollInterval(Duration.ofMillis(200))
        .untilAsserted(() -> assertEquals(value, browser.value(expression)));
  }

  /** Returns the expression for an element's text. */
  private static String text(String selector) {
    return "document.querySelector(\"" + selector + "\").textContent";
  }

  private void savePicture(String name) throws IOException {
    if (!PICTURES.isEmpty()) {
      Files.write(Path.of(PICTURES).resolve(name + ".png"), browser.picture());
    }
  }

  @Test
  void pageShowsNodesLinksAndBackends() throws IOException {
    PortClient client = new PortClient(cluster, 8080);
    SharedCluster.NODES.forEach(node -> client.pages(node, 2));
    awaitValue(text("#service-" + id("web") + " .scale"), "3 of 3");
    awaitValue(text("#service-" + id("web") + " tfoot td:nth-child(6)"), "6");
    awaitValue("document.querySelectorAll('#ways line.good').length", "3");
    awaitValue("/ ms · 0 %/.test(" + text("#ways .figure") + ")", "true");
    awaitValue("/task web.1 running on n/.test(" + text("#events ol") + ")", "true");
    savePicture("page");
    browser.size(390, 800, true);
    awaitValue("document.documentElement.scrollWidth", "390");
    savePicture("page-phone");
    browser.size(1300, 900, false);
    assertEquals(List.of(), browser.complaints());
  }

  @Test
  void pageEscapesHtmlInNames() {
    awaitValue(
        text("#service-" + id("worse") + " .about") + ".startsWith(\"" + HOSTILE + "\")", "true");
    assertEquals("0", browser.value("document.images.length"));
    assertEquals("meshd on n1", browser.value("document.title"));
    assertFalse(browser.value("location.href").contains("token"));
  }

  @Test
  void slashKeyStartsSearchForTasks() {
    browser.value("document.activeElement.blur()");
    browser.type("/web.2");
    awaitValue(
        "document.querySelectorAll('.service:not([hidden]) tbody tr:not([hidden])').length", "1");
    browser.value(
        "const s = document.querySelector('#search'); s.value = ''; s.dispatchEvent(new"
            + " Event('input'))");
    awaitValue("document.querySelectorAll('.service:not([hidden])').length", "2");
  }

  @Test
  void failingServiceIsFirstAndOpensFromNeedsAttention() {
    awaitValue(text(".service strong"), "worse");
    String service = "document.querySelector('#service-" + id("worse") + "')";
    browser.value(service + ".open = false");
    browser.value("document.querySelector(\"#problems a[href^='#service-']\").click()");
    awaitValue(service + ".open", "true");
  }

  @Test
  void searchWithoutAHitSaysSo() {
    String search =
        "{ const s = document.querySelector('#search'); s.value = '%s'; s.dispatchEvent(new"
            + " Event('input')) }";
    browser.value(search.formatted("No-Such"));
    awaitValue(text("#nothing"), "No results for “no-such”.");
    browser.value(search.formatted(""));
    awaitValue("document.querySelector('#nothing').hidden", "true");
  }

  @Test
  void overviewNeedsTokenAndIsMadeOncePerSecond() throws IOException {
    String token = cluster.meshctl(List.of("page")).strip().replaceFirst(".*#token=", "");
    assertEquals("401", status("n1", "wrong" + token));
    assertEquals("401", status("n1", ""));
    assertEquals("401", status("n2", token));
    assertEquals("200", status("n1", token));
    long began = System.nanoTime();
    String answers =
        cluster.sh(
            "n1",
            "answers=$(mktemp -d) && for i in 1 2 3 4 5 6 7 8; do curl -s -o $answers/$i"
                + " --unix-socket /run/meshd/meshd.sock http://m/mesh/v1/overview & done;"
                + " wait; cat $answers/*; rm -r $answers");
    long versions =
        new ObjectMapper()
            .readerFor(JsonNode.class).<JsonNode>readValues(answers).readAll().stream()
                .map(one -> one.path("UnixMillis").asLong())
                .distinct()
                .count();
    long seconds = (System.nanoTime() - began) / 1_000_000_000;
    assertTrue(versions <= 2 + seconds, answers);
  }

  @Test
  void workerNamesManagersThatServePage() {
    String said =
        cluster.sh("n2", "curl -s --unix-socket /run/meshd/meshd.sock http://m/mesh/v1/overview");
    assertTrue(said.contains("n1 (http://10.99.0.1:7980/)"), said);
  }

  @Test
  @Order(Integer.MAX_VALUE) // the other tests count services and lost probes
  void pageNamesHolderOfFloatingAddressOrItsAbsence() {
    services.startIdle(
        "edge",
        "--replicas",
        "0",
        "-p",
        "8081:80",
        "--label",
        "io.meshd.port.8081.floating-ip=10.99.0.50,10.97.0.1");
    awaitValue("/10.99.0.50:8081.tcp .held by n[123]/.test(" + text("#services") + ")", "true");
    awaitValue(text("#problems") + ".includes('10.97.0.1')", "true");
  }

  @Test
  @Order(Integer.MAX_VALUE - 3)
  void manyProblemsAreReadableOnAPhoneAndWithTheKeyboard() throws IOException {
    String web = "#service-" + id("web");
    browser.value("document.querySelector(\"#map a[href='" + web + "']\").focus()");
    String[] waiting = IntStream.range(0, 6).mapToObj(i -> "waiting" + i).toArray(String[]::new);
    for (String name : waiting) {
      services.startIdle(name, "--constraint", "node.hostname==none");
    }
    awaitValue("document.querySelectorAll('#problems [data-subject*=waiting]').length", "6");
    assertEquals(web, browser.value(FOCUSED + ".getAttribute('href')"), "the map was redrawn");

    String first = "#problems [data-subject='service/waiting0']";
    assertEquals("service waiting0, reported by n1", browser.value(text(first + " .where")));
    assertEquals("node.hostname==none", browser.value(text(first + " code")));
    assertFalse(browser.value(text("#findings")).contains("`"));
    for (int width : new int[] {1300, 390}) {
      for (boolean dark : new boolean[] {false, true}) {
        browser.size(width, 800, dark);
        awaitValue("document.documentElement.scrollWidth", Integer.toString(width));
        browser.value("scrollTo({top: 0, behavior: 'instant'})");
        savePicture("problems-" + width + (dark ? "-dark" : "-light"));
      }
    }
    String block = "#service-" + id("waiting5");
    awaitValue("document.querySelector('" + block + " tbody th').clientWidth > 100", "true");

    String shown = "document.querySelectorAll('#problems li:not([hidden])').length";
    assertEquals("5", browser.value(shown));
    assertTrue(browser.value(text("#problems button")).matches("Show \\d+ more"));
    browser.value("document.querySelector('#problems button').focus()");
    browser.enter();
    awaitValue(shown + " > 5", "true");
    assertEquals(
        "6",
        browser.value(
            "[...document.querySelectorAll('#problems a')].indexOf(" + FOCUSED + ") + 1"));

    browser.value("document.querySelector('" + block + "').open = false");
    browser.value("document.querySelector(\"#problems a[href='" + block + "']\").focus()");
    browser.enter();
    awaitValue(FOCUSED + ".matches('" + block + "[open]')", "true");
    awaitValue(
        "Math.round("
            + FOCUSED
            + ".getBoundingClientRect().top - document.querySelector('header').offsetHeight)",
        "8");
    for (int i = 0; i < 4; i++) {
      browser.tab(true);
      awaitValue(FOCUS_IN_SIGHT, "true");
    }

    browser.value("scrollTo({top: 0, behavior: 'instant'})");
    browser.type("/web.2");
    browser.enter();
    awaitValue(FOCUSED + ".matches('" + web + "[open] summary')", "true");
    awaitValue(FOCUS_IN_SIGHT, "true");
    browser.value(
        "{ const s = document.querySelector('#search'); s.value = ''; s.dispatchEvent(new Event('input')) }");
    services.remove(waiting);
    awaitValue("document.querySelectorAll('.service').length", "2");
    assertEquals("true", browser.value(FOCUSED + ".matches('" + web + " summary')"));
    browser.size(1300, 900, false);
    assertEquals(List.of(), browser.complaints());
  }

  @Test
  @Order(Integer.MAX_VALUE - 2)
  void mapShowsFailingClientsAndTheFiguresOfASelectedService() throws IOException {
    services.createPageServer("mail", "--network", "shown");
    services.startIdle("empty", "--network", "shown", "--replicas", "0");
    services.start(
        "app",
        List.of("--network", "shown"),
        "bash",
        "-c",
        "while sleep 1; do curl -sm9 web mail:25 empty; echo >/dev/udp/mail/514; done");
    String arrows = "[...document.querySelectorAll('#map g%s')].map(g => g.textContent)";
    awaitValue(arrows.formatted("") + ".includes('app to web: traffic')", "true");

    browser.value(
        "document.querySelector('#map [data-name=app]').dispatchEvent(new MouseEvent('click', {bubbles: true, cancelable: true}))");

    awaitValue(
        arrows.formatted(".chosen") + ".filter(text => text != 'app to web: failing').join()",
        "app to empty: failing,app to mail: failing,app to web: traffic");
    for (String line :
        List.of("mail .failing. 25.tcp 514.udp", "web .traffic. 80.tcp, [0-9]+ open")) {
      awaitValue("/" + line + ", [0-9][.][0-9].s/.test(" + text("#map .caption") + ")", "true");
    }
    awaitValue("document.querySelector('#map svg').clientWidth > 1100", "true");
    awaitValue(text("#service-" + id("app") + " .load"), "no traffic measured");
    savePicture("page-failing");
    assertEquals(List.of(), browser.complaints());
    services.remove("app", "mail", "empty");
  }

  @Test
  @Order(Integer.MAX_VALUE - 1)
  void pageAndFlowsShowProtectionAndDeniedClients() throws IOException {
    cluster.meshctl(
        List.of(
            "service update -d --allow-from-add worse --label-add io.meshd.port.8080.allow=198.18.0.0/24 web"
                .split(" ", -1)));
    services.start(
        "guest",
        List.of("--network", "shown"),
        "sh",
        "-c",
        "while sleep 1; do curl -sm1 web; done");
    awaitValue(text("#service-" + id("web") + " .badges"), "policyallow-list");
    awaitValue(text("#service-" + id("guest") + " .badges"), "");
    awaitValue(
        "[...document.querySelectorAll('#map g')].map(g => g.textContent).filter(text => /^guest to web: (?!traffic)/.test(text)).join()",
        "guest to web: denied");
    // A request also fails by its time limit, so it is repeated until n2 has recorded a refusal.
    String refusal = "10.99.0.254 web 8080/tcp allow-list of web n2";
    String table = "document.querySelector('#denied tbody').innerText.replace(/\\s/g, ' ')";
    await(refusal)
        .until(
            () ->
                !cluster.run("client", "curl", "-sm1", "10.99.0.2:8080").ok()
                    && browser.value(table).contains(refusal));
    awaitValue(
        "/guest.1 [0-9.]+ web [0-9.]+ 80.tcp allow-from of web/.test(" + table + ")", "true");
    browser.value("scrollTo({top: 0, behavior: 'instant'})");
    savePicture("page-denied");
    assertEquals(List.of(), browser.complaints());

    List<String> reasons =
        cluster
            .meshctl(List.of("flows --dropped --format {{.Reason}}".split(" ", -1)))
            .lines()
            .toList();
    assertTrue(reasons.getFirst().matches("policy_.*|not_allowed"), reasons.toString());
    assertFalse(reasons.contains("multicast_listener"), reasons.toString());

    cluster.meshctl(List.of("service", "update", "-d", "--allow-from-add", "guest", "web"));
    awaitValue(text("#map ul") + ".includes('guest to web: traffic')", "true");
  }

  private String status(String node, String token) {
    return cluster.sh(
        "client",
        "curl -s -o /dev/null -w '%{http_code}' -H 'Authorization: Bearer "
            + token
            + "' http://"
            + Cluster.address(node)
            + ":7980/overview");
  }

  private String id(String service) {
    return services.inspect(service, "{{.ID}}");
  }
}
