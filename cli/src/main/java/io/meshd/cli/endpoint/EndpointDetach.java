package io.meshd.cli.endpoint;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Detach one or more endpoints")
public final class EndpointDetach extends CliCommand {
  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "ENDPOINT [ENDPOINT...]");
  }

  @Override
  public int run() {
    return deleteEach(Paths.ENDPOINTS, "");
  }
}
