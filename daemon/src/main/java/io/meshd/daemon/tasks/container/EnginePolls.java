package io.meshd.daemon.tasks.container;

import io.meshd.daemon.tasks.runtime.StoredTask;

/**
 * Decides when the Engine is asked for the state of a running container while it sends no events
 * about it. Most checks only look whether the container's process is alive, which costs less and
 * notices its end as quickly.
 */
final class EnginePolls {
  /** Time between two checks. */
  static final long MILLIS = 10_000;

  /** Every sixth check asks the Engine even if the process is alive. */
  private static final int ENGINE_CHECK = 6;

  private int checks;

  /** Whether to ask the Engine after another interval without an event. */
  boolean due(StoredTask task) {
    return ++checks % ENGINE_CHECK == 0 || task.hasProcessExited();
  }
}
