package io.meshd.cli.network;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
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
    List<Mesh.Endpoint> all = List.of(api().get(Paths.ENDPOINTS, Mesh.Endpoint[].class));
    List<Mesh.Endpoint> connected =
        find(all, network, Mesh.Endpoint::networkName, Mesh.Endpoint::networkId);
    if (!connected.isEmpty()
        && !connected.getFirst().networkName().equals(network)
        && isNetworkName(network)) {
      connected = List.of(); // the named network has no endpoints
    }
    List<Mesh.Endpoint> matches =
        find(all, wanted, Mesh.Endpoint::name, Mesh.Endpoint::id).stream()
            .filter(connected::contains)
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

  private boolean isNetworkName(String name) {
    JsonNode network = api().find(Paths.NETWORKS, name, "");
    return network != null && network.path("Name").asText().equals(name);
  }

  /** As in the daemon, a name comes before the prefix of an ID, and an empty prefix finds none. */
  private static List<Mesh.Endpoint> find(
      List<Mesh.Endpoint> endpoints,
      String reference,
      Function<Mesh.Endpoint, String> name,
      Function<Mesh.Endpoint, String> id) {
    if (reference.isEmpty()) {
      return List.of();
    }
    List<Mesh.Endpoint> named =
        endpoints.stream().filter(e -> name.apply(e).equals(reference)).toList();
    return named.isEmpty()
        ? endpoints.stream().filter(e -> id.apply(e).startsWith(reference)).toList()
        : named;
  }
}
