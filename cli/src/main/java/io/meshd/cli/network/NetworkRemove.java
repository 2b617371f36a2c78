package io.meshd.cli.network;

import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Remove one or more networks")
public final class NetworkRemove extends CliCommand {
  private static final String INGRESS_WARNING =
      "WARNING! Services cannot publish ports in ingress mode until you create a new"
          + " routing-mesh network (network create --ingress).";

  @Option(
      names = {"-f", "--force"},
      description = "Do not error if the network does not exist")
  boolean force;

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] NETWORK [NETWORK...]");
  }

  @Override
  public int run() {
    return forEachArgument(
        name -> {
          if (isIngress(name) && !isConfirmed(INGRESS_WARNING)) {
            return;
          }
          try {
            api().call("DELETE", Paths.NETWORKS + "/" + ApiClient.encode(name), null);
            out().println(name);
          } catch (ApiFailure e) {
            if (!force || !e.notFound()) {
              throw e;
            }
          }
        });
  }

  /** Whether the name is the ingress network's; false if the removal will say what is wrong. */
  private boolean isIngress(String name) {
    try {
      String path = Paths.NETWORKS + "/" + ApiClient.encode(name);
      return api().getTree(path).path("Ingress").asBoolean();
    } catch (ApiFailure e) {
      return false;
    }
  }
}
