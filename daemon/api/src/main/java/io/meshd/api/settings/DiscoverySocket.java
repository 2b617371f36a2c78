package io.meshd.api.settings;

import io.meshd.api.Containers.Mount;
import io.meshd.api.Services.ContainerSpec;
import io.meshd.api.Services.TaskSpec;
import java.util.ArrayList;
import java.util.List;

/** The label with which a task that mounts the Docker socket can only discover services. */
public final class DiscoverySocket {
  public static final String KEY = LabelKeys.PREFIX + "socket";
  public static final String VALUE = "discovery";
  public static final String LABEL = KEY + "=" + VALUE;

  /**
   * A mount that every Engine refuses. Nodes receive and store such a task with it, and remove it
   * when they create the container. A worker that is downgraded to 0.6 ignores the setting, and
   * would otherwise start a task that it already has with the full socket.
   */
  public static final Mount GUARD =
      new Mount("unsupported", null, "/meshd-too-old-for-" + KEY, true, null, null, null, null);

  private DiscoverySocket() {}

  /** Any value counts, so that one of a later version does not give the full socket. */
  public static boolean isUsedBy(TaskSpec task) {
    ContainerSpec container = task.containerSpec();
    return container != null && container.host() != null && container.host().socket() != null;
  }

  /** The task with the {@link #GUARD}, if it needs one. */
  public static TaskSpec guarded(TaskSpec task) {
    if (!isUsedBy(task) || SocketPaths.mounts(task).contains(GUARD)) {
      return task;
    }
    List<Mount> mounts = new ArrayList<>(SocketPaths.mounts(task));
    mounts.add(GUARD);
    return task.with(task.containerSpec().withMounts(mounts), task.runtime());
  }
}
