package io.meshd.cli.endpoint;

import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "Attach a network namespace to a network")
public final class EndpointAttach extends CliCommand {
  @Mixin NamespaceFlags namespace = new NamespaceFlags();

  @Option(names = "--network", paramLabel = "network", description = "Network to attach to")
  @Nullable String network;

  @Option(
      names = "--service",
      paramLabel = "string",
      description = "Add the endpoint as a backend of this service")
  @Nullable String service;

  @Option(names = "--name", paramLabel = "string", description = "Name of the endpoint")
  @Nullable String name;

  @Option(names = "--ip", paramLabel = "string", description = "IPv4 address of the endpoint")
  @Nullable String address;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    if (network == null) {
      throw new Failure("--network is required");
    }
    out().println(namespace.attach(api(), network, service, name, address));
    return 0;
  }
}
