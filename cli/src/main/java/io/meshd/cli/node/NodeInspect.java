package io.meshd.cli.node;

import io.meshd.api.Nodes;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.PrettyInspectFlags;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(description = "Display detailed information on one or more nodes")
public final class NodeInspect extends CliCommand {
  @Mixin PrettyInspectFlags flags = new PrettyInspectFlags();

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] self|NODE [NODE...]");
  }

  @Override
  public int run() {
    return flags.inspect(
        session(),
        arguments,
        Nodes.Node.class,
        name -> api().getTree(NodeReference.path(api(), name)),
        NodeText::of,
        "\n");
  }
}
