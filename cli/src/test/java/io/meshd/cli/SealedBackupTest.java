package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Paths;
import io.meshd.cli.command.PrivateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class SealedBackupTest {
  private static final String BACKUP = "a state with a secret";

  @TempDir Path folder;
  private String file = "";
  private String passphrase = "";

  @BeforeEach
  void writePassphrase() throws IOException {
    file = folder.resolve("swarm.backup").toString();
    passphrase = Files.writeString(folder.resolve("passphrase"), "correct horse\n").toString();
  }

  @Test
  void sealedBackupRestoresWithItsPassphraseOnly() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("GET " + Paths.BACKUP, 200, BACKUP);
      daemon.answer("POST " + Paths.RESTORE, 200, "\"node1\"");
      String host = daemon.host();
      run(host, "backup", "--passphrase-file", passphrase, file);
      String written = Files.readString(Path.of(file), StandardCharsets.ISO_8859_1);
      assertFalse(written.contains("secret"), written);

      String other = Files.writeString(folder.resolve("other"), "wrong\n").toString();
      assertRefused(host, "is encrypted: specify --passphrase-file");
      assertRefused(host, "wrong passphrase", "--passphrase-file", other);
      assertEquals(1, daemon.requests().size());

      run(host, "restore", "--passphrase-file", passphrase, file);
      assertEquals(BACKUP, daemon.requests().getLast().body());
    }
  }

  @Test
  void backupGoesThroughPipe() throws Exception {
    Path pipe = folder.resolve("pipe");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    Path stdout = Files.createSymbolicLink(folder.resolve("stdout"), pipe);
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("GET " + Paths.BACKUP + "?locked=true", 200, BACKUP);
      daemon.answer("GET /swarm", 200, "{\"Spec\":{}}");
      Future<byte[]> received = CompletableFuture.supplyAsync(() -> PrivateFile.read(pipe));
      Run backup = swarm(daemon.host(), "backup", stdout.toString());
      assertEquals(0, backup.code(), backup.err());
      assertTrue(Files.isSymbolicLink(stdout));
      assertEquals(BACKUP, new String(received.get(), StandardCharsets.UTF_8));
      assertEquals("", backup.out());
      assertTrue(backup.err().startsWith("Swarm backed up to " + stdout), backup.err());
    }
  }

  @Test
  void restoreAsksForUnlockKeyOfLockedBackup() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("GET " + Paths.BACKUP + "?locked=true", 200, BACKUP);
      daemon.answer(
          "GET /swarm", 200, "{\"Spec\":{\"EncryptionConfig\":{\"AutoLockManagers\":true}}}");
      Run backup = swarm(daemon.host(), "backup", file);
      assertTrue(backup.out().contains("The swarm's unlock key is required"), backup.out());

      daemon.answer("POST " + Paths.RESTORE, 401, "{\"message\":\"the backup is locked\"}");
      assertRefused(daemon.host(), "the backup is locked");
      int asked = daemon.requests().size();
      var _ = Run.typing("SWMKEY-1-abc\n", daemon.host(), "swarm", "restore", file);
      assertEquals(asked + 2, daemon.requests().size());
      assertEquals("SWMKEY-1-abc", daemon.requests().getLast().headers().get("x-unlock-key"));
    }
  }

  private static void run(String host, String command, String... arguments) {
    Run run = swarm(host, command, arguments);
    assertEquals(0, run.code(), run.err());
  }

  private void assertRefused(String host, String reason, String... options) {
    String[] arguments = java.util.Arrays.copyOf(options, options.length + 1);
    arguments[options.length] = file;
    Run run = swarm(host, "restore", arguments);
    assertEquals(1, run.code());
    assertTrue(run.err().contains(reason), run.err());
  }

  private static Run swarm(String host, String command, String... arguments) {
    String[] words = new String[arguments.length + 2];
    words[0] = "swarm";
    words[1] = command;
    System.arraycopy(arguments, 0, words, 2, arguments.length);
    return Run.of(host, words);
  }
}
