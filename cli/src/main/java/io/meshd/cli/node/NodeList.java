package io.meshd.cli.node;

import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Swarm;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.ListFlags;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.format.Listing;
import io.meshd.cli.format.Row;
import io.meshd.cli.grammar.Arguments;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(description = "List nodes in the swarm")
public final class NodeList extends CliCommand {
  private static final Listing LISTING =
      new Listing(
          "{{.ID}} {{if .Self}}*{{else}} {{ end }}\t{{.Hostname}}\t{{.Status}}\t{{.Availability}}"
              + "\t{{.ManagerStatus}}\t{{.EngineVersion}}",
          "ID, Self=, Hostname, Status, Availability, ManagerStatus, EngineVersion, "
              + "TLSStatus=TLS STATUS");

  @Mixin ListFlags flags = new ListFlags();

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    List<Nodes.Node> nodes = api().list(Paths.NODES, flags.filters(), Nodes.Node[].class);
    Swarm.SwarmInfo swarm =
        nodes.isEmpty() || flags.quiet()
            ? null
            : api().get(Paths.INFO, Swarm.SystemInfo.class).swarm();
    flags.print(
        out(),
        LISTING,
        nodes.stream()
            .sorted(HumanText.byName(node -> node.description().hostname()))
            .map(n -> row(n, swarm)));
    return 0;
  }

  /** {@code swarm} is what this node knows of the swarm; null if it was not asked. */
  private static Row row(Nodes.Node node, Swarm.@Nullable SwarmInfo swarm) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("ID", node.id());
    fields.put("Self", swarm != null && node.id().equals(swarm.nodeId()));
    fields.put("Hostname", node.description().hostname());
    fields.put("Status", HumanText.capital(node.status().state()));
    fields.put("Availability", HumanText.capital(node.spec().availability()));
    Nodes.ManagerStatus manager = node.managerStatus();
    String status =
        manager == null
            ? ""
            : Boolean.TRUE.equals(manager.leader()) ? "leader" : manager.reachability();
    fields.put("ManagerStatus", HumanText.capital(status));
    fields.put("TLSStatus", tlsStatus(node, swarm));
    fields.put("EngineVersion", node.description().engine().engineVersion());
    return new Row("*node.nodeContext", fields);
  }

  /** Compares the CA that the node reports with the one that the swarm has or rotates to. */
  private static String tlsStatus(Nodes.Node node, Swarm.@Nullable SwarmInfo swarm) {
    Map<String, Object> cluster = swarm == null ? null : swarm.cluster();
    Object wanted = cluster == null ? null : cluster.get("TLSInfo");
    Nodes.TlsInfo shown = node.description().tlsInfo();
    if (!(wanted instanceof Map<?, ?> ca) || shown == null) {
      return "Unknown";
    }
    return Objects.equals(ca.get("TrustRoot"), shown.trustRoot())
            && Objects.equals(ca.get("CertIssuerSubject"), shown.certIssuerSubject())
            && Objects.equals(ca.get("CertIssuerPublicKey"), shown.certIssuerPublicKey())
        ? "Ready"
        : "Needs Rotation";
  }
}
