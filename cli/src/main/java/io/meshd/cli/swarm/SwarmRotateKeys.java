package io.meshd.cli.swarm;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Rotates the keys and waits until all reachable nodes send with the new ones. */
@Command(description = "Rotate the encryption keys for gossip and encrypted networks")
public final class SwarmRotateKeys extends CliCommand {
  @Option(
      names = {"-d", "--detach"},
      description = "Exit immediately instead of waiting for the rotation to complete")
  boolean detach;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public int run() {
    api().call("POST", Paths.ROTATE_KEYS, null);
    if (detach) {
      return 0;
    }
    Mesh.Keys keys = api().get(Paths.KEYS, Mesh.Keys.class);
    while (keys.rotation() != null) {
      session().clock().pause(Duration.ofMillis(200));
      keys = api().get(Paths.KEYS, Mesh.Keys.class);
    }
    out().printf("Gossip is encrypted with key %s.%n", keys.gossip().getFirst());
    out().printf("Encrypted networks use key %s.%n", keys.data().getFirst());
    return 0;
  }
}
