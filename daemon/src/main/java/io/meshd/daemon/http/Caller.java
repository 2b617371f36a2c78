package io.meshd.daemon.http;

import org.jspecify.annotations.Nullable;

/** The peer that sent a request. */
public sealed interface Caller {

  /**
   * A process on a unix socket (SO_PEERCRED).
   *
   * @param task whether it uses the socket that tasks mount in place of the Docker Engine's
   */
  record Local(int uid, int gid, int pid, boolean task) implements Caller {}

  /** Whether this is the node's root user. Root in a task, or a proxy there, is not. */
  default boolean isRoot() {
    return this instanceof Local local && local.uid == 0 && !local.task;
  }

  /** Whether the request came over the socket that tasks mount. */
  default boolean isTask() {
    return this instanceof Local local && local.task;
  }

  /**
   * A peer on a network listener.
   *
   * @param nodeId the node of its certificate, or null without one: such a peer may only join
   * @param role worker or manager, as both the certificate and the cluster state say; or null
   * @param address the peer's IP address, without port
   */
  record Remote(@Nullable String nodeId, @Nullable String role, String address) implements Caller {}
}
