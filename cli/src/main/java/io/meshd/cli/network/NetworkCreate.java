package io.meshd.cli.network;

import io.meshd.api.Networks;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Create a network")
public final class NetworkCreate extends CliCommand {
  @Option(
      names = {"-d", "--driver"},
      paramLabel = "string",
      description = "Driver to manage the Network (default \"overlay\")")
  String driver = "overlay";

  @Option(
      names = "--subnet",
      paramLabel = "strings",
      split = ",",
      description = "Subnet in CIDR format that represents a network segment")
  List<String> subnets = new ArrayList<>();

  @Option(
      names = "--gateway",
      paramLabel = "strings",
      split = ",",
      description = "IPv4 or IPv6 Gateway for the master subnet")
  List<String> gateways = new ArrayList<>();

  @Option(
      names = "--ip-range",
      paramLabel = "strings",
      split = ",",
      description = "Allocate container ip from a sub-range")
  List<String> ranges = new ArrayList<>();

  @Option(names = "--attachable", description = "Enable manual container attachment")
  boolean attachable;

  @Option(names = "--internal", description = "Restrict external access to the network")
  boolean internal;

  @Option(names = "--ingress", description = "Create swarm routing-mesh network")
  boolean ingress;

  @Option(names = "--ipv6", description = "Enable or disable IPv6 address assignment")
  boolean ipv6;

  @Option(names = "--scope", paramLabel = "string", description = "Control the network's scope")
  @Nullable String scope;

  @Option(
      names = "--ipam-driver",
      paramLabel = "string",
      description = "IP Address Management Driver (default \"default\")")
  String ipamDriver = "default";

  @Option(
      names = {"-o", "--opt"},
      paramLabel = "map",
      description = "Set driver specific options")
  List<KeyValue> options = new ArrayList<>();

  @Option(names = "--label", paramLabel = "list", description = "Set metadata on a network")
  List<KeyValue> labels = new ArrayList<>();

  @Option(
      names = "--aux-address",
      paramLabel = "map",
      description = "Auxiliary IPv4 or IPv6 addresses used by Network driver")
  List<KeyValue> auxiliary = new ArrayList<>();

  @Option(
      names = "--ipv4",
      arity = "0..1",
      description = "Enable or disable IPv4 address assignment (default true)")
  @Nullable Boolean ipv4;

  @Option(
      names = "--ipam-opt",
      paramLabel = "map",
      description = "Set IPAM driver specific options")
  List<KeyValue> ipamOptions = new ArrayList<>();

  @Option(names = "--config-only", description = "Create a configuration only network")
  boolean configOnly;

  @Option(
      names = "--config-from",
      paramLabel = "string",
      description = "The network from which to copy the configuration")
  @Nullable String configFrom;

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] NETWORK");
  }

  @Override
  public int run() {
    Networks.Ipam ipam =
        new Networks.Ipam(
            ipamDriver,
            KeyValue.map(ipamOptions),
            IpamFlags.combine(subnets, ranges, gateways, KeyValue.map(auxiliary)));
    Networks.CreateResponse created =
        api()
            .post(
                Paths.NETWORKS + "/create",
                new Networks.CreateRequest(
                    argument(0),
                    driver,
                    scope,
                    null,
                    ipv4,
                    ipv6,
                    ipam,
                    internal,
                    attachable,
                    ingress,
                    configOnly,
                    configFrom == null ? null : Map.of("Network", configFrom),
                    KeyValue.map(options),
                    KeyValue.map(labels)),
                Networks.CreateResponse.class);
    if (!created.warning().isEmpty()) {
      session().err().println("WARNING: " + created.warning());
    }
    out().println(created.id());
    return 0;
  }
}
