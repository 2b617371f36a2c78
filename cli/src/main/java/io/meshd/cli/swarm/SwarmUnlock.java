package io.meshd.cli.swarm;

import io.meshd.api.Paths;
import io.meshd.api.Swarm;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import picocli.CommandLine.Command;

@Command(description = "Unlock swarm")
public final class SwarmUnlock extends CliCommand {
  @Override
  public Arguments rule() {
    return Arguments.NONE;
  }

  @Override
  public int run() {
    String state = api().get(Paths.INFO, Swarm.SystemInfo.class).swarm().localNodeState();
    if (state.equals("inactive")) {
      throw new Failure("Error: This node is not part of a swarm");
    }
    if (!state.equals("locked")) {
      throw new Failure("Error: swarm is not locked");
    }
    String key = TypedUnlockKey.read(session());
    api().call("POST", Paths.SWARM + "/unlock", new Swarm.UnlockKey(key));
    return 0;
  }
}
