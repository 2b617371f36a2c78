package io.meshd.daemon.cluster.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Restores backups of format 2 that 0.2 wrote. These files never change. */
class ReleasedBackupTest {
  /** Of the throwaway swarm in {@code format-2-locked.backup}. */
  private static final String UNLOCK_KEY = "SWMKEY-1-P881RvXHVkCm3ufdh8ETiv7Y75e8TEVYfs3TPH1F0Bo";

  @Test
  void restoresServicesSecretsAndConfigs() throws Exception {
    assertRestores(Backup.ofFile(file("format-2.backup"), null));
  }

  @Test
  void restoresLockedBackupWithItsUnlockKey() throws Exception {
    byte[] locked = file("format-2-locked.backup");
    assertThrows(LockedBackupException.class, () -> Backup.ofFile(locked, null));
    assertRestores(Backup.ofFile(locked, UnlockKey.parse(UNLOCK_KEY)));
  }

  private static void assertRestores(Backup backup) throws Exception {
    StateMachine machine = new StateMachine();
    backup.commands("2027-01-01T00:00:00Z").forEach(machine::apply);
    ClusterState state = machine.state();
    assertEquals(List.of(backup.identity().nodeId()), List.copyOf(state.nodes().keySet()));
    assertEquals(
        List.of("job", "web"),
        state.services().values().stream().map(ServiceRecord::name).sorted().toList());
    assertEquals(3, state.tasks().size());
    assertEquals(backup.state().networks(), state.networks());
    PayloadStore payloads = state.payloads();
    assertEquals(
        Map.of("key", "backed-up secret", "conf", "host={{.Node.Hostname}}"),
        payloads.records().values().stream()
            .collect(toMap(PayloadRecord::name, one -> new String(payloads.content(one), UTF_8))));
  }

  private static byte[] file(String name) throws IOException {
    try (InputStream in = ReleasedBackupTest.class.getResourceAsStream("/released/" + name)) {
      return requireNonNull(in).readAllBytes();
    }
  }
}
