package io.meshd.cli.plugin;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

/** Installs the managed plugin, or enables one that is installed. */
@Command(description = "Install the meshd-swarm network driver plugin in this node's Docker Engine")
public final class PluginInstall extends CliCommand {
  @Override
  public Arguments rule() {
    return Arguments.NONE;
  }

  @Override
  public int run() {
    api().call("POST", Paths.ENGINE_PLUGIN, null);
    out().println("meshd-swarm:latest");
    return 0;
  }
}
