package io.meshd.daemon.rest.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.rest.TestSwarm;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Labels without a field in the spec, while a manager is too old for them. */
final class LabelGatesTest extends ApiOnSocket {
  private static final String WAITING =
      SERVICE.replace("\"Labels\":{}", "\"Labels\":{\"io.meshd.wait-for\":\"db\"}");

  private final TestCluster older = TestCluster.withOlderManager();

  @BeforeEach
  void serveOlderManager() throws IOException {
    older.describe("n1", Map.of("meshd.log-format", "13"));
    serve(TestSwarm.leader(older));
  }

  @Test
  void refusesNewWaitFor() throws IOException {
    assertTooOld("wait-for", "/services/create", WAITING);
    createService();
    assertTooOld("wait-for", update("/services/web"), WAITING);

    older.describe("n1", Map.of("meshd.log-format", "14"));
    assertEquals(200, call("POST", update("/services/web"), WAITING).status());
  }

  @Test
  void refusesComposesLifeCycle() throws IOException {
    older.describe("n1", Map.of("meshd.log-format", "15"));
    ObjectNode spec = (ObjectNode) Json.MAPPER.readTree(SERVICE);
    spec.withObject("/TaskTemplate/ContainerSpec/Labels").put(ComposeLabels.PLAIN, "true");
    assertRefused(
        400,
        "meshd on host1 is too old for meshd.compose.plain: upgrade all managers first",
        "POST",
        "/services/create",
        spec.toString());
  }

  @Test
  void refusesAStopForAMigration() throws IOException {
    older.describe("n1", Map.of("meshd.log-format", "16"));
    ObjectNode spec = (ObjectNode) Json.MAPPER.readTree(SERVICE);
    spec.withObject("/Labels").put(ComposeLabels.STOPPED_FOR, "migrate");
    assertRefused(
        400,
        "meshd on host1 is too old for meshd.compose.stopped-for: upgrade all managers first",
        "POST",
        "/services/create",
        spec.toString());
  }

  /** Versions that accepted any label wrote such entries, which must replay. */
  @Test
  void storedWaitForNeedsNoNewerFormat() throws IOException {
    createNetwork();
    older.done(
        TestCluster.createService("s", Json.MAPPER.readValue(WAITING, Services.ServiceSpec.class)));
    assertEquals(
        200, call("POST", update("/services/web"), WAITING.replace("db", "cache")).status());
  }

  @Test
  void refusesReplaceableOnlyWithNewContent() throws IOException {
    String config =
        "{\"Name\":\"c\",\"Labels\":{\"io.meshd.replaceable\":\"true\"},\"Data\":\"YQ==\"}";
    assertEquals(201, call("POST", "/configs/create", config).status());
    assertEquals(200, call("POST", update("/configs/c"), config).status());
    assertTooOld("replaceable", update("/configs/c"), config.replace("YQ==", "Yg=="));
    assertTooOld("replaceable", update("/configs/c"), config.replace("YQ==", ""));
  }

  private String update(String path) throws IOException {
    return path + "/update?version=" + get(path).at("/Version/Index");
  }

  private void assertTooOld(String label, String path, String body) throws IOException {
    assertRefused(
        400,
        "meshd on host1 is too old for io.meshd." + label + ": upgrade all managers first",
        "POST",
        path,
        body);
  }
}
