package io.meshd.daemon.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.view.NodeSecrets;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

  private static RegistryAuth login(String address) {
    return new RegistryAuth(
        Base64.getUrlEncoder()
            .encodeToString(Json.bytes(Map.of("password", "p", "ServerAddress", address))));
  }

  @ParameterizedTest
  @CsvSource({
    "https://index.docker.io/v1/, web:1, true",
    "docker.io, index.docker.io/team/web, true",
    "registry-1.docker.io, team/web, true",
    "https://index.docker.io/v1/, a.test/web, false",
    "a.test, a.test:1, false",
    "a.test, team/a.test, false",
    "a.test, a.test.example/web, false",
    "https://A.test:443/v2/, a.test/web, true",
    "a.test, a.test:5000/web, false",
    "http://a.test:5000, a.test:5000/web:1@sha256:ab, true",
    "[::1]:5000, [::1]:5000/web, true",
    "localhost, localhost/web, true",
    "docker.io, Host/web, false",
    "a.test, sha256:ab, true"
  })
  void loginIsForTheImagesOfItsRegistry(String address, String image, boolean own) {
    assertEquals(own, login(address).isFor(image));
  }

  @Test
  void lastOfTwoAddressesCountsAsInTheEngine() {
    String json = "{\"serveraddress\": \"a.test\", \"ServerAddress\": \"b.test\"}";
    RegistryAuth login =
        new RegistryAuth(
            Base64.getUrlEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8)));

    assertFalse(login.isFor("a.test/web"));
    assertTrue(login.isFor("b.test/web"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a.test:5000/web", "sha256:ab"})
  void loginWithoutAnAddressBelongsToItsFirstImage(String image) {
    RegistryAuth bound = login("").boundTo(image).boundTo("web");
    assertTrue(bound.isFor(image));
    assertFalse(bound.isFor("web"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a.test", ""})
  void outdatedTaskGetsNoLoginOfAnotherRegistry(String address) {
    create();
    cluster.tasks("s", "n1", "t1");
    update(spec("a.test/web"), null, login(address));
    assertEquals(FIRST, cluster.task("t1").registryAuth());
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
