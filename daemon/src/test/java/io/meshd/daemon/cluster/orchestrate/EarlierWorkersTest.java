package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.AT;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Workers with an older meshd, which would start tasks without their secrets or other settings. */
class EarlierWorkersTest {
  @Test
  void olderWorkersGetNoTaskWithSecret() {
    Simulation sim = new Simulation(3);
    TestCluster cluster = sim.cluster;
    cluster.describe("n2", Map.of("meshd.log-format", "4"));
    cluster.describe("n3", Map.of());
    cluster.done(
        new Command.CreatePayload(
            AT, "p", PayloadKind.SECRET, "key", Map.of(), null, 1, new PayloadPart("eA==")));
    Services.ServiceSpec spec = TestCluster.spec("web", 4);
    Services.SecretReference key =
        new Services.SecretReference(
            new Services.ReferenceFile("key", null, null, null), "p", "key");
    cluster.done(
        TestCluster.createService(
            "s",
            spec.withTaskTemplate(
                spec.taskTemplate()
                    .with(
                        spec.taskTemplate().containerSpec().with(List.of(key), List.of()),
                        Services.TaskSpec.PROCESS))));
    sim.settle();
    assertEquals("{n1=4}", sim.spread());
    cluster.done(TestCluster.createService("s2", TestCluster.spec("other", 2)));
    sim.settle();
    assertEquals("{n1=4, n2=1, n3=1}", sim.spread());
  }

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
        "no suitable node (meshd too old for swap settings, image mounts, interface options and node-local networks on 1 node; Docker Engine too old for image mounts (Engine 28, API 1.48) on 1 node)",
        sim.tasks(_ -> true).getFirst().status().err());

    sim.cluster.describe("n1", Map.of("meshd.log-format", current, NodeRecord.DOCKER, "1.48"));
    sim.settle();
    assertEquals("{n1=1}", sim.spread());
  }
}
