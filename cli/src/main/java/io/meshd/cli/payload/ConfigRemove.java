package io.meshd.cli.payload;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Remove one or more configs")
public final class ConfigRemove extends CliCommand {
  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "CONFIG [CONFIG...]");
  }

  @Override
  public int run() {
    return deleteEach(Paths.CONFIGS, "");
  }
}
