package io.meshd.daemon.rest.request;

import static java.util.Comparator.reverseOrder;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.TaskState;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Filters match as Docker's do. */
@Tag("slow")
final class FiltersTest extends ApiOnSocket {
  private String names(String path, String filters, String field) throws IOException {
    return String.join(" ", new TreeSet<>(values(get(path + "?" + filters(filters)), field)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "{\"name\":[\"^ov1$\"]};ov1",
        "{\"name\":[\"^ov\"]};ov1 ov10",
        "{\"name\":[\"^(host|none)$\"]};host none",
        "{\"name\":[\"[\",\"ov10\"]};ov10",
        "{\"name\":[\"[\"]};''",
        "{\"id\":[\"^net1\"]};''",
        "{\"type\":[\"builtin\"]};bridge docker_gwbridge host none",
        "{\"type\":[\"custom\"]};ingress ov1 ov10",
        "{\"driver\":[\"overl\"]};''",
      })
  void filtersNetworksByRegularExpression(String filter, String names) throws IOException {
    createNetwork();
    call("POST", "/networks/create", "{\"Name\":\"ov10\",\"Driver\":\"overlay\"}");
    assertEquals(names, names("/networks", filter, "Name"));
  }

  @Test
  void refusesExpressionWithNestedRepeats() throws IOException {
    assertRefused(
        400,
        "invalid filter: the regular expression is too large",
        "GET",
        "/networks?" + filters("{\"name\":[\"(((){1000}){1000}){1000}x\"]}"),
        "");
  }

  @Test
  void filtersNodesByEngineAndNodeLabels() throws IOException {
    labelEngine("storage", "ssd");
    long version = get("/nodes/n2").path("Version").path("Index").asLong();
    call(
        "POST",
        "/nodes/n2/update?version=" + version,
        "{\"Role\":\"Worker\",\"Availability\":\"ACTIVE\",\"Labels\":{\"storage\":\"disk\"}}");
    assertEquals("n1", names("/nodes", "{\"label\":[\"storage\"]}", "ID"));
    assertEquals("n1", names("/nodes", "{\"label\":[\"storage=\"]}", "ID"));
    assertEquals("", names("/nodes", "{\"label\":[\"storage=disk\"]}", "ID"));
    assertEquals("n2", names("/nodes", "{\"node.label\":[\"storage=disk\"]}", "ID"));
    assertEquals("n1 n2 n3", names("/nodes", "{\"role\":[\"\"]}", "ID"));
    assertEquals("", names("/nodes", "{\"membership\":[\"pending\"]}", "ID"));
    assertRefused(
        400, "Invalid role filter: 'x'", "GET", "/nodes?" + filters("{\"role\":[\"x\"]}"), "");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "{}; create web ov1, remove web",
        "{\"service\":[\"we\"]}; create web, remove web",
        "{\"event\":[\"create\"],\"type\":[\"network\"]}; create ov1",
        "{\"network\":[\"v1\"]}; ''",
        "{\"container\":[\"web\"]}; ''",
        "{\"scope\":[\"local\"]}; ''",
      })
  void filtersPastEvents(String filter, String expected) throws IOException {
    events.onState(machine.state());
    createService();
    events.onState(machine.state());
    call("DELETE", "/services/web", "");
    events.onState(machine.state());
    String until = Long.toString(Instant.now().getEpochSecond() + 1);
    Map<String, Set<String>> names = new TreeMap<>();
    for (String line :
        call("GET", "/events?until=" + until + "&" + filters(filter), "").text().lines().toList()) {
      JsonNode event = Json.MAPPER.readTree(line);
      names
          .computeIfAbsent(event.path("Action").asText(), _ -> new TreeSet<>(reverseOrder()))
          .add(event.path("Actor").path("Attributes").path("name").asText());
    }
    List<String> words = new ArrayList<>();
    names.forEach((action, of) -> words.add(action + " " + String.join(" ", of)));
    assertEquals(expected, String.join(", ", words));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "{\"label\":[\"tier=front\"]};web",
        "{\"label\":[\"tier=\"]};web",
        "{\"label\":[\"tier=back\"]};''",
        "{\"label\":[\"zone\"]};''",
        "{\"runtime\":[\"container\"]};web",
        "{\"runtime\":[\"process\"]};web",
        "{\"runtime\":[\"plugin\"]};''",
        "{\"mode\":[\"global\"]};''",
        "{\"name\":[\"we\"]};web",
      })
  void filtersServices(String filter, String names) throws IOException {
    createNetwork();
    String labelled = SERVICE.replace("\"Labels\":{}", "\"Labels\":{\"tier\":\"front\"}");
    assertEquals(201, call("POST", "/services/create", labelled).status());
    String found =
        get("/services?" + filters(filter))
            .valueStream()
            .map(service -> service.path("Spec").path("Name").asText())
            .collect(Collectors.joining(" "));
    assertEquals(names, found);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "{\"network\":[\"ov1\"]};task1",
        "{\"network\":[\"ingress\"]};''",
        "{\"name\":[\"^web.1\"]};task1",
        "{\"id\":[\"^task2\"]};''",
        "{\"ancestor\":[\"process\"]};task1",
        "{\"status\":[\"exited\"]};''",
        "{\"health\":[\"healthy\"]};''",
        "{\"health\":[\"none\"]};task1",
        "{\"is-task\":[\"false\"]};''",
        "{\"label\":[\"com.docker.swarm.service.name=web\"]};task1",
      })
  void filtersProcessesAsContainers(String filter, String ids) throws IOException {
    runService(SERVICE);
    tasks.run("task1", 1);
    assertEquals(ids, names("/containers/json", filter, "Id"));
  }

  @Test
  void filtersProcessesByExitCode() throws IOException {
    tasks.run("task1", 1);
    tasks.add("task2", 2, 0);
    tasks.add("task3", 3, 137);
    String ended = "/containers/json?all=1&";
    assertEquals(List.of("task2"), values(get(ended + filters("{\"exited\":[\"0\"]}")), "Id"));
    assertEquals(
        List.of("task3"), values(get(ended + filters("{\"exited\":[\"1\",\"137\"]}")), "Id"));
  }

  /** {@code stack rm --detach=false} waits until no such task is found. */
  @Test
  void findsEndingTasksOfRemovedServiceByLabel() throws IOException {
    createNetwork();
    String label = "{\"label\":[\"com.docker.stack.namespace=shop\"]}";
    String labels = "\"Labels\":{\"com.docker.stack.namespace\":\"shop\"}";
    String id =
        call(
                "POST",
                "/services/create",
                SERVICE
                    .replace("\"Labels\":{}", labels)
                    .replace("[\"serve\"]", "[\"serve\"]," + labels))
            .json()
            .path("ID")
            .asText();
    machine.done(
        new Command.CreateTasks(
            TestCluster.AT,
            id,
            List.of(
                new Command.NewTask("task1", 1, "n1", TaskState.RUNNING, null),
                new Command.NewTask("task2", 2, "n2", TaskState.RUNNING, null))));
    machine.report(TaskState.RUNNING, "task1", "task2");
    assertEquals("task1 task2", names("/tasks", label, "ID"));
    assertEquals("task1 task2", names("/tasks", "{\"runtime\":[\"container\"]}", "ID"));
    assertEquals("", names("/tasks", "{\"runtime\":[\"plugin\"]}", "ID"));
    assertEquals(200, call("DELETE", "/services/" + id, "").status());
    assertEquals("task1 task2", names("/tasks", label, "ID"));
    machine.report(TaskState.SHUTDOWN, "task1");
    assertEquals("task2", names("/tasks", label, "ID"));
    machine.report(TaskState.SHUTDOWN, "task2");
    assertEquals("", names("/tasks", label, "ID"));
  }
}
