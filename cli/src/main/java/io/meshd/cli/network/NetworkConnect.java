package io.meshd.cli.network;

import io.meshd.cli.command.CliCommand;
import io.meshd.cli.endpoint.NamespaceFlags;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "Connect a network namespace to a network")
public final class NetworkConnect extends CliCommand {
  @Mixin NamespaceFlags namespace = new NamespaceFlags();

  @Option(
      names = "--ip",
      paramLabel = "ip",
      description = "IPv4 address (e.g., \"172.30.100.104\")")
  @Nullable String address;

  @Override
  public Arguments rule() {
    return Arguments.between(1, 2, "[OPTIONS] NETWORK [NAME]");
  }

  @Override
  public Set<String> unsupportedFlags() {
    return Set.of("alias", "driver-opt", "gw-priority", "ip6", "link", "link-local-ip");
  }

  @Override
  public int run() {
    if (!namespace.given()) {
      throw new Failure(
          "meshctl connects network namespaces: specify one with --netns PATH or --pid PID");
    }
    String name = arguments.size() > 1 ? argument(1) : null;
    out().println(namespace.attach(api(), argument(0), null, name, address));
    return 0;
  }
}
