package io.meshd.daemon.node;

import io.meshd.api.FlowCacheSetting;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node uses the eBPF fast path: by its meshd.yaml, or else as the cluster has
 * chosen. The data plane opens before the node has a state, so a file remembers the cluster's
 * choice, and a change applies at the next start.
 */
final class FlowCacheChoice {

  private final MeshdConfig.@Nullable FlowCache own;

  /** Exists, without content, while the cluster has chosen the kernel. */
  private final Path file;

  private volatile boolean running;

  FlowCacheChoice(MeshdConfig config) {
    own = config.flowCache();
    file = config.dataDir().resolve("flow-cache-kernel");
    running = own == MeshdConfig.FlowCache.KERNEL;
  }

  /** Returns whether a data plane that opens now uses the kernel. */
  boolean apply() {
    running = own == null ? Files.exists(file) : own == MeshdConfig.FlowCache.KERNEL;
    return running;
  }

  /** The value of {@link FlowCacheSetting#LABEL}. */
  String label() {
    return FlowCacheSetting.word(running) + (own == null ? "" : FlowCacheSetting.OWN);
  }

  void store(boolean kernel) throws IOException {
    if (kernel && !Files.exists(file)) {
      DurableFiles.write(file, new byte[0]);
    } else if (!kernel && Files.exists(file)) {
      DurableFiles.delete(file);
    }
  }

  /** Stores the choice of each state on a thread of its own, until it is closed. */
  final class Follower implements StateListener, AutoCloseable {
    private volatile boolean chosen = Files.exists(file);
    private final ControlLoop loop =
        new ControlLoop(
            "flow-cache", "store the cluster's flow-cache setting", () -> store(chosen));

    @Override
    public void onState(ClusterState state) {
      boolean kernel = SwarmSettings.of(state).usesKernel();
      if (state.cluster() != null && kernel != chosen) {
        chosen = kernel;
        loop.start();
        loop.wake();
      }
    }

    @Override
    public void close() {
      loop.finish();
    }
  }
}
