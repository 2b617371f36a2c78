package io.meshd.testcluster.access;

import io.meshd.testcluster.access.StackPlan.Overlay;
import io.meshd.testcluster.access.StackPlan.Service;
import java.nio.file.Path;
import java.util.Map;

/** One end of a connection. */
sealed interface Party {
  /** The name that {@code meshctl trace} takes. */
  String name();

  Path namespace();

  /** A client outside the cluster, whose name is its address. */
  record Outsider(String name, Path namespace) implements Party {}

  /**
   * A running task.
   *
   * @param addresses IPv4
   * @param egress its address on its node's bridge
   * @param nameServer the first one in its resolv.conf
   */
  record Replica(
      String name,
      Path namespace,
      Service service,
      String node,
      Map<Overlay, String> addresses,
      String egress,
      String nameServer)
      implements Party {}
}
