package io.meshd.cli.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.FixedText;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.InspectFlags;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.http.ApiFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Check nodes and connectivity, and suggest fixes",
      "",
      "Every node that is up checks itself and its connectivity to the other nodes, and the"
          + " leader checks that services have their tasks. Each"
          + " problem is listed with a suggested fix. The checks change no settings. They send"
          + " test packets within the cluster, from tasks and from temporary network namespaces, and"
          + " connect to each published TCP port. The exit code is 1 if there is a warning or"
          + " an error, and 0 otherwise."
    })
public final class DoctorShow extends CliCommand {
  @Option(
      names = {"-a", "--all"},
      description =
          "Show all checks, including those that passed or only follow from another problem")
  boolean all;

  @Mixin InspectFlags flags = new InspectFlags();

  @Option(
      names = "--local",
      description =
          "Check only this node, and the services as it sees them (works without a manager)")
  boolean local;

  @Option(names = "--codes", description = "List the codes that findings have in --format json")
  boolean codes;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    if (codes) {
      out().print(CheckupText.codes());
      return 0;
    }
    try {
      return show(local ? Paths.LOCAL_DOCTOR : Paths.DOCTOR);
    } catch (ApiFailure e) {
      // Docker's API has one status for a missing leader, a locked manager and a worker.
      if (local || e.status() != 503 || e.text().contains(FixedText.NOT_A_MANAGER.text())) {
        throw e;
      }
      session().err().println(e.getMessage());
      session().err().println("Checking only this node, as with --local.");
      var _ = show(Paths.LOCAL_DOCTOR);
      return 1;
    }
  }

  /** Prints the findings, and returns the exit code. */
  private int show(String path) {
    JsonNode answer = api().getTree(path);
    Checkup checkup = ApiClient.convert(answer, Checkup.class);
    if (flags.hasFormat()) {
      flags.print(out(), answer);
    } else {
      out().print(CheckupText.of(checkup, all));
    }
    return checkup.findings().stream().map(Finding::result).anyMatch(r -> r.faulty()) ? 1 : 0;
  }
}
