package io.meshd.cli.node;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.http.ApiClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Remove one or more nodes from the swarm")
public final class NodeRemove extends CliCommand {
  @Option(
      names = {"-f", "--force"},
      description = "Force remove a node from the swarm")
  boolean force;

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] NODE [NODE...]");
  }

  @Override
  public int run() {
    return forEachArgument(
        name -> {
          String path = Paths.NODES + "/" + ApiClient.encode(name) + (force ? "?force=1" : "");
          for (JsonNode warning : api().delete(path).path("Warnings")) {
            session().err().println("WARNING: " + PlainText.line(warning.asText()));
          }
          out().println(name);
        });
  }
}
