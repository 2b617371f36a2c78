package io.meshd.cli.service;

import io.meshd.api.Services.PortConfig;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import java.util.List;
import picocli.CommandLine.Command;

@Command(description = "Publish a port of a service")
public final class ServicePublish extends CliCommand {
  private static final String USAGE = "PUBLISHED:TARGET[/PROTOCOL] [SERVICE]";

  @Override
  public Arguments rule() {
    return Arguments.between(1, 2, USAGE);
  }

  @Override
  public int run() {
    List<PortConfig> added = ServicePorts.parse(argument(0), "meshctl service publish", USAGE);
    String service = DefaultService.of(api(), arguments);
    new ServiceEditor(api())
        .change(service, spec -> ServicePorts.edit(spec, List.of(), added))
        .forEach(session().err()::println);
    out().println(service);
    return 0;
  }
}
