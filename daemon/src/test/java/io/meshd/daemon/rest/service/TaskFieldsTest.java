package io.meshd.daemon.rest.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.TaskState;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.TaskRecord;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Fields of a task as Docker Swarm has them. The long tier's TaskJsonTest compares all fields. */
final class TaskFieldsTest extends ApiOnSocket {
  private JsonNode shown(String network, Consumer<TaskRecord.Edit> change) throws IOException {
    machine.engines();
    runService(
        """
        {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"a"},"Networks":[{"Target":"%s"}]}}"""
            .formatted(network));
    TaskRecord.Edit edit = Objects.requireNonNull(machine.state().tasks().get("task1")).new Edit();
    change.accept(edit);
    return Json.MAPPER.valueToTree(TaskView.of(edit.build(), machine.state()));
  }

  @Test
  void hasItsGenericResources() throws IOException {
    JsonNode task = shown("ov1", edit -> edit.genericResources = Map.of("gpu", "A,B", "ssd", "2"));
    assertEquals("B", task.at("/GenericResources/1/NamedResourceSpec/Value").asText());
    assertEquals(2, task.at("/GenericResources/2/DiscreteResourceSpec/Value").asInt());
  }

  @Test
  void rejectedTaskHasAnEmptyContainerStatus() throws IOException {
    var status = new TaskRecord.Status(TaskState.REJECTED, "", null, "no image", null, null);
    assertEquals(
        "{\"ContainerID\":\"\",\"PID\":0,\"ExitCode\":0}",
        shown("ov1", edit -> edit.status = status).at("/Status/ContainerStatus").toString());
  }

  @Test
  void missingCommandHasAnExitCode() throws IOException {
    String error = "stat /missing: no such file or directory";
    var status =
        new TaskRecord.Status(TaskState.FAILED, "", null, error, null, null, null, "c", null, null);
    assertEquals(
        127,
        shown("ov1", edit -> edit.status = status).at("/Status/ContainerStatus/ExitCode").asInt());
  }

  @Test
  void isAttachedToTheHostsNetwork() throws IOException {
    assertEquals(
        "host", shown("host", _ -> {}).at("/NetworksAttachments/0/Network/Spec/Name").asText());
  }

  @Test
  void hasTheSettingsOfItsNetwork() throws IOException {
    String network =
        """
        {"Name":"back","Driver":"overlay","Internal":true,"Options":{"com.docker.network.driver.mtu":"1300"}}""";
    assertEquals(201, call("POST", "/networks/create", network).status());
    JsonNode spec = shown("back", _ -> {}).at("/NetworksAttachments/0/Network/Spec");
    assertTrue(spec.path("Internal").asBoolean());
    assertEquals(
        "{\"com.docker.network.driver.mtu\":\"1300\"}",
        spec.at("/DriverConfiguration/Options").toString());
  }
}
