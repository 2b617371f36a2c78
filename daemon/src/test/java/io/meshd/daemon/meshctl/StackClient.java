package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.meshd.api.Paths;
import io.meshd.api.SpecOutline;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replaces {@code docker stack deploy}: creates or updates each service through the API, in the
 * order of the file, and prints the client's lines.
 *
 * <p>The file is not a Compose file. It maps names to the API's service specs in YAML, with two
 * shorthands: {@code Script} is the tasks' {@link io.meshd.daemon.cluster.orchestrate.TaskScript},
 * and {@code Delay} and {@code Monitor} take seconds. With {@code RivalScript}, another client
 * deploys that script meanwhile.
 *
 * <pre>web: {Script: run=2s exit=3, UpdateConfig: {FailureAction: rollback, Monitor: 10s}}</pre>
 */
final class StackClient extends DockerClient {
  private static final YAMLMapper YAML = new YAMLMapper();

  private final String file;

  /** The daemon itself, for the rival. */
  String daemon = "";

  StackClient(String file) {
    assertFalse(file.contains("services:"), "StackClient takes service specs, not a Compose file");
    this.file = file.replaceAll("(Delay|Monitor): (\\d+)s", "$1: $2000000000");
  }

  @Override
  public int run(
      String host, String verb, List<String> arguments, @Nullable Consumer<String> output) {
    assertEquals("deploy", verb, "only deploy is simulated");
    if (arguments.contains("--help")) {
      return 0;
    }
    ApiClient api = new ApiClient(host);
    String stack = arguments.getLast();
    if (arguments.contains("--prune=true")) {
      prune(api, stack);
    }
    for (var service : assertDoesNotThrow(() -> YAML.readTree(file)).properties()) {
      String name = stack + "_" + service.getKey();
      ObjectNode spec = complete((ObjectNode) service.getValue(), stack).put("Name", name);
      try {
        JsonNode rival = spec.remove("RivalScript");
        send(api, name, spec, Objects.requireNonNull(output));
        if (rival != null) {
          spec.set("Script", rival);
          send(new ApiClient(daemon), name, complete(spec, stack), _ -> {});
        }
      } catch (Failure e) {
        Objects.requireNonNull(output).accept("failed to deploy service " + name + ": " + e.text());
        return 1;
      }
    }
    return 0;
  }

  private void prune(ApiClient api, String stack) {
    JsonNode wanted = assertDoesNotThrow(() -> YAML.readTree(file));
    for (JsonNode service : api.getTree(Paths.SERVICES)) {
      String name = service.at("/Spec/Name").asText();
      if (name.startsWith(stack + "_") && !wanted.has(name.substring(stack.length() + 1))) {
        api.call("DELETE", Paths.SERVICES + "/" + service.path("ID").asText(), null);
      }
    }
  }

  private static ObjectNode complete(ObjectNode spec, String stack) {
    ObjectNode container = spec.withObject("/TaskTemplate/ContainerSpec");
    container.put("Image", container.path("Image").asText("image"));
    container.withObject("/Labels").put(SpecOutline.STACK_LABEL, stack);
    spec.withObject("/Labels").put(SpecOutline.STACK_LABEL, stack);
    if (spec.has("Script")) {
      container.putArray("Args").add(spec.remove("Script"));
    }
    return spec;
  }

  private static void send(ApiClient api, String name, ObjectNode spec, Consumer<String> output) {
    JsonNode old = api.find(Paths.SERVICES, name, "");
    if (old == null) {
      output.accept("Creating service " + name);
      api.call("POST", Paths.SERVICES + "/create", spec);
    } else {
      String id = old.path("ID").asText();
      output.accept("Updating service %s (id: %s)".formatted(name, id));
      api.call(
          "POST",
          "%s/%s/update?version=%s".formatted(Paths.SERVICES, id, old.at("/Version/Index")),
          spec);
    }
  }
}
