package io.meshd.cli.network;

import io.meshd.api.ApiVersion;
import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.InspectFlags;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.http.ApiClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "Display detailed information on one or more networks")
public final class NetworkInspect extends CliCommand {
  @Mixin InspectFlags flags = new InspectFlags();

  @Option(
      names = {"-v", "--verbose"},
      description = "Verbose output for diagnostics")
  boolean verbose;

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] NETWORK [NETWORK...]");
  }

  @Override
  public int run() {
    String query = verbose ? "?verbose=true" : "";
    ApiClient api = showsUsage() ? api().newest() : api();
    return flags.inspect(
        session(),
        arguments,
        Networks.Network.class,
        name -> api.getTree(Paths.NETWORKS + "/" + ApiClient.encode(name) + query));
  }

  /** Plain output has the address usage where that of Docker's client has it. */
  private boolean showsUsage() {
    return verbose
        || flags.hasFormat()
        || !ApiVersion.isBefore(api().getTree(Paths.VERSION).path("ApiVersion").asText(), "1.52");
  }
}
