package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.JsonNode;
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
    older.node(1, Map.of("meshd.log-format", "" + (VersionFloor.FORMAT - 1)));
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
    older.node(2, Map.of("meshd.log-format", "" + (VersionFloor.FORMAT - 1)));
    older.describe("n1", CommandFormat.labels());
    assertRefused(
        400,
        "rpc error: code = FailedPrecondition desc = this change requires Raft log format %s, but meshd on host2 is older than %s: upgrade it there, or remove the node"
            .formatted(CommandFormat.STOPPED_SERVICES, VersionFloor.RELEASE),
        "POST",
        "/services/create",
        stoppedService());
  }

  @Test
  void refusesAStopThatAManagerWouldIgnore() throws IOException {
    older.describe("n1", Map.of("meshd.log-format", "" + VersionFloor.FORMAT));
    assertRefused(
        400,
        "meshd on host1 is too old for meshd.stack.stopped: upgrade all managers first",
        "POST",
        "/services/create",
        stoppedService());
  }

  private static String stoppedService() throws IOException {
    JsonNode spec = Json.MAPPER.readTree(SERVICE);
    spec.withObject("/Labels").put(ComposeLabels.STOPPED, "true");
    return spec.toString();
  }
}
