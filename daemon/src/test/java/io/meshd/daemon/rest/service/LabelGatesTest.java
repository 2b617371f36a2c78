package io.meshd.daemon.rest.service;

import io.meshd.api.VersionFloor;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.rest.TestSwarm;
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
}
