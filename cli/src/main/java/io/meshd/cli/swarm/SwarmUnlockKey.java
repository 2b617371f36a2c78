package io.meshd.cli.swarm;

import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Manage the unlock key")
public final class SwarmUnlockKey extends CliCommand {
  @Option(
      names = {"-q", "--quiet"},
      description = "Only display token")
  boolean quiet;

  @Option(names = "--rotate", description = "Rotate unlock key")
  boolean rotate;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    if (rotate) {
      SwarmSpecEdit spec = SwarmSpecEdit.load(api());
      if (!spec.hasAutolock()) {
        throw new Failure("cannot rotate because autolock is not turned on");
      }
      spec.send("&rotateManagerUnlockKey=true");
      if (!quiet) {
        out().println("Successfully rotated manager unlock key.");
      }
    }
    String key = UnlockInstructions.key(api());
    if (key.isEmpty()) {
      throw new Failure("no unlock key is set");
    }
    if (quiet) {
      out().println(key);
    } else {
      UnlockInstructions.print(out(), key);
    }
    return 0;
  }
}
