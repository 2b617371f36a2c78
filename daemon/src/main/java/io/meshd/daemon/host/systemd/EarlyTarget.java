package io.meshd.daemon.host.systemd;

import io.meshd.daemon.host.linux.ToolRun;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The systemd target that is ordered after meshd and before Docker. Left alone, it is reached when
 * meshd is ready or has failed. A service can report only one readiness, so meshd lets Docker start
 * earlier by starting the target out of order. The order at a shutdown stays the same.
 */
public final class EarlyTarget {
  private static final Logger LOG = LoggerFactory.getLogger(EarlyTarget.class);

  private EarlyTarget() {}

  /** Starts the target that meshd.service names in the environment, if any. Does not block. */
  public static void reach(Map<String, String> environment) {
    String target = environment.getOrDefault("MESHD_EARLY_TARGET", "");
    if (!target.isEmpty()) {
      Thread.ofPlatform().daemon().name("early-target").start(() -> start(target));
    }
  }

  private static void start(String target) {
    try {
      String systemctl = ToolRun.find("systemctl");
      ToolRun run =
          ToolRun.run(List.of(systemctl, "start", "--job-mode=ignore-dependencies", target), "");
      if (run.exit() != 0) {
        throw new IOException(run.err().strip());
      }
    } catch (IOException e) {
      LOG.warn("cannot start {}, so Docker waits until meshd is ready: {}", target, e.getMessage());
    }
  }
}
