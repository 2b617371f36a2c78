package io.meshd.cli.network;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Remove all unused networks")
public final class NetworkPrune extends CliCommand {
  private static final String WARNING =
      "WARNING! This will remove all custom networks not used by at least one container.";

  @Option(
      names = "--filter",
      paramLabel = "filter",
      description = "Provide filter values (e.g. \"until=<timestamp>\")")
  List<FilterSpec> filters = new ArrayList<>();

  @Option(
      names = {"-f", "--force"},
      description = "Do not prompt for confirmation")
  boolean force;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    if (!force && !isConfirmed(WARNING)) {
      return 0;
    }
    String path = ApiClient.filtered(Paths.NETWORKS + "/prune", FilterSpec.json(filters));
    JsonNode removed = api().post(path, null, JsonNode.class).path("NetworksDeleted");
    if (!removed.isEmpty()) {
      out().println("Deleted Networks:");
      removed.forEach(name -> out().println(name.asText()));
      out().println();
    }
    return 0;
  }
}
