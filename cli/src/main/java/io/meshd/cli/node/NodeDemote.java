package io.meshd.cli.node;

import io.meshd.api.NodeRole;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Demote one or more nodes from manager in the swarm")
public final class NodeDemote extends CliCommand {
  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "NODE [NODE...]");
  }

  @Override
  public int run() {
    return forEachArgument(
        name ->
            out()
                .printf(
                    NodeEditor.set(session(), name, "Role", NodeRole.WORKER)
                        ? "Manager %s demoted in the swarm.%n"
                        : "Node %s is already a worker.%n",
                    name));
  }
}
