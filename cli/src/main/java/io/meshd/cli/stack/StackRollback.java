package io.meshd.cli.stack;

import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.GoDuration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Undo the last deploy that changed a stack, and wait for the result",
      "",
      "It restores the services in the order of their dependencies, and keeps a replica count or login that was set since. It runs no job again, and removes nothing. A service that somebody has edited since stays as it is, and the exit code is then 1."
    })
public final class StackRollback extends CliCommand {
  @Option(
      names = {"-d", "--detach"},
      description = "Exit immediately instead of waiting for the stack services to converge")
  boolean detach;

  @Option(names = "--dry-run", description = "Print what would change, and change nothing")
  boolean dryRun;

  @Option(
      names = {"-q", "--quiet"},
      description = "Suppress progress output")
  boolean quiet;

  @Option(
      names = "--timeout",
      paramLabel = "duration",
      description =
          "Fail if the stack has not converged after this time (ns|us|ms|s|m|h) (default: wait as long as there is progress)")
  GoDuration timeout = new GoDuration(0);

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] STACK");
  }

  @Override
  public int run() {
    if (timeout.nanos() < 0) {
      throw new Failure("--timeout must not be negative");
    }
    DeployTurn turn = DeployTurn.take(api(), argument(0));

    new DeployUndo(new DeployRun(session(), argument(0), quiet, detach, timeout))
        .last(turn, dryRun);
    return 0;
  }
}
