package io.meshd.daemon.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;

/**
 * Rewrites a service's spec as a Docker client sends it back: through Go's encoding/json and moby's
 * api/types/swarm. Unknown fields are dropped, and zero values too where the field has {@code
 * omitempty}; all other fields are always present.
 */
public final class GoClient {
  private GoClient() {}

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /**
   * The fields by type. {@code ?}: omitempty; {@code *}: a pointer, which keeps a zero. The type
   * follows the colon; without one it is a string.
   */
  private static final Map<String, String> TYPES =
      Map.ofEntries(
          Map.entry(
              "ServiceSpec",
              "Name? Labels:map TaskTemplate:TaskSpec Mode:ServiceMode UpdateConfig?:UpdateConfig"
                  + " RollbackConfig?:UpdateConfig Networks?:Network EndpointSpec?:EndpointSpec"),
          Map.entry("ServiceMode", "Replicated?:Replicated Global?:Global"),
          Map.entry("Replicated", "Replicas?*:number"),
          Map.entry("Global", ""),
          Map.entry(
              "UpdateConfig",
              "Parallelism:number Delay?:number FailureAction? Monitor?:number"
                  + " MaxFailureRatio:number Order"),
          Map.entry("EndpointSpec", "Mode? Ports?:Port"),
          Map.entry(
              "Port", "Name? Protocol? TargetPort?:number PublishedPort?:number PublishMode?"),
          Map.entry("Network", "Target? Aliases?:list DriverOpts?:map"),
          Map.entry(
              "TaskSpec",
              "ContainerSpec?:ContainerSpec Resources?:Resources RestartPolicy?:RestartPolicy"
                  + " Placement?:Placement Networks?:Network LogDriver?:Driver ForceUpdate:number"
                  + " Runtime?"),
          Map.entry(
              "RestartPolicy", "Condition? Delay?*:number MaxAttempts?*:number Window?*:number"),
          Map.entry("Placement", "Constraints?:list Preferences?:list MaxReplicas?:number"),
          Map.entry("Driver", "Name? Options?:map"),
          Map.entry("Resources", "Limits?:Limit Reservations?:Limit"),
          Map.entry("Limit", "NanoCPUs?:number MemoryBytes?:number Pids?:number"),
          Map.entry(
              "ContainerSpec",
              "Image? Labels?:map Command?:list Args?:list Hostname? Env?:list Dir? User?"
                  + " Groups?:list Privileges?:Privileges Init?*:bool StopSignal? TTY?:bool"
                  + " OpenStdin?:bool ReadOnly?:bool Mounts?:Mount StopGracePeriod?*:number"
                  + " Healthcheck?:Health Hosts?:list DNSConfig?:Dns Isolation? Sysctls?:map"
                  + " CapabilityAdd?:list CapabilityDrop?:list Ulimits?:Ulimit"
                  + " OomScoreAdj?:number"),
          Map.entry(
              "Privileges",
              "CredentialSpec:pointer SELinuxContext:pointer Seccomp?:Mode AppArmor?:Mode"
                  + " NoNewPrivileges:bool"),
          Map.entry("Mode", "Mode?"),
          Map.entry("Mount", "Type? Source? Target? ReadOnly?:bool Consistency?"),
          Map.entry(
              "Health",
              "Test?:list Interval?:number Timeout?:number StartPeriod?:number Retries?:number"),
          Map.entry("Dns", "Nameservers?:list Search?:list Options?:list"),
          Map.entry("Ulimit", "Name Hard:number Soft:number"));

  public static ObjectNode sentBack(JsonNode spec) {
    return struct("ServiceSpec", spec);
  }

  private static ObjectNode struct(String type, JsonNode from) {
    ObjectNode out = NODES.objectNode();
    String fields = TYPES.getOrDefault(type, "");
    for (String field : fields.isEmpty() ? new String[0] : fields.split(" ", -1)) {
      String[] parts = field.split(":", 2);
      String name = parts[0].replaceAll("[?*]", "");
      String of = parts.length == 1 ? "string" : parts[1];
      JsonNode value = value(of, from.path(name));
      boolean zero = parts[0].endsWith("*") ? from.path(name).isMissingNode() : isZero(value);
      if (!zero || !parts[0].contains("?")) {
        out.set(name, value);
      }
    }
    return out;
  }

  private static boolean isZero(JsonNode value) {
    return value.isNull()
        || (value.isArray() && value.isEmpty())
        || (value.isNumber() && value.doubleValue() == 0)
        || (value.isBoolean() && !value.booleanValue())
        || (value.isTextual() && value.textValue().isEmpty());
  }

  private static JsonNode value(String type, JsonNode from) {
    boolean missing = from.isMissingNode() || from.isNull();
    return switch (type) {
      case "string" -> missing ? NODES.textNode("") : from;
      case "number" -> missing ? NODES.numberNode(0) : from;
      case "bool" -> missing ? NODES.booleanNode(false) : from;
      case "map", "list", "pointer" -> missing || from.isEmpty() ? NODES.nullNode() : from;
      default -> {
        if (missing) {
          yield NODES.nullNode();
        }
        if (!from.isArray()) {
          yield struct(type, from);
        }
        ArrayNode all = NODES.arrayNode();
        from.forEach(element -> all.add(struct(type, element)));
        yield all;
      }
    };
  }
}
