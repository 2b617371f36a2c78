package io.meshd.cli.system;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;

@Command(
    description =
        "Print the URL of this node's web dashboard, including the access token if one is"
            + " required")
public final class PageShow extends CliCommand {

  @Override
  public Arguments rule() {
    return Arguments.NONE;
  }

  @Override
  public int run() {
    Mesh.Page page = api().get(Paths.PAGE, Mesh.Page.class);
    // Browsers do not send what follows #, so the token gets into no log.
    out().println(page.url() + (page.token() == null ? "" : "#token=" + page.token()));
    return 0;
  }
}
