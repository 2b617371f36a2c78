package io.meshd.daemon.cluster.watch;

import static io.meshd.daemon.state.TestCluster.AT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.view.NodeSecrets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What of a task with an environment, a secret and registry credentials outlives a reboot. */
final class StateFilesTest {
  @TempDir Path directory;
  private final DataKeys keys = DataKeys.drawn();
  private final TestCluster cluster = TestCluster.of(2);

  @BeforeEach
  void taskOnN2() throws IOException {
    cluster.done(
        new Command.CreatePayload(
            AT, "p1", PayloadKind.SECRET, "key", Map.of(), null, 1, new PayloadPart("hush")));
    Services.ServiceSpec spec =
        Json.MAPPER.readValue(
            """
            {"Name": "db", "TaskTemplate": {"ContainerSpec": {"Image": "db", "Env": ["A=hush"],
              "Secrets": [{"File": {"Name": "key"}, "SecretID": "p1", "SecretName": "key"}]}}}
            """,
            Services.ServiceSpec.class);
    cluster.done(new Command.CreateService(AT, "s", spec, new RegistryAuth("hush")));
    cluster.tasks("s", "n2", "t1");
  }

  private StateFiles files() {
    return new StateFiles(directory.resolve("data"), directory.resolve("run"));
  }

  private ClusterState state() {
    return cluster.state().redacted();
  }

  private void keep() {
    try (StateCache cache = new StateCache(files(), keys, "n2")) {
      cache.keep(state());
    }
  }

  private void reboot() throws IOException {
    DurableFiles.deleteFolder(files().runDir());
  }

  private void assertDiskHasNoSecrets() throws IOException {
    try (Stream<Path> all = Files.list(files().dataDir())) {
      assertEquals(
          List.of("state.json", "state.keys"),
          all.map(file -> file.getFileName().toString()).sorted().toList());
    }
    assertFalse(Files.readString(files().state(), ISO_8859_1).contains("hush"));
  }

  @Test
  void ownTasksOutliveTheDaemonAlsoWhenItIsLocked() throws IOException {
    keep();
    assertTrue(files().keptSinceBoot());
    assertEquals(NodeSecrets.of(state(), "n2"), files().load(keys, "n2"));
    assertEquals(NodeSecrets.of(state(), "n2"), files().load(null, "n2"));
    assertDiskHasNoSecrets();
  }

  @Test
  void onlyOutlinesOutliveReboot() throws IOException {
    keep();
    reboot();
    assertEquals(NodeSecrets.without(state()), files().load(keys, "n2"));
    assertFalse(files().keptSinceBoot());
  }

  @Test
  void failedWriteToMemoryLeavesNoOldTasksBesideNewState() throws IOException {
    keep();
    cluster.tasks("s", "n2", "t2");
    Path payloads = files().runDir().resolve("state.payloads");
    Files.delete(payloads);
    Files.createDirectory(payloads); // no file can replace it
    keep();
    assertFalse(files().keptSinceBoot());
    assertEquals(NodeSecrets.without(state()), files().load(keys, "n2"));
  }

  /** Writes the files as the last release with log format 8 did. */
  private void keepAsFormat8() throws IOException {
    files().keepKeys(Objects.requireNonNull(state().cluster()), keys);
    ClusterState plain = NodeSecrets.with(state(), Map.of(), PayloadStore.EMPTY);
    DurableFiles.write(files().state(), StateCodec.encode(plain.withKeys(List.of(), List.of())));
    byte[] auths = Json.bytes(Map.of("t1", new RegistryAuth("hush")));
    DurableFiles.write(
        files().dataDir().resolve("state.auths"), keys.seal("registry credentials", auths));
    DurableFiles.write(
        files().dataDir().resolve("state.payloads"),
        keys.seal(
            "secrets and configs", StateCodec.encode(NodeSecrets.ownPayloads(state(), "n2"))));
    assertTrue(Files.readString(files().state(), UTF_8).contains("A=hush"));
  }

  @Test
  void upgradeMovesSpecsAndSecretsToMemory() throws IOException {
    keepAsFormat8();
    assertEquals(NodeSecrets.of(state(), "n2"), files().load(keys, "n2"));
    assertDiskHasNoSecrets();
    assertTrue(files().keptSinceBoot());
    assertEquals(NodeSecrets.of(state(), "n2"), files().load(keys, "n2"), "at the next start");
  }

  @Test
  void upgradeDuringRebootWaitsForManager() throws IOException {
    keepAsFormat8();
    reboot();
    assertEquals(state().version(), files().load(null, "n2").version());
    assertDiskHasNoSecrets();
    assertFalse(files().keptSinceBoot());
  }
}
