package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.state.CommandFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A Compose project in a cluster that still has the log format of 0.9. */
class ComposeDuringUpgradeTest extends ComposeOnSimulation {
  ComposeDuringUpgradeTest() {
    super(CommandFormat.DEPLOY_IDS);
  }

  @Test
  void rollbackDoesNotStartAServiceThatWasStoppedForItsMigration() {
    String project =
        """
        migrate: {command: [run=30s]}
        app: {command: [%s], depends_on: {migrate: {condition: service_completed_successfully}}}
        """;
    compose(project.formatted("v1")).orFail();
    compose(project.formatted("v2")).orFail();
    compose(project.formatted("v3"), "--timeout 10s").assertFails("stay stopped");

    run("stack rollback s").assertFails("nothing was changed", "--label-rm");

    pass(60);
    assertEquals(List.of(), runningScripts("s_app"));
  }
}
