package io.meshd.cli.stack;

import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.GoDuration;
import picocli.CommandLine.Option;

/** The flags of the commands that send a stack's services and wait for them. */
final class WaitFlags {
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

  /** Checks the flags, so call it before anything changes. */
  DeployRun run(Session session, String stack, boolean detach) {
    if (timeout.nanos() < 0) {
      throw new Failure("--timeout must not be negative");
    }
    return new DeployRun(session, stack, quiet, detach, timeout);
  }
}
