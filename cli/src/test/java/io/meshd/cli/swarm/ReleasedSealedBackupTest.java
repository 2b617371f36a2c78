package io.meshd.cli.swarm;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens a backup that the meshctl of 0.2 encrypted. The file never changes. */
@Tag("slow")
final class ReleasedSealedBackupTest {
  @Test
  void opensWithItsPassphrase() throws IOException {
    try (InputStream in = getClass().getResourceAsStream("/released/format-2-passphrase.backup")) {
      byte[] file = requireNonNull(in).readAllBytes();
      assertTrue(SealedBackup.isSealed(file));
      byte[] backup = SealedBackup.open(file, "correct horse battery".toCharArray());
      assertEquals("MESHDBAK", new String(backup, 0, 8, US_ASCII));
    }
  }
}
