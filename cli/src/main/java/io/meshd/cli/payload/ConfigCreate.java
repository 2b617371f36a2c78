package io.meshd.cli.payload;

import io.meshd.api.Paths;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(description = "Create a config from a file or STDIN")
public final class ConfigCreate extends PayloadCreate {
  public ConfigCreate() {
    super(Paths.CONFIGS);
  }

  @Override
  public Arguments rule() {
    return Arguments.exactly(2, "[OPTIONS] CONFIG file|-");
  }
}
