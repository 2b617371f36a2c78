package io.meshd.daemon.cluster.orchestrate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.EnginePlugins;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Placement of tasks that name a volume driver or a log driver. */
class PluginPlacementTest {
  private final Simulation sim = new Simulation(2);

  private void announce(String nodeId, String plugins) {
    Map<String, String> labels = new HashMap<>(CommandFormat.labels());
    labels.put(NodeRecord.DOCKER, "1.47");
    labels.put(EnginePlugins.LABEL, plugins);
    sim.cluster.describe(nodeId, labels);
  }

  private void create(String log, String volume) throws IOException {
    String json =
        """
        {"Runtime":"container","LogDriver":{"Name":"%s"},"ContainerSpec":{"Image":"i","Mounts":[
        {"Type":"volume","Target":"/v","VolumeOptions":{"DriverConfig":{"Name":"%s"}}}]}}
        """
            .formatted(log, volume);
    Services.TaskSpec task = Json.MAPPER.readValue(json, Services.TaskSpec.class);
    sim.cluster.done(
        TestCluster.createService("s", TestCluster.spec("web", 2).withTaskTemplate(task)));
    sim.settle();
  }

  @ParameterizedTest
  @CsvSource({
    "none, local, '{n1=1, n2=1}'",
    "'', '', '{n1=1, n2=1}'",
    "loki, local, {n1=2}",
    "none, nfs, {n2=2}",
    "none, nfs:2, {}",
    "nfs, local, {}"
  })
  void tasksGoToNodesWithTheirDrivers(String log, String volume, String spread) throws IOException {
    announce("n1", "Log=loki");
    announce("n2", "Volume=nfs:latest");
    create(log, volume);
    assertEquals(spread, sim.spread());
  }

  @Test
  void tasksArePendingUntilPluginIsInstalled() throws IOException {
    announce("n1", "Volume=local");
    announce("n2", "Volume=local");
    create("none", "nfs");
    assertEquals(
        "no suitable node (missing plugin on 2 nodes)",
        sim.tasks(_ -> true).getFirst().status().err());

    announce("n2", "Legacy=nfs,Volume=local");
    sim.settle();
    assertEquals("{n2=2}", sim.spread());
  }

  @Test
  void nodeThatAnnouncesNoPluginsIsTried() throws IOException {
    sim.cluster.engines();
    announce("n1", "Volume=local");
    create("loki", "nfs");
    assertEquals("{n2=2}", sim.spread());
  }

  @Test
  void runningTasksStayWhenPluginDisappears() throws IOException {
    announce("n1", "Volume=nfs");
    create("none", "nfs");
    Services.ServiceSpec global =
        TestCluster.with(
                TestCluster.spec("agent", 1), new Services.ServiceMode(null, new Services.Global()))
            .withTaskTemplate(sim.cluster.service("web").spec().taskTemplate());
    sim.cluster.done(TestCluster.createService("g", global));
    sim.settle();

    announce("n1", "Volume=local");
    sim.run(Duration.ofHours(1));

    assertEquals("{n1=3}", sim.spread());
  }
}
