package io.meshd.cli.network;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Change the default policy of an overlay network")
public final class NetworkUpdate extends CliCommand {
  @Option(
      names = "--default-policy",
      paramLabel = "string",
      description = "Policy for everything without allow-from (\"allow\", \"deny\", \"audit\")")
  @Nullable String defaultPolicy;

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "NETWORK");
  }

  @Override
  public int run() {
    if (defaultPolicy == null) {
      throw new Failure("--default-policy is required: use allow, deny or audit");
    }
    String network = argument(0);
    api()
        .call(
            "POST",
            Paths.OVERLAYS + "/" + ApiClient.encode(network) + "/update",
            new Mesh.NetworkChange(defaultPolicy));
    out().println(network);
    return 0;
  }
}
