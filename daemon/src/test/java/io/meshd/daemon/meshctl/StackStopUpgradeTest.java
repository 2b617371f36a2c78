package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.CommandFormat;
import org.junit.jupiter.api.Test;

/** A stop while a manager is too old for it, and would ignore its label. */
class StackStopUpgradeTest extends MeshctlOnSimulation {
  StackStopUpgradeTest() {
    super(1, CommandFormat.STOPPED_SERVICES - 1);
  }

  @Test
  void commandAndLabelAreRefused() {
    givenStack("web: {Script: v1}");

    run("stack stop s").assertFails("upgrade meshd on host1");
    run("service update --label-add " + ComposeLabels.STOPPED + "=true s_web")
        .assertFails("meshd on host1 is too old");
    assertEquals(1, running("s_web").size());
  }
}
