package io.meshd.daemon.cluster.orchestrate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.VersionFloor;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Workers with an older meshd or Engine, which would start tasks without some settings. */
class EarlierWorkersTest {

  @Test
  void taskWaitsForAnEngineAndAMeshdThatHaveItsSettings() throws IOException {
    Simulation sim = new Simulation(2);
    String current = Integer.toString(CommandFormat.CURRENT);
    sim.cluster.describe("n1", Map.of("meshd.log-format", current, NodeRecord.DOCKER, "1.47"));
    sim.cluster.describe("n2", Map.of("meshd.log-format", "9", NodeRecord.DOCKER, "1.55"));
    String task =
        """
        {"ContainerSpec":{"Image":"i","Mounts":[
         {"Type":"image","Source":"data","Target":"/d","ImageOptions":{"Subpath":"etc"}}]}}""";
    sim.cluster.done(
        TestCluster.createService(
            "s",
            TestCluster.spec("web", 1)
                .withTaskTemplate(Json.MAPPER.readValue(task, Services.TaskSpec.class))));
    sim.settle();
    assertEquals(
        "no suitable node (meshd older than "
            + VersionFloor.RELEASE
            + " on 1 node; Docker Engine too old for image mounts (Engine 28, API 1.48) on 1 node)",
        sim.tasks(_ -> true).getFirst().status().err());

    sim.cluster.describe("n1", Map.of("meshd.log-format", current, NodeRecord.DOCKER, "1.48"));
    sim.settle();
    assertEquals("{n1=1}", sim.spread());
  }
}
