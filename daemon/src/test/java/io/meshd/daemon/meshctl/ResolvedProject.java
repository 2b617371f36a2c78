package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.meshd.cli.command.DockerClient;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Replaces {@code docker compose config} with services in its long syntax. Each gets an image and
 * the default network, and may mount the volume {@code data}.
 */
final class ResolvedProject extends DockerClient {
  private final ObjectNode model;

  /** The directory of Docker's {@code config.json}. */
  String configDirectory = "/nonexistent";

  /** {@code rest}: top-level keys that replace the defaults, as a YAML map. */
  ResolvedProject(String services, String rest) {
    model = parse("{name: s, networks: {default: {name: s_default}}}");
    if (services.contains("source: data")) {
      model.withObject("/volumes/data").put("name", "s_data");
    }
    model.setAll(parse(rest));
    parse(services)
        .forEachEntry(
            (name, service) ->
                model
                    .withObject("/services")
                    .set(
                        name,
                        parse("{image: image, networks: {default: null}}")
                            .setAll((ObjectNode) service)));
  }

  private static ObjectNode parse(String yaml) {
    return (ObjectNode) assertDoesNotThrow(() -> new YAMLMapper().readTree(yaml));
  }

  @Override
  public Map<String, String> environment() {
    return Map.of("DOCKER_CONFIG", configDirectory);
  }

  @Override
  public Output capture(List<String> line, @Nullable String input) {
    return new Output(0, line.contains("version") ? "2.26.0" : model.toString(), "");
  }
}
