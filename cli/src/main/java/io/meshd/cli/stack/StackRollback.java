package io.meshd.cli.stack;

import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
      description = "Exit when the last service has been told to roll back")
  boolean detach;

  @Option(names = "--dry-run", description = "Print what would change, and change nothing")
  boolean dryRun;

  @Mixin WaitFlags waiting = new WaitFlags();

  @Override
  public Arguments rule() {
    return Arguments.exactly(1, "[OPTIONS] STACK");
  }

  @Override
  public int run() {
    DeployRun run = waiting.run(session(), argument(0), detach);
    DeployTurn turn = DeployTurn.take(api(), argument(0));

    new DeployUndo(run).last(turn, dryRun);
    return 0;
  }
}
