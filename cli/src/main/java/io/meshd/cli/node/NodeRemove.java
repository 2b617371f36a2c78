package io.meshd.cli.node;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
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
    return deleteEach(Paths.NODES, force ? "?force=1" : "");
  }
}
