package io.meshd.daemon.rest.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.orchestrate.SimulatedLeader;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.Times;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.reconcile.NodePlans;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Puts null and extreme numbers into every field of a service's spec. The API refuses the spec with
 * a reason, or the service gets through a crash, an update and its removal without an exception.
 */
@Tag("slow")
class ExtremeValuesTest extends ApiOnSocket {
  private static final String SPEC =
      """
      {"Name":"web","Labels":{"a":"b"},"TaskTemplate":{
        "ContainerSpec":{"Image":"nginx","Labels":{"a":"b"},"Command":["a"],"Args":["a"],
          "Env":["A={{.Service.Labels.a}}"],"StopGracePeriod":1,"Hosts":["10.0.0.1 a"],
          "DNSConfig":{"Nameservers":["10.0.0.1"],"Search":["a"],"Options":["ndots:1"]},
          "Groups":["a"],"OomScoreAdj":1,"Sysctls":{"a":"b"},"CapabilityAdd":["CAP_KILL"],
          "Ulimits":[{"Name":"nofile","Soft":1,"Hard":1}],
          "Mounts":[{"Type":"tmpfs","Target":"/a","TmpfsOptions":{"SizeBytes":1,"Mode":1}},
            {"Type":"volume","Target":"/b","VolumeOptions":{"Labels":{"a":"b"},
              "DriverConfig":{"Name":"local","Options":{"a":"b"}}}}],
          "Healthcheck":{"Test":["CMD","a"],"Interval":0,"Timeout":0,"StartPeriod":0,"Retries":1}},
        "Resources":{"Limits":{"NanoCPUs":0,"MemoryBytes":0,"Pids":1},
          "Reservations":{"NanoCPUs":0,"MemoryBytes":0}},
        "RestartPolicy":{"Condition":"any","Delay":1,"MaxAttempts":3,"Window":1},
        "Placement":{"Constraints":["node.labels.a!=b"],"MaxReplicas":3,
          "Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.a"}}],
          "Platforms":[{"Architecture":"amd64","OS":"linux"}]},
        "Networks":[{"Target":"ov1","Aliases":["a"],"DriverOpts":{"a":"b"}}],
        "LogDriver":{"Name":"local","Options":{"a":"b"}},"ForceUpdate":1},
      "EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":8080}],
        "Balancing":{"Weights":{"n1":1},"SlowStart":1}},
      %s}
      """;

  private static final String UPDATES =
      """
      "UpdateConfig":{"Parallelism":1,"Delay":1,"Monitor":1,"MaxFailureRatio":0,
        "FailureAction":"rollback"},
      "RollbackConfig":{"Parallelism":1,"Delay":1,"Monitor":1,"MaxFailureRatio":0},
      """;

  private static final List<String> MODES =
      List.of(
          UPDATES + "\"Mode\":{\"Replicated\":{\"Replicas\":2}}",
          UPDATES + "\"Mode\":{\"Global\":{}}",
          "\"Mode\":{\"ReplicatedJob\":{\"MaxConcurrent\":2,\"TotalCompletions\":2}}");

  private static final List<JsonNode> NUMBERS =
      List.of(
          LongNode.valueOf(Long.MAX_VALUE),
          LongNode.valueOf(Long.MAX_VALUE / 2 + 1),
          LongNode.valueOf(1L << 32),
          LongNode.valueOf(0),
          LongNode.valueOf(-1),
          LongNode.valueOf(Long.MIN_VALUE));

  private final SimulatedLeader leader = new SimulatedLeader(Ids.random());
  private Instant now = Instant.now();

  @BeforeEach
  void prepare() throws IOException {
    machine.engines();
    machine.machine().subscribe(leader.listener());
    createNetwork();
  }

  @Test
  void everyFieldAlone() throws IOException {
    JsonNode spec = Json.MAPPER.readTree(SPEC.formatted(MODES.getFirst()));
    assertTrue(live(spec));
    for (JsonPointer field : fields(spec, JsonPointer.empty())) {
      var _ = live(with(spec, field, NullNode.getInstance()));
      if (spec.at(field).isNumber()) {
        var _ = live(with(spec, field, NUMBERS.getFirst()));
        var _ = live(with(spec, field, NUMBERS.getLast()));
      }
    }
  }

  @Test
  @Timeout(3600) // for the long form
  void randomCombinationsOfNumbers() throws IOException {
    long seed = Long.getLong("meshd.seed", 1);
    Random random = new Random(seed);
    int accepted = 0;
    for (int round = 0; round < (Boolean.getBoolean("meshd.long") ? 3000 : 45); round++) {
      JsonNode base = Json.MAPPER.readTree(SPEC.formatted(MODES.get(round % MODES.size())));
      List<JsonPointer> numbers =
          fields(base, JsonPointer.empty()).stream().filter(f -> base.at(f).isNumber()).toList();
      JsonNode spec = base;
      for (int i = 0; i < 3; i++) {
        JsonPointer field = numbers.get(random.nextInt(numbers.size()));
        spec = with(spec, field, NUMBERS.get(random.nextInt(NUMBERS.size())));
      }
      accepted += live(spec) ? 1 : 0;
    }
    assertTrue(accepted > 0, "seed " + seed);
  }

  private static List<JsonPointer> fields(JsonNode node, JsonPointer at) {
    List<JsonPointer> children = new ArrayList<>();
    node.fieldNames().forEachRemaining(name -> children.add(at.appendProperty(name)));
    for (int i = 0; node.isArray() && i < node.size(); i++) {
      children.add(at.appendIndex(i));
    }
    List<JsonPointer> all = new ArrayList<>(children);
    children.forEach(child -> all.addAll(fields(node.at(child.last()), child)));
    return all;
  }

  private static JsonNode with(JsonNode spec, JsonPointer field, JsonNode value) {
    JsonNode copy = spec.deepCopy();
    if (copy.at(field.head()) instanceof ArrayNode list) {
      list.set(field.last().getMatchingIndex(), value);
    } else {
      ((ObjectNode) copy.at(field.head())).set(field.last().getMatchingProperty(), value);
    }
    return copy;
  }

  /** Takes a service through its life; false if the API refuses it. */
  private boolean live(JsonNode spec) throws IOException {
    RawHttpClient.Answer created = call("POST", "/services/create", spec.toString());
    String context = created.text() + " for " + spec;
    if (created.status() != 201) {
      assertTrue(created.status() < 500 || context.contains("ResourceExhausted"), context);
      assertFalse(context.contains("malformed command"), context);
      return false;
    }
    String id = created.json().path("ID").asText();
    advance(id, TaskState.RUNNING, context);
    advance(id, TaskState.FAILED, context);
    advance(id, TaskState.RUNNING, context);
    long version = get("/services/" + id + "?insertDefaults=true").at("/Version/Index").asLong();
    JsonNode forced =
        with(spec, JsonPointer.compile("/TaskTemplate/ForceUpdate"), LongNode.valueOf(7));
    RawHttpClient.Answer updated =
        call("POST", "/services/" + id + "/update?version=" + version, forced.toString());
    assertEquals(200, updated.status(), updated.text() + context);
    for (TaskState next : List.of(TaskState.RUNNING, TaskState.RUNNING, TaskState.FAILED)) {
      advance(id, next, context);
    }
    advance(id, TaskState.RUNNING, context);
    assertEquals(1, get("/services?status=true").size());
    assertEquals(machine.state().tasks().size(), get("/tasks").size());
    machine.done(new Command.RemoveService(TestCluster.AT, id));
    advance(id, TaskState.RUNNING, context);
    advance(id, TaskState.RUNNING, context);
    assertEquals(Map.of(), machine.state().tasks(), context);
    return true;
  }

  /** One decision of the leader, after which the nodes report that state or stop their tasks. */
  private void advance(String serviceId, TaskState next, String context) throws IOException {
    now = now.plusSeconds(1);
    leader.decide(machine.state(), now).forEach(machine::done);
    assertFalse(leader.failed(serviceId), context);
    for (TaskRecord task : machine.state().tasks().values()) {
      if (!task.nodeId().isEmpty() && !task.status().state().terminal()) {
        long grace = NodePlans.desired(task, machine.state()).stopGraceNanos();
        assertTrue(grace >= 0 && grace < Long.MAX_VALUE / 2, context);
        boolean stops = task.desiredState() != TaskState.RUNNING;
        machine.report(Times.format(now), stops ? TaskState.SHUTDOWN : next, task.id());
      }
    }
  }
}
