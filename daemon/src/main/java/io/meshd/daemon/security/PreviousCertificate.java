package io.meshd.daemon.security;

import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.host.disk.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file with the certificate and key that a node had before its last renewal, for {@link
 * NodeCredentials#fallback} after a restart. The data keys seal it, so autolock covers it.
 */
final class PreviousCertificate {
  static final String FILE = "node.previous";

  private static final Logger LOG = LoggerFactory.getLogger(PreviousCertificate.class);
  private static final String KIND = "previous certificate";

  private PreviousCertificate() {}

  /** Keeps {@code old}, unless it has another role than its successor. */
  static void save(Path folder, DataKeys keys, NodeCredentials.Certified old, X509Certificate next)
      throws IOException {
    if (NodeCredentials.roleOf(old.certificate()) != NodeCredentials.roleOf(next)) {
      DurableFiles.delete(folder.resolve(FILE));
    } else if (!old.certificate().equals(next)) {
      String text = Pem.of(old.key()) + Pem.of(old.certificate());
      DurableFiles.write(
          folder.resolve(FILE), keys.seal(KIND, text.getBytes(StandardCharsets.US_ASCII)));
    }
  }

  /** Returns null if the file is missing or unusable. */
  static NodeCredentials.@Nullable Certified load(Path folder, DataKeys keys) {
    Path file = folder.resolve(FILE);
    try {
      String text =
          new String(keys.open(KIND, Files.readAllBytes(file)), StandardCharsets.US_ASCII);
      return new NodeCredentials.Certified(Pem.privateKey(text), Pem.certificate(text));
    } catch (NoSuchFileException _) {
      return null;
    } catch (IOException | DataKeys.UnknownKeyException | IllegalArgumentException e) {
      LOG.warn("cannot read {}, continuing without it: {}", file, e.getMessage());
      return null;
    }
  }
}
