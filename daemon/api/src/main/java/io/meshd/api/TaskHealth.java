package io.meshd.api;

import org.jspecify.annotations.Nullable;

/**
 * The health that a running task reports apart from its state. Only the tasks of a Compose
 * project's plain services do; any other task runs only while it is healthy.
 */
public enum TaskHealth implements ApiEnum {
  /**
   * Its health check has not passed yet. Without one, it does not listen on its published ports.
   */
  STARTING,
  HEALTHY,
  UNHEALTHY,
  /** It has no health check. */
  NONE;

  /** Whether those who wait for a healthy task accept this value, which is null for most tasks. */
  public static boolean isGood(@Nullable String health) {
    return !STARTING.matches(health) && !UNHEALTHY.matches(health);
  }
}
