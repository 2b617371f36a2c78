package io.meshd.daemon.tasks.container;

import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the mounts of a task whose container has started: in {@link UsedSources}, and their kinds
 * in the task if an earlier release has started it. A file system may hang, so another thread does
 * it.
 */
final class StartedMounts {
  private static final Logger LOG = LoggerFactory.getLogger(StartedMounts.class);

  private final AtomicBoolean busyOrDone = new AtomicBoolean();
  private final ContainerTask task;
  private final EngineContainers engine;

  /** Whether an earlier daemon has examined the mounts, perhaps one of another release. */
  private final boolean inherited;

  StartedMounts(ContainerTask task, EngineContainers engine) {
    this.task = task;
    this.engine = engine;
    this.inherited = task.stored().phase().compareTo(TaskStatus.Phase.STARTING) >= 0;
  }

  /** Makes the next {@link #record} examine the sources again. */
  void reset() {
    busyOrDone.set(false);
  }

  /** Does not block. Call it at each look at the running container, to retry after a failure. */
  void record() {
    DesiredTask started = task.task();
    if (!Objects.requireNonNull(started.container()).mounts().isEmpty()
        && !busyOrDone.getAndSet(true)) {
      Thread.ofVirtual().name("container-mounts").start(() -> record(started));
    }
  }

  private void record(DesiredTask started) {
    boolean done = false;
    try {
      List<String> kinds = task.stored().mountData();
      List<String> now = inherited || kinds == null ? engine.mounts.update(started, kinds) : kinds;
      if (!now.equals(kinds)) {
        task.setMountKinds(now);
      }
      done = engine.sources.record(started, now);
    } catch (IOException e) {
      LOG.warn("task {}: cannot record its mounts: {}", started.name(), e.getMessage());
    } finally {
      busyOrDone.set(done);
    }
  }
}
