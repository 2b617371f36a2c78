package io.meshd.cli.service;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Remove one or more services")
public final class ServiceRemove extends CliCommand {
  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "SERVICE [SERVICE...]");
  }

  @Override
  public int run() {
    return deleteEach(Paths.SERVICES, "");
  }
}
