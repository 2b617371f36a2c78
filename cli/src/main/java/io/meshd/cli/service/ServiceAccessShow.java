package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Access;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.InspectFlags;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.http.ApiClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    description = {
      "Show who can reach services, and what is encrypted",
      "",
      "Lists each way into the service, or into all services: networks, published ports and"
          + " floating addresses. A way that undoes a policy, an allow-list or encryption is"
          + " flagged. A second table has the allow-to lists. The nodes' own firewalls are not"
          + " considered."
    })
public final class ServiceAccessShow extends CliCommand {
  @Mixin InspectFlags flags = new InspectFlags();

  @Override
  public Arguments rule() {
    return Arguments.between(0, 1, "[OPTIONS] [SERVICE]");
  }

  @Override
  public int run() {
    String query = arguments.isEmpty() ? "" : "?service=" + ApiClient.encode(argument(0));
    JsonNode response = api().getTree(Paths.ACCESS + query);
    if (flags.hasFormat()) {
      flags.print(out(), response);
    } else {
      out().print(AccessText.of(ApiClient.convert(response, Access.Report.class)));
    }
    return 0;
  }
}
