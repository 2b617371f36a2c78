package io.meshd.daemon.tasks.reconcile;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class OneOffRefusalTest {
  @Test
  void nodeTakesOnlyAOneOffTaskThatWasNeverStarted() throws IOException {
    TestCluster cluster = TestCluster.of(1);
    Services.ServiceSpec spec =
        Json.MAPPER.readValue(
            """
            {"Name":"db","TaskTemplate":{"ContainerSpec":{"Image":"db"}}}""",
            Services.ServiceSpec.class);
    cluster.done(new Command.CreateOneOff(TestCluster.AT, "t1", spec, 1, "n1", null));
    assertNull(DesiredTasks.refusal(Lookup.task(cluster.state(), "t1")));

    cluster.done(new Command.SetDesiredState(TestCluster.AT, List.of("t1"), TaskState.RUNNING));
    assertNotNull(DesiredTasks.refusal(Lookup.task(cluster.state(), "t1")));
  }
}
