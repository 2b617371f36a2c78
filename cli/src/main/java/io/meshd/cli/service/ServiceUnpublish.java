package io.meshd.cli.service;

import io.meshd.api.Services.PortConfig;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import java.util.List;
import picocli.CommandLine.Command;

@Command(description = "Remove a published port from a service")
public final class ServiceUnpublish extends CliCommand {
  private static final String USAGE = "PUBLISHED[:TARGET][/PROTOCOL] [SERVICE]";

  @Override
  public Arguments rule() {
    return Arguments.between(1, 2, USAGE);
  }

  @Override
  public int run() {
    String text = argument(0);
    List<PortConfig> removed = ServicePorts.parse(text, "meshctl service unpublish", USAGE);
    String service = DefaultService.of(api(), arguments);
    new ServiceEditor(api())
        .change(service, spec -> remove(spec, removed, text, service))
        .forEach(session().err()::println);
    out().println(service);
    return 0;
  }

  private static void remove(SpecTree spec, List<PortConfig> removed, String text, String service) {
    List<PortConfig> ports = SpecTree.read(spec.endpoint(), "Ports", PortConfig[].class);
    if (!ports.removeIf(port -> removed.stream().anyMatch(r -> matches(port, r)))) {
      throw new Failure("port %s is not published by service %s".formatted(text, service));
    }
    SpecTree.put(spec.endpoint(), "Ports", ports);
  }

  /** Here {@code 8080} alone is the published port, not the target: clients know that one. */
  private static boolean matches(PortConfig port, PortConfig removed) {
    boolean publishedOnly = ServicePorts.published(removed) == 0;
    int published = publishedOnly ? removed.targetPort() : ServicePorts.published(removed);
    return ServicePorts.published(port) == published
        && ServicePorts.protocol(port).equals(ServicePorts.protocol(removed))
        && (publishedOnly || port.targetPort() == removed.targetPort());
  }
}
