package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The spec that a rollback after a rollback restores, in virtual time. */
class FailedSpecTest {
  private static final Services.UpdateConfig CONFIG =
      new Services.UpdateConfig(1L, 1_000_000_000L, "rollback", null, null, null);
  private static final RegistryAuth OLD = new RegistryAuth("b2xk");

  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  /** Creates a container service, because only those keep registry credentials. */
  private static Services.ServiceSpec running(String image) {
    Services.ServiceSpec web = with(spec("web", 3), CONFIG);
    Services.TaskSpec task = web.taskTemplate();
    return with(web, task.with(task.containerSpec().withImage(image), null));
  }

  private void update(String image, RegistryAuth auth) {
    ServiceRecord web = cluster.service("web");
    cluster.done(
        new Command.UpdateService(sim.at(), "web", web.version(), running(image), null, auth));
  }

  private Set<String> tasks() {
    return sim.running().stream().map(TaskRecord::id).collect(Collectors.toSet());
  }

  @Test
  void failedSpecCannotBeRestored() {
    cluster.engines();
    cluster.done(new Command.CreateService(sim.at(), "s", running("v1"), OLD));
    sim.settle();
    Set<String> before = tasks();
    sim.crashing = task -> "v2".equals(task.spec().containerSpec().image());
    update("v2", new RegistryAuth("bmV3"));
    sim.run(Duration.ofMinutes(2));
    ServiceRecord web = cluster.service("web");
    assertEquals("v1", web.spec().taskTemplate().containerSpec().image());
    assertNull(web.rollbackSpec());
    Services.UpdateStatus status = Objects.requireNonNull(web.updateStatus());
    assertEquals("rollback_completed", status.state());
    assertEquals(OLD, web.registryAuth());
    assertTrue(before.stream().filter(tasks()::contains).count() >= 2);
    assertTrue(sim.decide().commands().isEmpty());
    update("v3", OLD);
    assertNotNull(cluster.service("web").rollbackSpec());
  }

  @Test
  void userCanRollBackRepeatedly() {
    cluster.done(
        createService(
            "s", with(spec("web", 1), TestCluster.task(List.of("v1"), null, null, null))));
    cluster.done(
        cluster.update(
            "web", with(spec("web", 1), TestCluster.task(List.of("v2"), null, null, null))));
    sim.run(Duration.ofMinutes(1));
    ServiceRecord web = cluster.service("web");
    cluster.done(
        new Command.UpdateService(
            sim.at(),
            "web",
            web.version(),
            Objects.requireNonNull(web.rollbackSpec()),
            FixedText.ROLLBACK_BY_USER.text()));
    sim.run(Duration.ofMinutes(1));
    Services.ServiceSpec previous = Objects.requireNonNull(cluster.service("web").rollbackSpec());
    assertEquals(List.of("v2"), previous.taskTemplate().containerSpec().command());
  }
}
