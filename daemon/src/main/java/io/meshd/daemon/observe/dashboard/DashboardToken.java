package io.meshd.daemon.observe.dashboard;

import io.meshd.daemon.host.disk.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** The secret for the page: 256 random bits, in a file that only root can read. */
final class DashboardToken {
  private static final int BYTES = 32;
  private static final String SCHEME = "Bearer ";

  private final String text;

  private DashboardToken(String text) {
    this.text = text;
  }

  /** Reads the token from the file, or creates both. */
  static DashboardToken in(Path file) throws IOException {
    if (Files.exists(file)) {
      String kept = Files.readString(file, StandardCharsets.ISO_8859_1).strip();
      if (kept.matches("\\p{Print}+")) {
        return new DashboardToken(kept);
      }
      DurableFiles.setAside(file, file);
    }
    byte[] random = new byte[BYTES];
    new SecureRandom().nextBytes(random);
    String made = Base64.getUrlEncoder().withoutPadding().encodeToString(random);
    DurableFiles.write(file, (made + "\n").getBytes(StandardCharsets.UTF_8));
    return new DashboardToken(made);
  }

  /** Whether the header has the token; compares in constant time. */
  boolean isIn(@Nullable String authorization) {
    String shown =
        authorization != null && authorization.startsWith(SCHEME)
            ? authorization.substring(SCHEME.length())
            : "";
    return MessageDigest.isEqual(
        shown.getBytes(StandardCharsets.UTF_8), text.getBytes(StandardCharsets.UTF_8));
  }

  String text() {
    return text;
  }
}
