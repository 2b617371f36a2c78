package io.meshd.daemon.tasks.runtime;

import java.io.IOException;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** A node's images, for pulls that no task has asked for. */
public interface ImageStore {
  /**
   * Blocks until the node has the image, as it would for a task.
   *
   * @param registryAuth the value of {@code X-Registry-Auth}, or null; secret
   */
  void ensure(String image, @Nullable String registryAuth) throws IOException;

  /** {@code pulled}: tests a service's ID and an image for whether its update has pulled it. */
  void skipRefreshIf(BiPredicate<String, String> pulled);
}
