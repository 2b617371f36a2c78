package io.meshd.cli.swarm;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Swarm;
import io.meshd.api.settings.ByteSize;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.DurationOrUnlimited;
import io.meshd.cli.grammar.Failure;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Changes the given settings. The daemon refuses to change one that is fixed in meshd. */
@Command(description = "Update the swarm")
public final class SwarmUpdate extends CliCommand {
  @Mixin SettingFlags settings = new SettingFlags();
  @Mixin FlowCacheFlag flowCache = new FlowCacheFlag();

  @Option(
      names = "--autolock",
      arity = "0..1",
      description = "Change manager autolocking setting (true|false)")
  @Nullable Boolean autolock;

  @Option(
      names = "--state-limit",
      paramLabel = "bytes",
      description = "Maximum size of the cluster state, from 1m to 1g (default 256m)")
  @Nullable String stateLimit;

  @Override
  public Arguments rule() {
    return Arguments.ONLY_OPTIONS;
  }

  @Override
  public Set<String> unsupportedFlags() {
    return Set.of("external-ca");
  }

  @Override
  public int run() {
    Map<String, Map<String, Object>> changes = settings.bySection();
    if (autolock == null
        && stateLimit == null
        && settings.volumeWait == null
        && changes.isEmpty()
        && flowCache.field().isEmpty()) {
      throw new Failure("nothing to update: specify at least one flag");
    }
    SwarmSpecEdit spec = SwarmSpecEdit.load(api());
    boolean hadAutolock = spec.hasAutolock();
    if (autolock != null) {
      spec.child("EncryptionConfig").put("AutoLockManagers", autolock);
    }
    if (stateLimit != null) {
      spec.root().put("StateLimit", bytes(stateLimit));
    }
    changes.forEach(
        (section, values) ->
            spec.child(section).setAll(Json.MAPPER.<ObjectNode>valueToTree(values)));
    flowCache.field().forEach(spec.root()::put);
    DurationOrUnlimited wait = settings.volumeWait;
    if (wait != null) {
      spec.root().put(Swarm.VOLUME_WAIT, wait.nanos());
    }
    spec.send("");

    out().println("Swarm updated.");
    if (!hadAutolock && spec.hasAutolock()) {
      UnlockInstructions.print(out(), UnlockInstructions.key(api()));
    }

    flowCache.printRemainingSteps(api(), out());
    return 0;
  }

  private static long bytes(String limit) {
    try {
      long bytes = ByteSize.parse(limit);
      if (bytes <= 0) {
        // The daemon would take 0 for "unchanged".
        throw new IllegalArgumentException("must be between 1 MiB and 1 GiB");
      }
      return bytes;
    } catch (IllegalArgumentException e) {
      throw new Failure(
          "invalid argument \"%s\" for \"--state-limit\" flag: %s"
              .formatted(limit, e.getMessage()));
    }
  }
}
