package io.meshd.daemon.cluster.control;

import io.meshd.daemon.http.ApiException;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A handle to a part of this node that exists only while the node is active in a cluster. The API
 * outlives joins, leaves and changes of role, so it looks the part up for each call. The node has
 * one such handle, and all others are {@link #map}ped from it.
 */
@FunctionalInterface
public interface WhileActive<T> {
  /** The part as it is now; empty while the node is not active. Does not block. */
  Optional<T> find();

  /**
   * @throws ApiException 503 while the node is not active
   */
  default T require() {
    return find().orElseThrow(() -> new ApiException(503, ClusterAccess.NO_SWARM));
  }

  /** A handle to a part of this part, which is also empty while {@code part} returns null. */
  default <P> WhileActive<P> map(Function<T, @Nullable P> part) {
    return () -> find().map(part);
  }
}
