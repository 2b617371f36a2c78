package io.meshd.daemon.cluster.orchestrate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Filled;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.RuleSupport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Sets each field of a service's spec alone, and checks which nodes must know it. */
class SpecGatesTest {
  private static final Path FILES = Path.of("src/test/resources/io/meshd/daemon/state");
  private static final int FIRST_RELEASE = 4;

  /** The state machine sets this itself, and only for networks that need format 10. */
  private static final String NODE_LOCAL = "/NodeLocal";

  private static final String PLAIN =
      """
      {"Name": "web", "TaskTemplate": {"ContainerSpec": {}}}
      """;

  /**
   * Values that have another gate than their field, and parts that are stored as they were sent.
   */
  private static final String VALUES =
      """
      /TaskTemplate/Runtime "process"
      /Networks [{"Target":"host"}]
      /TaskTemplate/Networks [{"Target":"host"}]
      /TaskTemplate/Networks [{"Target":"n","DriverOpts":{"com.docker.network.endpoint.ifname":"e"}}]
      /TaskTemplate/Networks [{"Target":"n","DriverOpts":{"com.docker.network.endpoint.sysctls":"s"}}]
      /TaskTemplate/Resources {"SwapBytes":0}
      /TaskTemplate/Resources {"MemorySwappiness":0}
      /TaskTemplate/Resources/Reservations {"GenericResources":[{"DiscreteResourceSpec":{"Value":0}}]}
      /TaskTemplate/ContainerSpec/Secrets []
      /TaskTemplate/ContainerSpec/HostAccess {}
      /TaskTemplate/ContainerSpec/HostAccess/Privileged false
      /EndpointSpec/Ports [{"ClientAddress":"overlay"}]
      /EndpointSpec/Ports [{"ClientAddress":"preserve-strict"}]
      /EndpointSpec/Policy {}
      /EndpointSpec/Addresses {}
      /EndpointSpec/FloatingExclusive false
      """;

  /** Without a gate, an older manager drops the field, and stores another spec than the others. */
  @Test
  void noFieldReachesManagerThatLacksIt() throws IOException {
    for (int format = FIRST_RELEASE; format <= CommandFormat.CURRENT; format++) {
      JsonNode known = specOfFormat(format);
      for (Map.Entry<String, ServiceSpec> field : eachField().entrySet()) {
        if (known.at(field.getKey()).isMissingNode() && !field.getKey().endsWith(NODE_LOCAL)) {
          assertTrue(
              formatOf(field.getValue()) > format,
              "managers of format %d lack %s: it needs a SpecGate with a later format"
                  .formatted(format, field.getKey()));
        }
      }
    }
  }

  /** Old log entries replay by these gates, so the file only gains lines. */
  @Test
  void gatesMatchGoldenFile() throws IOException {
    Map<String, ServiceSpec> specs = eachField();
    for (String line : VALUES.lines().toList()) {
      String[] parts = line.split(" ", 2);
      specs.put(line, specWith(parts[0], Json.MAPPER.readTree(parts[1])));
    }
    String plain = gates(Json.MAPPER.readValue(PLAIN, ServiceSpec.class));
    StringBuilder table = new StringBuilder("any other | " + plain + "\n");
    specs.forEach(
        (field, spec) -> {
          String gates = gates(spec);
          if (!gates.equals(plain)) {
            table.append(field).append(" | ").append(gates).append('\n');
          }
        });

    assertEquals(Files.readString(FILES.resolve("spec-gates.txt")), table.toString());
  }

  private static JsonNode specOfFormat(int format) throws IOException {
    String create =
        Files.readAllLines(FILES.resolve("commands-%d.jsonl".formatted(format))).stream()
            .filter(line -> line.contains("\"create-service\""))
            .findFirst()
            .orElseThrow();
    return Json.MAPPER.readTree(create).path("spec");
  }

  private static Map<String, ServiceSpec> eachField() throws IOException {
    Map<String, ServiceSpec> specs = new TreeMap<>();
    addFields("", Json.MAPPER.valueToTree(Filled.of(ServiceSpec.class)), specs);
    return specs;
  }

  private static void addFields(String path, JsonNode value, Map<String, ServiceSpec> specs)
      throws IOException {
    if (value.path(0).isObject()) {
      addFields(path + "/0", value.path(0), specs);
    } else if (value.properties().isEmpty()) {
      specs.put(path, specWith(path, value));
    }
    for (Map.Entry<String, JsonNode> field : value.properties()) {
      addFields(path + "/" + field.getKey(), field.getValue(), specs);
    }
  }

  private static ServiceSpec specWith(String path, JsonNode value) throws IOException {
    JsonNode spec = Json.MAPPER.readTree(PLAIN);
    JsonPointer field = JsonPointer.compile(path);
    if (path.contains("/Networks/0")) {
      spec.withObject(path.substring(0, path.indexOf("/0") + 2)).put("Target", "net");
    }
    spec.withObject(field.head()).set(field.last().getMatchingProperty(), value);
    return Json.MAPPER.treeToValue(spec, ServiceSpec.class);
  }

  private static int formatOf(ServiceSpec spec) {
    int format = TestCluster.createService("s", spec).format();
    assertEquals(format, new Command.UpdateService(TestCluster.AT, "s", 1, spec, null).format());
    return format;
  }

  private static String gates(ServiceSpec spec) {
    ObjectNode record = Json.MAPPER.valueToTree(Filled.of(ServiceRecord.class));
    ServiceRecord service =
        Json.MAPPER.convertValue(
            record.set("spec", Json.MAPPER.valueToTree(spec)), ServiceRecord.class);
    String all = "";

    for (int format = FIRST_RELEASE; format <= CommandFormat.CURRENT; format++) {

      String rule = RuleSupport.ignoredBy(node(format), List.of(service), List.of());
      if (rule != null) {
        all = " | all nodes %d: %s".formatted(format + 1, rule);
      }
    }
    return "managers " + formatOf(spec) + all;
  }

  private static Nodes.NodeDescription node(int format) {
    return new Nodes.NodeDescription(
        "n",
        new Nodes.Platform("x86_64", "linux"),
        new Nodes.Resources(0, 0),
        new Nodes.Engine("1", Map.of("meshd.log-format", "" + format)));
  }
}
