package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.PrettyInspectFlags;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(description = "Display detailed information on one or more services")
public final class ServiceInspect extends CliCommand {
  @Mixin PrettyInspectFlags flags = new PrettyInspectFlags();

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] SERVICE [SERVICE...]");
  }

  @Override
  public int run() {
    return flags.inspect(
        session(),
        arguments,
        Services.Service.class,
        this::load,
        service -> new ServiceText(service, this::networkName).text(),
        "");
  }

  private JsonNode load(String name) {
    String query = flags.pretty() ? "?insertDefaults=true" : "";
    JsonNode service = api().find(Paths.SERVICES, name, query);
    if (service == null) {
      throw new Failure("Error: no such service: " + name);
    }
    return service;
  }

  private String networkName(String id) {
    try {
      return api()
          .getTree(Paths.NETWORKS + "/" + ApiClient.encode(id) + "?scope=swarm")
          .path("Name")
          .asText(id);
    } catch (ApiFailure e) {
      return id;
    }
  }
}
