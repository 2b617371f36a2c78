package io.meshd.daemon.cluster.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.cluster.join.JoinClient;
import io.meshd.daemon.cluster.join.PendingJoin;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.security.JoinToken;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Joins through a path to the manager that opens later. */
final class PendingJoinTest extends ManagerAndNodes {
  private PendingJoin joinInBackground(FaultyRelay relay, String token) {
    relay.refuse(Integer.MAX_VALUE);
    // A limit of zero makes one handshake per attempt, and waits for the response without end.
    JoinClient.Limits limits =
        new JoinClient.Limits(PatientClients.LIMIT, PatientClients.LIMIT, Duration.ZERO);
    JoinClient.Applicant applicant =
        new JoinClient.Applicant("active", TestManager.description("w"), null, 2377, null);
    PendingJoin join =
        new PendingJoin(
            () -> {
              var _ = JoinClient.join(List.of(relay.address()), token, applicant, limits);
              return List.of();
            },
            Duration.ZERO);
    join.start();

    String error = assertThrows(ApiException.class, join::await).text();
    assertTrue(error.startsWith("Timeout was reached before node joined."), error);
    assertTrue(join.isPending());
    assertTrue(join.status().contains(relay.address()), join.status());
    return join;
  }

  @ParameterizedTest
  @CsvSource({"true, 2", "false, 1"})
  void joinGoesOnUntilManagerAdmitsOrRefusesNode(boolean validToken, int nodes) throws Exception {
    FaultyRelay relay = closing(new FaultyRelay(manager.identity.controlAddress()));
    String token =
        validToken ? manager.workerToken() : JoinToken.create(manager.ca().root()).toString();
    PendingJoin join = joinInBackground(relay, token);

    relay.refuse(0);

    await().atMost(PatientClients.LIMIT).until(() -> !join.isPending());
    assertEquals(nodes, manager.state().nodes().size());
  }
}
