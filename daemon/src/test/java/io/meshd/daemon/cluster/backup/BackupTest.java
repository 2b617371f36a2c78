package io.meshd.daemon.cluster.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.NodeRole;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeKeys;
import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

class BackupTest {
  /** First byte of a gzip stream. */
  private static final byte GZIP = 0x1f;

  private final ClusterCa ca = ClusterCa.create();
  private final TestCluster cluster =
      TestCluster.of(3, new Authority(ca.rootPem(), ca.keyPem(), null));
  private final byte[] file = backup("cluster").toFile(false);

  private Backup backup(String clusterId) {
    KeyPair keys = NodeKeys.generate();
    NodeIdentity manager =
        NodeIdentity.of(
                "n1",
                clusterId,
                NodeRole.MANAGER,
                keys.getPrivate(),
                ca.issue(
                    keys.getPublic(),
                    "n1",
                    NodeRole.MANAGER,
                    clusterId,
                    java.time.Duration.ofDays(1)),
                ca.root(),
                List.of("192.0.2.1:2377"))
            .withControl("192.0.2.1", "192.0.2.1:2377")
            .withDataPath("192.0.2.7", 4790);
    return Backup.of(manager, cluster.state(), "2026-01-01T00:00:00Z");
  }

  private static String refusal(byte[] file) {
    return String.valueOf(
        assertThrows(IOException.class, () -> Backup.ofFile(file, null)).getMessage());
  }

  @Test
  void restoredManagerGetsNewKeyOfSameCa() throws Exception {
    Backup read = Backup.ofFile(file, null);
    assertEquals(
        new String(StateCodec.encode(cluster.state()), StandardCharsets.UTF_8),
        new String(StateCodec.encode(read.state()), StandardCharsets.UTF_8));
    NodeIdentity identity = read.identity();
    identity.certificate().verify(ca.root().getPublicKey());
    assertEquals("n1", identity.nodeId());
    assertEquals("cluster", identity.clusterId());
    assertEquals("192.0.2.7", identity.vtep());
    assertEquals(4790, identity.dataPathPort());
    assertNotEquals(identity.key(), read.identity().key());
  }

  @Test
  void contentIsSealed() {
    assertTrue(hasGzipWith("PRIVATE KEY", released()), "the search finds a key that is not sealed");
    assertFalse(hasGzipWith("PRIVATE KEY", file));
  }

  /** Whether the text can be read anywhere in a file, as it is or after decompression. */
  private static boolean hasGzipWith(String text, byte[] file) {
    for (int i = 0; i < file.length; i++) {
      InputStream rest = new ByteArrayInputStream(file, i, file.length - i);
      try (InputStream in = file[i] == GZIP ? new GZIPInputStream(rest) : rest) {
        if (new String(in.readAllBytes(), StandardCharsets.ISO_8859_1).contains(text)) {
          return true;
        }
      } catch (IOException _) {
        // no compressed content begins here
      }
    }
    return false;
  }

  @Test
  void backupOfReleasedFormatIsRestored() throws Exception {
    Backup read = Backup.ofFile(released(), null);
    assertEquals("n1", read.identity().nodeId());
    StateMachine machine = new StateMachine();
    read.commands("2026-01-02T00:00:00Z").forEach(machine::apply);
    assertEquals(3, machine.state().nodes().size());
    assertEquals(read.state().networks(), machine.state().networks());
  }

  /** A backup of format 1, as a released meshd wrote it. */
  private static byte[] released() {
    try (InputStream in = BackupTest.class.getResourceAsStream("format-1.backup")) {
      return Objects.requireNonNull(in).readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void lockedBackupOpensWithItsUnlockKeyOnly() throws Exception {
    UnlockKey key = UnlockKey.drawn();
    cluster.done(new Command.SetUnlockKey(TestCluster.AT, key.toString()));
    byte[] locked = backup("cluster").toFile(true);
    for (UnlockKey wrong : Arrays.asList(null, UnlockKey.drawn())) {
      assertThrows(LockedBackupException.class, () -> Backup.ofFile(locked, wrong));
    }
    assertEquals(key, Backup.ofFile(locked, key).unlockKey());
    assertEquals(key, Backup.ofFile(backup("cluster").toFile(false), null).unlockKey());
  }

  @Test
  void managerIsRestoredAtAnotherAddress() throws Exception {
    Backup moved = Backup.ofFile(file, null).at("198.51.100.4", "198.51.100.4:2377");
    assertEquals("198.51.100.4", moved.identity().vtep());
    assertEquals(List.of("198.51.100.4:2377"), moved.identity().managers());
    StateMachine machine = new StateMachine();
    moved.commands("2026-01-02T00:00:00Z").forEach(machine::apply);
    NodeRecord self = Objects.requireNonNull(machine.state().nodes().get("n1"));
    assertEquals("198.51.100.4", self.vtep());
    assertEquals("198.51.100.4:2377", self.controlAddress());
    assertEquals(3, machine.state().nodes().size());
  }

  @Test
  void detectsEveryFlippedByteAndTruncation() {
    for (int i = 0; i < file.length; i++) {
      byte[] flipped = file.clone();
      flipped[i] ^= 0x10;
      refusal(flipped);
      refusal(Arrays.copyOf(file, i));
    }
    refusal(Arrays.copyOf(file, file.length + 1));
    byte[] flipped = file.clone();
    flipped[file.length / 2] ^= 1;
    assertEquals("the backup is corrupt: its checksum does not match", refusal(flipped));
    assertEquals(
        "the backup is truncated: it has 100 of %d bytes".formatted(file.length - 48),
        refusal(Arrays.copyOf(file, 148)));
    assertEquals(
        "the backup is truncated: its header is incomplete", refusal(Arrays.copyOf(file, 20)));
  }

  @Test
  void errorNamesNewerFormatAndForeignFile() throws IOException {
    byte[] newer = file.clone();
    ByteBuffer.wrap(newer).putInt(8, 3);
    assertEquals(
        "the backup has format 3, but this meshd supports format 2: restore it with a newer meshd",
        refusal(newer));
    assertEquals(
        "the file is not a swarm backup",
        refusal("not a backup at all".getBytes(StandardCharsets.UTF_8)));
    assertEquals("the file is not a swarm backup", refusal(new byte[0]));
    assertEquals(
        "the backup is inconsistent: its state belongs to a different swarm",
        refusal(backup("another").toFile(false)));
    assertTrue(
        refusal(BackupFile.write(out -> out.write("{}".getBytes(StandardCharsets.UTF_8)), null))
            .contains("no cluster state"));
    assertTrue(
        refusal(BackupFile.write(out -> out.write("{}\n{}".getBytes(StandardCharsets.UTF_8)), null))
            .startsWith("the backup is inconsistent"));
  }

  @Test
  void refusesKeyOfOtherCa() {
    IOException mixed =
        assertThrows(
            IOException.class,
            () ->
                ClusterCa.of(
                    io.meshd.daemon.security.Pem.of(ca.root()), ClusterCa.create().keyPem()));
    assertEquals("the CA key does not match the CA certificate", mixed.getMessage());
  }
}
