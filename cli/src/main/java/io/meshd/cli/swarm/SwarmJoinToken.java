package io.meshd.cli.swarm;

import io.meshd.api.NodeRole;
import io.meshd.api.Paths;
import io.meshd.api.Swarm;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Manage join tokens")
public final class SwarmJoinToken extends CliCommand {
  @Option(
      names = {"-q", "--quiet"},
      description = "Only display token")
  boolean quiet;

  @Option(names = "--rotate", description = "Rotate join token")
  boolean rotate;

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] (worker|manager)");
  }

  @Override
  public int run() {
    String role = argument(0);
    boolean worker = NodeRole.WORKER.matches(role);
    if (!worker && !NodeRole.MANAGER.matches(role)) {
      throw new Failure("unknown role " + role);
    }
    if (rotate) {
      SwarmSpecEdit.load(api())
          .send(worker ? "&rotateWorkerToken=true" : "&rotateManagerToken=true");
      if (!quiet) {
        out().printf("Successfully rotated %s join token.%n%n", role);
      }
    }
    if (quiet) {
      Swarm.JoinTokens tokens = api().get(Paths.SWARM, Swarm.SwarmInspect.class).joinTokens();
      out().println(worker ? tokens.worker() : tokens.manager());
      return 0;
    }
    // On a worker this call fails, and its error says that only a manager has tokens.
    api().getTree(Paths.SWARM);
    Swarm.SystemInfo info = api().get(Paths.INFO, Swarm.SystemInfo.class);
    JoinInstructions.print(session(), info.swarm().nodeId(), worker);
    return 0;
  }
}
