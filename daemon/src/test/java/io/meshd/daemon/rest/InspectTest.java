package io.meshd.daemon.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.TaskState;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code docker inspect X} without a type tries container, image, network, volume, service, task
 * and node in turn, and goes on only after a 404.
 */
final class InspectTest extends ApiOnSocket {
  private String kindOf(String reference) throws IOException {
    for (String path :
        List.of(
            "/containers/%s/json",
            "/images/%s/json",
            "/networks/%s",
            "/volumes/%s",
            "/services/%s",
            "/tasks/%s",
            "/nodes/%s",
            "/plugins/%s/json")) {
      RawHttpClient.Answer answer = call("GET", path.formatted(reference), "");
      if (answer.status() != 404) {
        assertEquals(200, answer.status(), answer.text());
        return path.substring(1, path.indexOf('/', 1));
      }
    }
    return "nothing";
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void findsEveryKindByName(boolean engineRuns) throws IOException {
    String service = runService(SERVICE);
    tasks.run("task1", 1);
    try (TestEngine _ = engineRuns ? new TestEngine(folder.resolve("engine")) : null) {
      assertEquals("services", kindOf("web"));
      assertEquals("services", kindOf(service));
      assertEquals("tasks", kindOf("task2"));
      assertEquals("networks", kindOf("ov1"));
      assertEquals("nodes", kindOf("host2"));
      assertEquals("nothing", kindOf("nobody"));
    }
  }

  /** A process has the ID of its task. */
  @Test
  void inspectOfProcessShowsContainerAndTask() throws IOException {
    String service = runService(SERVICE);
    tasks.run("task1", 1);
    JsonNode both = get("/containers/task1/json");
    assertEquals(812, both.path("State").path("Pid").asInt());
    assertEquals("n1", both.path("NodeID").asText());
    assertEquals(service, both.path("ServiceID").asText());
    assertEquals("running", both.path("Status").path("State").asText());
  }

  /** Prometheus and Watchtower end with a nil pointer without one of these. */
  @Test
  void processHasObjectsThatGoClientsRead() throws IOException {
    runService(SERVICE);
    tasks.run("task1", 1);
    for (JsonNode process :
        List.of(get("/containers/json").path(0), get("/containers/task1/json"))) {
      assertEquals("default", process.at("/HostConfig/NetworkMode").asText());
      assertEquals(
          get("/networks/ov1").path("Id"), process.at("/NetworkSettings/Networks/ov1/NetworkID"));
    }
  }

  @Test
  void verboseNetworkHasServicesWithTheirTasks() throws IOException {
    runService(SERVICE);
    assertTrue(get("/networks/ov1").path("Services").isMissingNode());
    JsonNode services = get("/networks/ov1?verbose=true").path("Services");
    JsonNode web = services.path("web");
    String vip =
        get("/services/web").path("Endpoint").path("VirtualIPs").path(1).path("Addr").asText();
    assertEquals(vip, web.path("VIP").asText() + "/24");
    assertEquals("", services.path("").path("VIP").asText("missing"));
    assertEquals("[]", web.path("Ports").toString());
    assertEquals(2, web.path("Tasks").size());
    JsonNode task = web.path("Tasks").path(1);
    assertEquals("web.2.task2", task.path("Name").asText());
    assertEquals(
        get("/tasks/task2").path("NetworksAttachments").path(0).path("Addresses").path(0).asText(),
        task.path("EndpointIP").asText() + "/24");
    assertEquals(get("/nodes/n2").path("Status").path("Addr"), task.path("Info").path("Host IP"));
    assertEquals(
        "[\"Target: 80, Publish: 8080\"]",
        get("/networks/ingress?verbose=1").path("Services").path("web").path("Ports").toString());
  }

  private static TaskRecord.Status running(String container) {
    return new TaskRecord.Status(
        TaskState.RUNNING, TestCluster.AT, null, null, 7, null, null, container, null, null);
  }

  @Test
  void findsContainerTaskAsTask() throws IOException {
    runService(SERVICE);
    String container = "c0".repeat(32);
    machine.done(
        new Command.ReportTasks(
            TestCluster.AT, List.of(new Command.Report("task1", running(container)))));
    try (TestEngine engine = new TestEngine(folder.resolve("engine"))) {
      engine.container(container, "web.1.task1");
      assertEquals("tasks", kindOf("task1"));
      assertEquals("containers", kindOf("web.1.task1"));
      assertEquals("containers", kindOf("web.1"));
      assertEquals("containers", kindOf(container));
    }
  }
}
