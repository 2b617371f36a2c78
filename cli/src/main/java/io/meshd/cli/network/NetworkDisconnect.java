package io.meshd.cli.network;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;

@Command(description = "Disconnect an endpoint from a network")
public final class NetworkDisconnect extends CliCommand {
  @Override
  public Arguments rule() {
    return Arguments.exactly(2, "NETWORK ENDPOINT");
  }

  @Override
  public Set<String> unsupportedFlags() {
    return Set.of("f", "force");
  }

  @Override
  public int run() {
    String network = argument(0);
    String wanted = argument(1);
    List<Mesh.Endpoint> matches =
        Arrays.stream(api().get(Paths.ENDPOINTS, Mesh.Endpoint[].class))
            .filter(e -> e.networkName().equals(network) || e.networkId().startsWith(network))
            .filter(e -> e.name().equals(wanted) || e.id().startsWith(wanted))
            .toList();
    if (matches.size() != 1) {
      throw new Failure(
          matches.isEmpty()
              ? "endpoint %s is not connected to network %s".formatted(wanted, network)
              : "multiple endpoints found with provided prefix: " + wanted);
    }
    api().call("DELETE", Paths.ENDPOINTS + "/" + ApiClient.encode(matches.getFirst().id()), null);
    return 0;
  }
}
