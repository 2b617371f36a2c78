package io.meshd.daemon.tasks.runtime;

import io.meshd.daemon.tasks.runtime.DesiredTask.TaskNetwork;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A task's networks, with defaults for what a test does not name. */
public final class TestNetworks {
  private TestNetworks() {}

  /** One of the task's own networks. */
  public static TaskNetwork network(
      String networkId,
      String address,
      int prefixLength,
      String mac,
      int mtu,
      boolean internal,
      @Nullable String ipv6,
      @Nullable List<String> moreSubnets) {
    return new TaskNetwork(
        networkId, address, prefixLength, mac, mtu, internal, ipv6, moreSubnets, null);
  }
}
