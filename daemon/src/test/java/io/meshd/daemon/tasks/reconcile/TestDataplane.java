package io.meshd.daemon.tasks.reconcile;

import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathTiming;
import io.meshd.dataplane.sys.DescriptorKeeper;
import java.time.Duration;

/** The settings of a data plane in a test. */
public final class TestDataplane {
  private static final int FEW_FLOWS = 1 << 14;

  private TestDataplane() {}

  /** A data plane with few flows, which end with the process. */
  public static DataplaneConfig config(IpAddress vtep, int vxlanPort, int loops) {
    return new DataplaneConfig(
        vtep,
        vtep,
        vxlanPort,
        loops,
        null,
        FEW_FLOWS,
        PathTiming.DEFAULT,
        DescriptorKeeper.NONE,
        Duration.ZERO,
        DataplaneConfig.HOLD,
        true);
  }
}
