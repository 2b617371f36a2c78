package io.meshd.cli.volume;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.http.ApiClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Remove one or more volumes that hold no service")
public final class VolumeRemove extends CliCommand {
  @Option(
      names = "--node",
      paramLabel = "string",
      description = "Node of the volume, if several have one of that name")
  @Nullable String node;

  @Option(
      names = {"-f", "--force"},
      description = "Also remove a volume that may be the only copy of its data")
  boolean force;

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] VOLUME [VOLUME...]");
  }

  @Override
  public int run() {
    return deleteEach(
        Paths.VOLUMES, "?force=" + force + (node == null ? "" : "&node=" + ApiClient.encode(node)));
  }
}
