package io.meshd.cli.system;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Paths;
import io.meshd.api.Version;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.InspectFlags;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(description = "Show the meshd version information")
public final class VersionShow extends CliCommand {
  @Mixin InspectFlags flags = new InspectFlags();

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    JsonNode version = api().getTree(Paths.VERSION);
    JsonNode meshd = version.path("Components").path(0).path("Version");
    if (meshd.isTextual() && version instanceof ObjectNode fields) {
      fields.set("Version", meshd); // the daemon sends Docker's version, for its clients
    }
    if (flags.hasFormat()) {
      flags.print(out(), version, withSides(version));
      return 0;
    }
    out().println("Server: meshd");
    out().println(" Version:          " + version.path("Version").asText());
    out()
        .printf(
            " API version:      %s (minimum version %s)%n",
            version.path("ApiVersion").asText(), version.path("MinAPIVersion").asText());
    out()
        .printf(
            " OS/Arch:          %s/%s%n",
            version.path("Os").asText(), version.path("Arch").asText());
    out().println(" Kernel version:   " + version.path("KernelVersion").asText());
    return 0;
  }

  /** Adds {@code Client} and {@code Server}, in which Docker's templates find the fields. */
  private static JsonNode withSides(JsonNode version) {
    ObjectNode both = version.deepCopy();
    ObjectNode server = both.putObject("Server").setAll((ObjectNode) version);
    server.set("APIVersion", version.path("ApiVersion"));
    both.putObject("Client")
        .put("Version", Version.TEXT)
        .put("APIVersion", Paths.COMMON_API_VERSION)
        .put("DefaultAPIVersion", Paths.COMMON_API_VERSION)
        .put("Os", "linux")
        .set("Arch", version.path("Arch"));
    return both;
  }
}
