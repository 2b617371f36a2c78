package io.meshd.cli.plugin;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

/** Removes the managed plugin. The Engine refuses while a network uses it. */
@Command(
    description = "Remove the meshd-swarm network driver plugin from this node's Docker Engine")
public final class PluginRemove extends CliCommand {
  @Override
  public Arguments rule() {
    return Arguments.NONE;
  }

  @Override
  public int run() {
    api().call("DELETE", Paths.ENGINE_PLUGIN, null);
    out().println("meshd-swarm:latest");
    return 0;
  }
}
