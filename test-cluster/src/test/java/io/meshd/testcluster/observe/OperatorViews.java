package io.meshd.testcluster.observe;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Browser;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What an operator sees of a manager: its dashboard in a real Chromium, doctor and the metrics. */
final class OperatorViews implements AutoCloseable {
  private static final Pattern SERIES =
      Pattern.compile("meshd_cluster_findings.code=\"(\\w+)\",result=\"(\\w+)\",subject=\"(.*)\"");
  private static final String SHOWN =
      "[...document.querySelectorAll('#findings li')].map(li => [{bad: 'error', warn: 'warning'}[li.className] ?? li.className, li.dataset.code, li.dataset.subject, li.children[1].textContent, li.children[2].textContent].join(' ')).join('\\n')";

  final Browser browser;
  private final Cluster cluster;
  private final String node;

  OperatorViews(Cluster cluster, String node) throws IOException {
    this.cluster = cluster;
    this.node = node;
    Path profile = Files.createDirectories(cluster.state().resolve("browser"));
    browser = new Browser(cluster.interactive("client", Browser.command(profile.toString())));
    browser.size(1300, 900, false);
    browser.open(url());
  }

  String url() {
    return cluster.meshctl(node, List.of("page")).strip();
  }

  /** The one list. */
  List<JsonNode> list() {
    return findings("/mesh/v1/overview");
  }

  private List<JsonNode> findings(String path) {
    NodeApi.Answer answer =
        new NodeApi(cluster.state(), node).ask("GET", path, null, Duration.ofMinutes(1));
    assertTrue(answer.done(), answer.toString());
    List<JsonNode> all = new ArrayList<>();
    answer.body().path("Findings").forEach(all::add);
    return all;
  }

  /** Such as {@code error service_down service/web}. */
  static String key(JsonNode finding) {
    return Stream.of("Result", "Code", "Subject")
        .map(field -> finding.path(field).asText())
        .collect(Collectors.joining(" "));
  }

  List<String> keys() {
    return list().stream().map(OperatorViews::key).toList();
  }

  /** Waits until the list has a finding whose key matches. */
  JsonNode awaitFinding(String key) {
    return await(key)
        .until(this::list, all -> all.stream().anyMatch(one -> key(one).matches(key)))
        .stream()
        .filter(one -> key(one).matches(key))
        .findFirst()
        .orElseThrow();
  }

  void awaitNo(String key) {
    await("no " + key).until(this::keys, all -> all.stream().noneMatch(one -> one.matches(key)));
  }

  /** Waits until the dashboard shows exactly the list, with reasons and fixes, and counts it. */
  void awaitDashboardEqualsList() {
    await()
        .untilAsserted(
            () -> {
              List<JsonNode> list = list();
              assertEquals(
                  list.stream().map(OperatorViews::line).collect(Collectors.joining("\n")),
                  browser.value(SHOWN));
              long problems = list.stream().filter(one -> !key(one).startsWith("note")).count();
              String count = problems == 0 ? "No problems" : " " + problems + " problem";
              assertTrue(status().contains(count) || status().endsWith(" old."), status());
            });
  }

  private static String line(JsonNode finding) {
    int more = finding.path("Count").asInt() - 1;
    return "%s %s%s %s"
        .formatted(
            key(finding),
            finding.path("Text").asText(),
            more > 0 ? " (and " + more + " more like it)" : "",
            finding.has("Fix") ? "Fix: " + finding.path("Fix").asText() : "")
        .replaceAll("`([^`]+)`", "$1");
  }

  /** Waits until doctor, monitor and the metrics have these findings too. */
  void awaitEverywhere(List<JsonNode> findings) {
    List<String> keys = findings.stream().map(OperatorViews::key).toList();
    awaitDashboardEqualsList();
    await("doctor")
        .until(
            () -> findings("/mesh/v1/doctor").stream().map(OperatorViews::key).toList(),
            found -> found.containsAll(keys));
    await("metrics")
        .until(
            () ->
                SERIES
                    .matcher(
                        cluster
                            .run("client", "curl", "-sm9", "http://10.99.0.[1-3]:9323/metrics")
                            .out())
                    .results()
                    .map(one -> one.group(2) + " " + one.group(1) + " " + one.group(3))
                    .toList(),
            found -> found.containsAll(keys));
    await("monitor")
        .until(
            this::monitor,
            text -> findings.stream().allMatch(one -> text.contains(one.path("Fix").asText())));
  }

  String monitor() {
    return cluster.meshctl(node, List.of("monitor", "--once"));
  }

  String status() {
    return browser.value("document.querySelector('#status').textContent");
  }

  void awaitValue(String expression, String value) {
    await(expression).untilAsserted(() -> assertEquals(value, browser.value(expression)));
  }

  /** Waits until the dashboard gives this reason for old data, its age, and nothing green. */
  void awaitOld(String reason) {
    await()
        .until(this::status, text -> text.matches(reason + ".* The data below is \\d+ \\w+ old."));
    assertEquals("0", browser.value("document.querySelectorAll('.good').length"));
  }

  /** Runs, in one shell, the commands of a fix that begin with these words. */
  void runFix(JsonNode finding, String on, String words) {
    String script =
        Pattern.compile("`(" + words + "[^`]*)`")
            .matcher(finding.path("Fix").asText())
            .results()
            .map(one -> one.group(1))
            .collect(Collectors.joining(" && "));
    assertFalse(script.isEmpty(), finding.toString());
    cluster.sh(on, script);
  }

  @Override
  public void close() {
    browser.close();
  }
}
