package io.meshd.cli.payload;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Remove one or more secrets")
public final class SecretRemove extends CliCommand {
  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "SECRET [SECRET...]");
  }

  @Override
  public int run() {
    return deleteEach(Paths.SECRETS, "");
  }
}
