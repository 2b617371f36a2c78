package io.meshd.api.settings;

import io.meshd.api.Containers.Mount;
import io.meshd.api.Services.ContainerSpec;
import io.meshd.api.Services.TaskSpec;

/** The label with which a task that mounts the Docker socket can only discover services. */
public final class DiscoverySocket {
  public static final String KEY = LabelKeys.PREFIX + "socket";
  public static final String VALUE = "discovery";
  public static final String LABEL = KEY + "=" + VALUE;

  /**
   * A mount that every Engine refuses, and that nodes remove when they create the container. Up to
   * 0.8, managers add it to a worker's copy of a task, and nodes store it.
   */
  public static final Mount GUARD =
      new Mount("unsupported", null, "/meshd-too-old-for-" + KEY, true, null, null, null, null);

  private DiscoverySocket() {}

  /** Any value counts, so that one of a later version does not give the full socket. */
  public static boolean isUsedBy(TaskSpec task) {
    ContainerSpec container = task.containerSpec();
    return container != null && container.host() != null && container.host().socket() != null;
  }
}
