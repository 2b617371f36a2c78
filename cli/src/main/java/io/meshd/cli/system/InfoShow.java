package io.meshd.cli.system;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.FixedText;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.InspectFlags;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(description = "Display system-wide information")
public final class InfoShow extends CliCommand {
  @Mixin InspectFlags flags = new InspectFlags();

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    JsonNode info = api().getTree(Paths.INFO);
    if (flags.hasFormat()) {
      flags.print(out(), info, withFieldsOfManagers(info));
      return 0;
    }
    JsonNode swarm = info.path("Swarm");
    out().println("Server:");
    line(" Server Version", info.path("MeshdVersion").asText(info.path("ServerVersion").asText()));
    line(" Swarm", swarm.path("LocalNodeState").asText());
    boolean locked = swarm.path("LocalNodeState").asText().equals("locked");
    if (!locked && !swarm.path("NodeID").asText("").isEmpty()) {
      line("  NodeID", swarm.path("NodeID").asText());
      String error = swarm.path("Error").asText("");
      if (!error.isEmpty()) {
        line("  Error", error);
      }
      line("  Is Manager", swarm.path("ControlAvailable").asText("false"));
      if (swarm.path("ControlAvailable").asBoolean()) {
        line("  Managers", swarm.path("Managers").asText("0"));
        line("  Nodes", swarm.path("Nodes").asText("0"));
      }
      line("  Node Address", swarm.path("NodeAddr").asText());
      if (swarm.path("RemoteManagers").size() > 0) {
        out().println("  Manager Addresses:");
        swarm.path("RemoteManagers").forEach(m -> out().println("   " + m.path("Addr").asText()));
      }
    }
    line(" Kernel Version", info.path("KernelVersion").asText());
    line(" Operating System", info.path("OperatingSystem").asText());
    line(" OSType", info.path("OSType").asText());
    line(" Architecture", info.path("Architecture").asText());
    line(" CPUs", info.path("NCPU").asText());
    line(" Total Memory", HumanText.bytes(info.path("MemTotal").asLong()));
    line(" Name", info.path("Name").asText());
    line(" ID", info.path("ID").asText());
    for (JsonNode warning : info.path("Warnings")) {
      if (FixedText.OWN_WARNING.matches(warning.asText())) {
        session().err().println(warning.asText());
      }
    }
    return 0;
  }

  private void line(String name, String value) {
    out().println(name + ": " + value);
  }

  /** Adds what only managers send, with the values that Docker's templates have on a worker. */
  private static JsonNode withFieldsOfManagers(JsonNode info) {
    ObjectNode all = info.deepCopy();
    ObjectNode swarm = all.putObject("Swarm").put("Managers", 0).put("Nodes", 0);
    swarm.putNull("RemoteManagers").putNull("Cluster");
    if (info.path("Swarm") instanceof ObjectNode sent) {
      swarm.setAll(sent);
    }
    return all;
  }
}
