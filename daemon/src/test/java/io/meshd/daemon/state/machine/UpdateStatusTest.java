package io.meshd.daemon.state.machine;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leader's decisions about an update that arrive after the next one. */
class UpdateStatusTest {
  private final TestCluster cluster = TestCluster.of(1);

  @BeforeEach
  void updatingService() {
    cluster.done(TestCluster.createService("web", spec("web", 1)));
    update(null);
    status("updating", "first");
    assertEquals("updating", shown());
  }

  private void update(@Nullable String rollback) {
    long version = cluster.service("web").version();
    cluster.done(new Command.UpdateService(AT, "web", version, spec("web", 1), rollback));
  }

  /** {@code started}: the start of the update that the leader means. */
  private void status(String state, String started) {
    cluster.done(
        new Command.SetUpdateStatus(
            AT, "web", new Services.UpdateStatus(state, started, null, state)));
  }

  private @Nullable String shown() {
    Services.UpdateStatus status = cluster.service("web").updateStatus();
    return status == null ? null : status.state();
  }

  @Test
  void nextUpdateBeginsAfterLateEndOfLastOne() {
    for (String end : new String[] {"completed", "paused"}) {
      update(null);
      status(end, "first");
      assertNull(shown());
    }
    status("updating", "second");
    status("paused", "first");
    assertEquals("updating", shown());
    status("paused", "second");
    assertEquals("paused", shown());
  }

  @Test
  void rollbackGoesOnAfterLateStatusOfItsUpdate() {
    update(FixedText.ROLLBACK_BY_USER.text());
    for (String late : new String[] {"updating", "completed", "paused"}) {
      status(late, "first");
      assertEquals("rollback_started", shown());
    }
    status("updating", AT);
    assertEquals("rollback_started", shown());
    status("rollback_completed", AT);
    assertEquals("rollback_completed", shown());
  }
}
