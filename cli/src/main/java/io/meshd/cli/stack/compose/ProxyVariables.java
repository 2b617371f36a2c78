package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.registry.RegistryLogins;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Warns that new services lack the variables which Compose makes of the {@code proxies} in Docker's
 * {@code config.json}. A deploy does not add them, because a spec would then depend on who deploys
 * it. It prints no values, which can have passwords.
 */
final class ProxyVariables {
  private ProxyVariables() {}

  static void warn(DockerClient docker, Collection<PlannedService> services, PlanReport report) {
    // The keys are addresses of Engines. Compose has used a local one.
    List<JsonNode> entries =
        RegistryLogins.config(docker.environment(), _ -> {})
            .path("proxies")
            .propertyStream()
            .filter(entry -> entry.getKey().matches("default|unix:.*"))
            .map(Map.Entry::getValue)
            .toList();
    List<String> variables =
        Stream.of("http", "https", "ftp", "all", "no")
            .filter(
                kind ->
                    entries.stream()
                        .anyMatch(one -> !one.path(kind + "Proxy").asText("").isEmpty()))
            .map(kind -> kind + "_proxy")
            .toList();
    List<String> lacking =
        services.stream()
            .filter(one -> one.deployed.isMissingNode())
            .filter(one -> !variables.stream().allMatch(variable -> sets(one, variable)))
            .map(one -> one.key)
            .toList();
    if (!lacking.isEmpty()) {
      report.warn(
          "unlike Compose, meshd does not give the proxies of Docker's config.json to these services: %s. If one needs them, set %s in its `environment` or `env_file`, in lower and upper case"
              .formatted(String.join(", ", lacking), String.join(", ", variables)));
    }
  }

  private static boolean sets(PlannedService service, String variable) {
    return Stream.of(variable, variable.toUpperCase(Locale.ROOT))
        .anyMatch(name -> service.file.get("environment").get(name).exists());
  }
}
