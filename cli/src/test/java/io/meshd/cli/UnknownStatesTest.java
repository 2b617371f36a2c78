package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** meshctl shows the states and modes of a newer daemon, and sends them back unchanged. */
final class UnknownStatesTest {
  @AutoClose private final RecordedDaemon daemon;

  UnknownStatesTest() throws IOException {
    daemon = new RecordedDaemon();
    daemon.answer("GET /version", 200, "{\"ApiVersion\":\"1.47\"}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"standby", "DRAIN", "Manager", ""})
  void keepsRoleAndAvailability(String value) {
    String spec = "{\"Labels\":{\"a\":\"b\"},\"Role\":\"%s\",\"Availability\":\"%s\"}";
    daemon.answer(
        "GET /nodes/n", 200, "{\"ID\":\"n\",\"Spec\":" + spec.formatted(value, value) + "}");
    daemon.answer("POST /nodes/n/update", 200, "");

    assertEquals(
        value + "/" + value + "\n", run("node inspect -f {{.Spec.Role}}/{{.Spec.Availability}} n"));
    run("node update --label-add a=b n");
    assertEquals(spec.formatted(value, value), sent());
    run("node promote n");
    assertEquals(spec.formatted("manager", value), sent());
    run("node update --role Voter --availability Idle n");
    assertEquals(spec.formatted("Voter", "Idle"), sent());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"Condition\":\"on-signal\"}",
        "{\"Condition\":\"None\"}",
        "{\"Condition\":\"\"}",
        "{\"Delay\":1}"
      })
  void keepsRestartConditionAndShowsUpdateState(String policy) throws IOException {
    daemon.answer(
        "GET /services/s",
        200,
        """
        {"ID":"s","Version":{"Index":1},"UpdateStatus":{"State":"Canary"},"Endpoint":{},
         "Spec":{"Name":"web","Mode":{"Replicated":{"Replicas":1}},
          "TaskTemplate":{"ContainerSpec":{"Image":"a"},"RestartPolicy":%s}}}
        """
            .formatted(policy));
    daemon.answer("POST /services/s/update", 200, "{}");

    assertTrue(run("service inspect --pretty s").contains("\tCanary\n"));
    run("service update -d --replicas 2 s");
    assertEquals(policy, Json.MAPPER.readTree(sent()).at("/TaskTemplate/RestartPolicy").toString());
  }

  @ParameterizedTest
  @CsvSource({"suspended, Suspended", "allocated, Allocated", "RUNNING, Running", "'', ''"})
  void showsTaskState(String state, String shown) {
    daemon.answer("GET /services", 200, "[{\"ID\":\"s\",\"Spec\":{\"Name\":\"web\"}}]");
    daemon.answer(
        "GET /tasks",
        200,
        """
        [{"ID":"t","ServiceID":"s","Slot":1,"CreatedAt":"@310","Spec":{"ContainerSpec":{}},
          "DesiredState":"%s","Status":{"Timestamp":"","State":"%s"}}]
        """
            .formatted(state, state));
    assertEquals(
        shown + "/" + shown + " 5 minutes ago\n",
        run("service ps --no-resolve --format {{.DesiredState}}/{{.CurrentState}} web"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          swarm init --availability Idle | invalid availability "Idle", only active, pause and drain are supported
          swarm init --availability= | invalid availability "", only active, pause and drain are supported
          swarm join-token Worker | unknown role Worker
          service create --restart-condition always a | invalid value "always" for --restart-condition: must be one of none, on-failure, any
          service create --restart-condition on_failure a | invalid value "on_failure" for --restart-condition: must be one of none, on-failure, any
          """)
  void refusesUnknownArgument(String line, String error) {
    assertEquals(error, Run.of(daemon.host(), line.split(" ")).err().strip());
  }

  private String run(String line) {
    Run run = Run.of(daemon.host(), line.split(" "));
    assertEquals(0, run.code(), run.err());
    return run.out();
  }

  private String sent() {
    return daemon.requests().stream()
        .filter(request -> request.method().equals("POST"))
        .toList()
        .getLast()
        .body();
  }
}
