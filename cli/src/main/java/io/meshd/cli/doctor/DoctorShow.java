package io.meshd.cli.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.InspectFlags;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.http.ApiClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Examine the nodes and the ways between them",
      "",
      "Every node that is up looks at itself and at its ways to the others, and each fault is shown"
          + " with its mend. Nothing is changed; each published TCP port is connected to once. The"
          + " exit code is 0 where nothing is wrong, and 1 where there is a warning or an error."
    })
public final class DoctorShow extends CliCommand {
  @Option(
      names = {"-a", "--all"},
      description = "Show also what is well")
  boolean all;

  @Mixin InspectFlags flags = new InspectFlags();

  @Option(names = "--local", description = "Examine this node alone, which needs no manager")
  boolean local;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    JsonNode answer = api().getTree(local ? Paths.LOCAL_DOCTOR : Paths.DOCTOR);
    Checkup checkup = ApiClient.convert(answer, Checkup.class);
    if (flags.hasFormat()) {
      flags.print(out(), answer);
    } else {
      out().print(CheckupText.of(checkup, all));
    }
    return checkup.findings().stream().map(Finding::result).anyMatch(r -> r.faulty()) ? 1 : 0;
  }
}
