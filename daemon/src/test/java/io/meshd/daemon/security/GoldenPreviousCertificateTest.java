package io.meshd.daemon.security;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reads the {@code node.previous} that 0.4 wrote when the node in {@code data-0.4.zip} got another
 * certificate. The file never changes.
 */
class GoldenPreviousCertificateTest {
  private static final Path RELEASED = Path.of("src/test/resources/released");

  @Test
  void opensWithDataKeysOfItsNode(@TempDir Path dataDir) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(RELEASED.resolve("data-0.4.zip"))) {
      for (String name : List.of("identity.json", "node.pem", "ca.crt")) {
        Files.write(dataDir.resolve(name), Files.readAllBytes(zip.getPath(name)));
      }
    }
    IdentityStore store = new IdentityStore(dataDir);
    NodeIdentity identity = requireNonNull(store.load());

    NodeCredentials.Certified previous =
        PreviousCertificate.load(RELEASED.resolve("records-0.4"), store.dataKeys());
    assertEquals(identity.certificate(), requireNonNull(previous).certificate());
  }
}
