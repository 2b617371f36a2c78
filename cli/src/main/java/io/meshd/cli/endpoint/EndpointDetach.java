package io.meshd.cli.endpoint;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Detach an endpoint")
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
