package io.meshd.cli.node;

import io.meshd.api.NodeRole;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Promote one or more nodes to manager in the swarm")
public final class NodePromote extends CliCommand {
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
                    NodeEditor.set(session(), name, "Role", NodeRole.MANAGER)
                        ? "Node %s promoted to a manager in the swarm.%n"
                        : "Node %s is already a manager.%n",
                    name));
  }
}
