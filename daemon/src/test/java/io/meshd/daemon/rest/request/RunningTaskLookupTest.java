package io.meshd.daemon.rest.request;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.TestCluster;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RunningTaskLookupTest {
  @ParameterizedTest
  @CsvSource({"web, service ps web", "web.7, SERVICE.SLOT"})
  void errorTellsAWaitingTaskFromAWrongName(String reference, String advice) {
    TestCluster cluster = TestCluster.of(1);
    cluster.done(TestCluster.createService("s", TestCluster.spec("web", 1)));
    cluster.tasks("s", "n1", "waiting");
    String error =
        assertThrows(ApiException.class, () -> Lookup.runningTask(cluster.state(), reference))
            .text();
    assertTrue(error.contains(advice), error);
  }
}
