package io.meshd.daemon.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.view.NodeSecrets;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Registry credentials of a service, from the request to the node. */
class RegistryAuthTest {
  private static final RegistryAuth FIRST = new RegistryAuth("Zmlyc3Q=");
  private static final RegistryAuth SECOND = new RegistryAuth("c2Vjb25k");

  private final TestCluster cluster = TestCluster.of(2);

  private static Services.ServiceSpec spec(String image) {
    Services.ServiceSpec process = TestCluster.spec("web", 1);
    return process.withTaskTemplate(
        process.taskTemplate().with(process.taskTemplate().containerSpec().withImage(image), null));
  }

  private void create() {
    cluster.done(new Command.CreateService(TestCluster.AT, "s", spec("web:1"), FIRST));
  }

  private void update(
      Services.ServiceSpec spec, @Nullable String rollback, @Nullable RegistryAuth auth) {
    cluster.done(
        new Command.UpdateService(
            TestCluster.AT, "s", cluster.service("web").version(), spec, rollback, auth));
  }

  private void assertAuths(@Nullable RegistryAuth now, @Nullable RegistryAuth before) {
    assertEquals(now, cluster.service("web").registryAuth());
    assertEquals(before, cluster.service("web").previousRegistryAuth());
  }

  @Test
  void updateKeepsCredentialsUnlessItHasNewOnes() {
    create();
    assertAuths(FIRST, null);
    update(spec("web:2"), null, null);
    assertAuths(FIRST, FIRST);
    update(spec("web:2"), null, SECOND);
    assertAuths(SECOND, FIRST);
    update(spec("web:2"), null, RegistryAuth.NONE);
    assertAuths(null, SECOND);
    update(spec("web:3"), null, null);
    assertAuths(null, null);
  }

  @Test
  void rollbackRestoresCredentials() {
    create();
    update(spec("web:2"), null, SECOND);
    update(spec("web:1"), "manually requested rollback", null);
    assertAuths(FIRST, SECOND);
  }

  @Test
  void processServiceHasNoCredentials() {
    create();
    update(TestCluster.spec("web", 1), null, null);
    assertAuths(null, FIRST);
  }

  @Test
  void newCredentialsReachActiveTasksWithoutReplacingThem() {
    create();
    cluster.tasks("s", "n1", "t1", "t2");
    cluster.report(TaskState.FAILED, "t2");
    assertEquals(FIRST, cluster.task("t1").registryAuth());
    assertNull(cluster.task("t2").registryAuth());
    long specVersion = cluster.service("web").specVersion();
    update(spec("web:1"), null, SECOND);
    assertEquals(specVersion, cluster.service("web").specVersion());
    assertEquals(SECOND, cluster.task("t1").registryAuth());
    assertNull(cluster.task("t2").registryAuth());
  }

  @Test
  void nodeReceivesCredentialsOfItsTasksOnly() {
    create();
    cluster.tasks("s", "n1", "t1");
    cluster.tasks("s", "n2", "t2");
    update(spec("web:2"), null, SECOND);
    ClusterState told = NodeSecrets.of(cluster.state().redacted(), "n1");
    assertEquals(cluster.task("t1"), told.tasks().get("t1"));
    ClusterState others = told.with(told.services(), told.tasks().minus("t1"));
    String text = new String(StateCodec.encode(others), StandardCharsets.UTF_8);
    for (RegistryAuth auth : List.of(FIRST, SECOND)) {
      assertFalse(text.contains(auth.header()), text);
    }
  }

  @Test
  void credentialsAreInSnapshotButNeverPrinted() {
    create();
    cluster.tasks("s", "n1", "t1");
    assertEquals(cluster.state(), StateCodec.decode(StateCodec.encode(cluster.state())));
    assertFalse(cluster.state().toString().contains(FIRST.header()));
    assertFalse(
        new Command.CreateService(TestCluster.AT, "s", spec("web:1"), FIRST)
            .toString()
            .contains(FIRST.header()));
  }
}
