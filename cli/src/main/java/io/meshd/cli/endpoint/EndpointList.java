package io.meshd.cli.endpoint;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TableFlags;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import io.meshd.cli.grammar.Arguments;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "List attached endpoints")
public final class EndpointList extends CliCommand {
  private static final Listing LISTING =
      new Listing(
          "{{.ID}}\t{{.Name}}\t{{.Network}}\t{{.Address}}\t{{.Node}}\t{{.Netns}}",
          "ID=ENDPOINT ID, Name, Network, Service, Address, MacAddress, Node, "
              + "Netns=NAMESPACE, Interface");

  @Option(
      names = {"-q", "--quiet"},
      description = "Only display endpoint IDs")
  boolean quiet;

  @Option(names = "--no-trunc", description = "Do not truncate the output")
  boolean noTrunc;

  @Mixin TableFlags table = new TableFlags();

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    table.print(
        out(),
        LISTING,
        quiet,
        Arrays.stream(api().get(Paths.ENDPOINTS, Mesh.Endpoint[].class)).map(this::row));
    return 0;
  }

  private Row row(Mesh.Endpoint endpoint) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("ID", id(endpoint.id()));
    fields.put("Name", endpoint.name());
    fields.put("Network", endpoint.networkName());
    String service = endpoint.serviceId();
    fields.put("Service", service == null ? "" : id(service));
    fields.put("Address", endpoint.ipv4Address());
    fields.put("MacAddress", endpoint.macAddress());
    fields.put("Node", endpoint.nodeName());
    fields.put("Netns", endpoint.netns());
    fields.put("Interface", endpoint.interfaceName());
    return new Row("*endpoint.endpointContext", fields);
  }

  private String id(String id) {
    return noTrunc ? id : HumanText.shortId(id);
  }
}
