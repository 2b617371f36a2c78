package io.meshd.testcluster.observe;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Compares the dashboard of a follower, doctor, monitor and the metrics in many faults, and runs
 * the fixes that they print. {@link UnstableNodeTest} has the faults that take longer.
 */
@Scenario
class VerdictTest {
  private static final String LONG_NAME = "a-service-whose-name-is-longer-than-any-column-can-be";

  private final Cluster cluster = Cluster.up(VerdictTest.class, "--managers", "3", "--docker");
  private final ServiceCommands services = new ServiceCommands(cluster);
  private OperatorViews views;

  /** The clients come first, because their findings take a minute. */
  @BeforeAll
  void startClientsAndBrowser() throws IOException {
    cluster.createNetwork("inner");
    services.startPageServer("db", "--network", "inner", "--replicas", "0");
    services.startIdle(
        "direct",
        "--network",
        "name=inner,alias=cache",
        "--endpoint-mode",
        "dnsrr",
        "--replicas",
        "0");
    services.startPageServer("typo", "--network", "inner", "--label", "io.meshd.allow-from=ap");
    services.startPageServer("partly", "--network", "inner", "--allow-from", "app:80");
    services.start(
        "app",
        List.of("--network", "inner", "--constraint", "node.hostname==n1"),
        "sh",
        "-c",
        "while sleep 1; do curl -sm1 db cache typo partly partly:81; done");
    services.startIdle(LONG_NAME, "--constraint", "node.hostname==n3");
    views = new OperatorViews(cluster, "n2");
  }

  @AfterAll
  void down() {
    views.close();
    cluster.close();
  }

  private String meshctl(String line) {
    return cluster.meshctl(List.of(line.split(" ", -1))).strip();
  }

  private String grade(String service) {
    return "document.querySelector('#service-%s .scale').classList[2]"
        .formatted(services.inspect(service, "{{.ID}}"));
  }

  @Test
  @Order(1)
  void faultsOfServicesLookTheSameEverywhere() {
    services.start("crash", List.of("--restart-delay", "1s"), "false");
    services.start(
        "job",
        List.of(
            "--mode",
            "replicated-job",
            "--restart-condition",
            "none",
            "--constraint",
            "node.hostname==n1"),
        "sh",
        "-c",
        "! mkdir /run/fails-once");
    services.start("done", List.of("--restart-condition", "none"), "true");
    services.start("halted", List.of(), "sleep", "1000");
    services.start("undone", List.of("--update-failure-action", "rollback"), "sleep", "1000");
    for (int i = 0; i < 6; i++) {
      services.startIdle("nowhere" + i, "--constraint", "node.hostname==none");
    }
    services.awaitConverged("halted", "undone");
    meshctl("service update -d --args wrong halted");
    meshctl("service update -d --args wrong undone");

    List<JsonNode> found =
        Stream.of(
                "warning crash_loop service/crash",
                "warning job_failed service/job",
                "warning update_paused service/halted",
                "note update_rolled_back service/undone",
                "error service_down service/nowhere5")
            .map(views::awaitFinding)
            .toList();
    String rollback = found.get(3).path("Text").asText();
    assertTrue(
        rollback.matches(".* because of task undone.1.*non-zero exit.*, at .* UTC"), rollback);
    meshctl("service rm crash"); // its findings change all the time
    views.awaitEverywhere(found.subList(1, found.size()));
    views.awaitValue(grade("job"), "warn");
    views.awaitValue(grade("undone"), "note");
    views.awaitValue(grade("done"), "idle");
    assertFalse(views.keys().toString().contains("service/done"));

    views.runFix(found.get(2), "n1", "meshctl service rollback");
    views.awaitNo(".* service/halted");
    views.runFix(found.get(1), "n1", "meshctl service (ps|logs|update)");
    views.awaitNo(".* service/job");
    meshctl("service rm job halted nowhere0 nowhere1 nowhere2 nowhere3 nowhere4 nowhere5");
  }

  @Test
  @Order(2)
  void pausedContainerIsAnErrorUntilTheFixIsRun() {
    meshctl(
        "service create -d --no-resolve-image --constraint node.hostname==n1 --name frozen --stop-signal KILL busybox sleep 1000");
    services.awaitConverged("frozen");
    cluster
        .engine("n1", "pause", cluster.engine("n1", "ps", "-qf", "name=frozen").orFail().strip())
        .orFail();

    JsonNode paused = views.awaitFinding("error task_paused service/frozen");
    views.awaitEverywhere(List.of(paused));
    views.awaitValue(grade("frozen"), "bad");

    views.runFix(paused, "n1", "docker unpause");
    views.awaitValue(grade("frozen"), "good");
    meshctl("service rm frozen");
  }

  @Test
  @Order(3)
  void searchFindsAndOpensRowsAndLongNamesKeepTheirSlot() {
    String task = meshctl("service ps -q --no-trunc " + LONG_NAME);
    String search =
        "{ const s = document.querySelector('#search'); s.value = '%s'; s.dispatchEvent(new Event('input')) }";
    String open =
        "[...document.querySelectorAll('.service[open]:not([hidden]) strong')].map(e => e.textContent).sort().join()";
    views.browser.value("document.querySelectorAll('.service').forEach(one => one.open = false)");
    views.browser.value(search.formatted(task));
    views.awaitValue(open, LONG_NAME);
    views.awaitValue(
        "{ const th = document.querySelector('.service:not([hidden]) tbody th'); th.clientWidth > 0 && th.scrollWidth <= th.clientWidth }",
        "true");
    views.browser.value(search.formatted("inner"));
    views.awaitValue(open, "app,db,direct,partly,typo");
    views.browser.value(search.formatted("n3"));
    views.awaitValue(open + ".includes('" + LONG_NAME + "')", "true");
    views.browser.value(search.formatted(Cluster.address("n3")));
    views.awaitValue(
        "document.querySelector('#nodes tbody tr:not([hidden]) th').textContent", "n3");
    views.browser.value(search.formatted(""));
    views.awaitValue(open, "");
    assertEquals(List.of(), views.browser.complaints());
  }

  @Test
  @Order(4)
  void wrongTokenMarksTheDataAndANewOneNeedsNoReload() {
    String url = views.url();
    String token = url.substring(url.indexOf('#') + 1);
    for (String enter :
        List.of(
            "location.hash = '" + token + "'",
            "document.querySelector('#token').value = '%s'; document.querySelector('#entry').requestSubmit()"
                .formatted(url))) {
      views.browser.value("location.hash = '" + token.substring(0, 16) + "…'");
      views.awaitOld("The dashboard requires a valid token");
      views.awaitValue("document.querySelector('#entry').hidden", "false");
      views.browser.value(enter);
      await().until(views::status, text -> text.startsWith("Reported by n2"));
    }
  }

  @Test
  @Order(5)
  void clientsThatAlwaysFailAreWarningsUntilTheFixIsRun() {
    JsonNode noTask = views.awaitFinding("warning client_finds_no_task service/db");
    JsonNode denied = views.awaitFinding("warning client_denied service/typo");
    assertTrue(denied.path("Text").asText().contains("of service app to service typo"));
    JsonNode noAddress = views.awaitFinding("warning client_finds_no_task service/direct");
    views.awaitEverywhere(List.of(noTask, denied, noAddress));
    assertFalse(views.keys().toString().contains("service/partly"), "one of its ports works");

    views.runFix(noTask, "n1", "meshctl");
    views.runFix(noAddress, "n1", "meshctl");
    views.runFix(denied, "n1", "meshctl");
    await().untilAsserted(() -> meshctl("exec app curl -fsm2 db typo"));
    views.awaitNo("warning client_.*");
  }

  @Test
  @Order(6)
  void deadManagerIsNamedWithItsServicesAndRemovedByTheFix() {
    cluster.cutPower("n3");
    await().until(views::list, list -> list.toString().contains("permanently gone"));
    JsonNode dead = views.awaitFinding("error node_unreachable node/n3");
    assertTrue(
        dead.path("Text").asText().contains("it ran tasks of " + LONG_NAME), dead.toString());
    views.awaitEverywhere(List.of(views.awaitFinding("note node_dropped_out node/n3")));
    views.runFix(dead, "n1", "meshctl node");
    views.awaitNo(".* node/n3");
  }

  @Test
  @Order(7)
  void withoutLeaderOrConnectionNothingIsGreen() {
    String appId = services.inspect("app", "{{.ID}}");
    cluster.cutPower("n1");
    views.awaitOld("n2 has no leader");
    assertEquals("error no_leader node/n2", views.keys().getFirst());
    views.awaitFinding("error service_down service/app");
    views.awaitDashboardEqualsList();
    views.awaitValue(
        "document.querySelector('#service-%s td.state').textContent.split(' ')[0]".formatted(appId),
        "unknown");
    String monitor = views.monitor();
    assertTrue(
        monitor.matches("(?s)OUT OF DATE by \\d+ s: n2 has no leader\n.*\napp +0/1.*"), monitor);

    cluster.kill("n2");
    views.awaitOld("This node is not responding");
  }
}
