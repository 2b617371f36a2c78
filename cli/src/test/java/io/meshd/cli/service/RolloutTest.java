package io.meshd.cli.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RolloutTest {
  @ParameterizedTest
  @CsvSource({"starting, FAILED, 5", "complete, DONE, 5", "failed, FAILED, 0"})
  void pausedUpdateFailsImmediatelyOnlyWithAFailedTask(
      String state, Rollout.State expected, long proofSeconds) throws IOException {
    String service =
        """
 {"Spec": {"TaskTemplate": {"RestartPolicy": {"Condition": "none"}}},
  "UpdateStatus": {"State": "paused"}}
 """;
    String task =
        """
 {"ID": "t", "Slot": 1, "DesiredState": "running", "Status": {"State": "%s"}}
 """
            .formatted(state);
    Rollout.Verdict verdict =
        new Rollout(
                Json.MAPPER.readValue(service, Services.Service.class),
                List.of(Json.MAPPER.readValue(task, Tasks.Task.class)),
                List.of(),
                0,
                Map.of())
            .judge(Instant.EPOCH);
    assertEquals(expected, verdict.state());
    assertEquals(proofSeconds, verdict.proof().toSeconds());
  }

  @ParameterizedTest
  @CsvSource({
    "n1, DONE, 0/0 running; WARNING: not updated on 1 paused node",
    "n2, WAITING, 0/1 updated"
  })
  void globalServiceDoesNotWaitForAPausedNode(String paused, Rollout.State expected, String text)
      throws IOException {
    String service =
        """
        {"Spec": {"TaskTemplate": {}, "Mode": {"Global": {}}},
         "Endpoint": {"Ports": [{"TargetPort": 80}]}}
        """;
    String node = "{\"ID\": \"%s\", \"Spec\": {\"Availability\": \"pause\"}}".formatted(paused);
    String old =
        """
        {"ID": "t", "NodeID": "n1", "DesiredState": "running", "Status": {"State": "running"}}
        """;
    Rollout.Verdict verdict =
        new Rollout(
                Json.MAPPER.readValue(service, Services.Service.class),
                List.of(),
                List.of(Json.MAPPER.readValue(old, Tasks.Task.class)),
                0,
                Map.of(paused, Json.MAPPER.readValue(node, Nodes.Node.class)))
            .withoutPausedNodes()
            .judge(Instant.EPOCH);
    assertEquals(expected, verdict.state());
    assertEquals(text, verdict.text());
  }

  @ParameterizedTest
  @CsvSource({"running, WAITING", "shutdown, DONE"})
  void isNotDoneWhileATaskOfTheOldSpecIsMeantToRun(String desired, Rollout.State expected)
      throws IOException {
    String task =
        """
        {"ID": "%s", "Slot": 1, "DesiredState": "%2$s", "Status": {"State": "%2$s"}}
        """;
    Rollout rollout =
        new Rollout(
            Json.MAPPER.readValue("{\"Spec\": {\"TaskTemplate\": {}}}", Services.Service.class),
            List.of(Json.MAPPER.readValue(task.formatted("new", "running"), Tasks.Task.class)),
            List.of(Json.MAPPER.readValue(task.formatted("old", desired), Tasks.Task.class)),
            0,
            Map.of());
    assertEquals(expected, rollout.judge(Instant.EPOCH).state());
  }
}
