package io.meshd.daemon.tasks.container;

import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the containers of ended tasks that another program has started again, as {@code docker
 * restart} does. That of a plain Compose service gets its grace period, for which the service's
 * next task waits. Any other is killed, because its replacement does not wait. Thread-safe.
 */
final class RestartedContainers {
  private static final Logger LOG = LoggerFactory.getLogger(RestartedContainers.class);

  private final ExistingContainers existing;

  /** The names of their services, by the IDs of the containers that are stopping. */
  private final Map<String, String> stopping = new ConcurrentHashMap<>();

  RestartedContainers(ExistingContainers existing) {
    this.existing = existing;
  }

  /** {@code task}: the ended one; null if it is no longer known. */
  void stop(String id, @Nullable DesiredTask task) throws IOException {
    DesiredContainer container = task == null ? null : task.container();
    if (task == null || container == null || !ComposeLabels.isPlain(container.spec())) {
      existing.kill(id);
    } else if (stopping.putIfAbsent(id, task.serviceName()) == null) {
      Thread.ofVirtual()
          .name("container-stop")
          .start(() -> stopGracefully(id, Duration.ofNanos(task.stopGraceNanos())));
    }
  }

  private void stopGracefully(String id, Duration grace) {
    try {
      existing.stop(id, grace);
    } catch (IOException e) {
      LOG.debug("cannot stop container {}: {}", id, e.toString()); // OrphanContainers tries again
    } finally {
      stopping.remove(id);
    }
  }

  /** Whether the task has to wait for one of them. */
  boolean precede(DesiredTask task) {
    return stopping.containsValue(task.serviceName());
  }
}
