package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.VersionFloor;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.rest.TestSwarm;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Labels without a field in the spec, while a manager is too old for them. */
final class LabelGatesTest extends ApiOnSocket {

  private final TestCluster older = TestCluster.of(0);

  @BeforeEach
  void serveOlderManager() throws IOException {
    older.node(1, Map.of("meshd.log-format", "15"));
    serve(TestSwarm.leader(older));
  }

  @Test
  void refusesEverySpecWhileAManagerIsBelowTheVersionFloor() throws IOException {
    String refusal =
        "rpc error: code = FailedPrecondition desc = meshd on host1 is older than %s: upgrade it there, or remove the node"
            .formatted(VersionFloor.RELEASE);

    assertRefused(400, refusal, "POST", "/services/create", SERVICE);
    assertRefused(
        400, refusal, "POST", "/networks/create", "{\"Name\":\"n\",\"Driver\":\"overlay\"}");
  }

  @Test
  void namesTheWorkerThatBlocksTheFormatOfALabel() throws IOException {
    older.node(2, Map.of("meshd.log-format", "15"));
    older.describe("n1", CommandFormat.labels());
    ObjectNode spec = (ObjectNode) Json.MAPPER.readTree(SERVICE);
    spec.withObject("/Labels").put(ComposeLabels.STOPPED_FOR, "migrate");

    assertRefused(
        400,
        "rpc error: code = FailedPrecondition desc = this change requires Raft log format 17, but meshd on host2 is older than 0.8: upgrade it there, or remove the node",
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
}
