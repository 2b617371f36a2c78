package io.meshd.cli.network;

import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TableFlags;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.FilterSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(description = "List networks")
public final class NetworkList extends CliCommand {
  private static final Listing LISTING =
      new Listing(
          "{{.ID}}\t{{.Name}}\t{{.Driver}}\t{{.Scope}}",
          "ID=NETWORK ID, Name, Driver, Scope, IPv4, IPv6, Internal, Labels, CreatedAt");

  @Option(
      names = {"-q", "--quiet"},
      description = "Only display network IDs")
  boolean quiet;

  @Option(names = "--no-trunc", description = "Do not truncate the output")
  boolean noTrunc;

  @Option(
      names = {"-f", "--filter"},
      paramLabel = "filter",
      description = "Provide filter values (e.g. \"driver=bridge\")")
  List<FilterSpec> filters = new ArrayList<>();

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
        api().list(Paths.NETWORKS, filters, Networks.Network[].class).stream()
            .sorted(HumanText.byName(Networks.Network::name))
            .map(this::row));
    return 0;
  }

  private Row row(Networks.Network network) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("ID", noTrunc ? network.id() : HumanText.shortId(network.id()));
    fields.put("Name", network.name());
    fields.put("Driver", network.driver());
    fields.put("Scope", network.scope());
    fields.put("IPv4", String.valueOf(network.enableIpv4()));
    fields.put("IPv6", String.valueOf(network.enableIpv6()));
    fields.put("Internal", String.valueOf(network.internal()));
    fields.put("Labels", HumanText.labels(network.labels()));
    fields.put("CreatedAt", HumanText.goTime(String.valueOf(network.created())));
    return Row.labelled("*network.networkContext", fields, network.labels());
  }
}
