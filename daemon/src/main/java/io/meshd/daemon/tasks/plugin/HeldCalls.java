package io.meshd.daemon.tasks.plugin;

import io.meshd.dataplane.sys.thread.ChangeSignal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The calls of a dockerd that starts while the node still loads its state.
 *
 * <ul>
 *   <li>Queries for capabilities need no state, and pass.
 *   <li>Removals succeed immediately and are carried out later. After a power cut, dockerd removes
 *       the endpoints of all its containers before it starts any.
 *   <li>All other calls wait until those removals are done, because they may need an address that
 *       one releases. After a time limit they are refused, so that dockerd can finish its start,
 *       and {@link MissedStarts} later starts their containers.
 * </ul>
 */
final class HeldCalls {
  private static final Set<String> QUERIES =
      Set.of(
          "Plugin.Activate",
          "NetworkDriver.GetCapabilities",
          "IpamDriver.GetCapabilities",
          "IpamDriver.GetDefaultAddressSpaces");
  private static final Set<String> REMOVALS =
      Set.of(
          "NetworkDriver.RevokeExternalConnectivity",
          "NetworkDriver.Leave",
          "NetworkDriver.DeleteEndpoint",
          "NetworkDriver.DeleteNetwork",
          "IpamDriver.ReleaseAddress",
          "IpamDriver.ReleasePool");

  private final long deadline;
  private final ChangeSignal changed = new ChangeSignal();

  // Guarded by this.
  private final Queue<Runnable> removals = new ArrayDeque<>();
  private volatile boolean released;

  /** {@code limit}: counted from now, for all calls together. */
  HeldCalls(Duration limit) {
    deadline = System.nanoTime() + limit.toNanos();
  }

  /**
   * Takes a removal for later, or else waits until the call can be carried out.
   *
   * @param later carries the call out
   * @return whether the call was taken
   * @throws IOException after the time limit
   */
  boolean defer(String method, Runnable later) throws IOException, InterruptedException {
    synchronized (this) {
      if (!released && REMOVALS.contains(method)) {
        return removals.add(later);
      }
    }
    Duration left = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
    if (!released && !QUERIES.contains(method) && !changed.await(left, () -> released)) {
      throw new IOException(MissedStarts.NOT_READY + "meshd is still starting");
    }
    return false;
  }

  /** Carries out the removals in their order, and then lets all calls pass. */
  void release() {
    for (Runnable removal = nextOrRelease(); removal != null; removal = nextOrRelease()) {
      removal.run();
    }
  }

  private synchronized @Nullable Runnable nextOrRelease() {
    if (removals.isEmpty()) {
      released = true;
      changed.signal();
    }
    return removals.poll();
  }
}
