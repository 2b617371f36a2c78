package io.meshd.daemon.cluster.command;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The users of passwd(5), by ID. The file is read again when it has changed: each request through
 * the unix socket asks for a name.
 */
final class UserNames {
  private final Path file;
  private volatile Content content = new Content(FileTime.fromMillis(0), null, Map.of());

  /** {@code key}: identifies the file, which tools replace when they change it. */
  private record Content(FileTime modified, @Nullable Object key, Map<String, String> names) {}

  UserNames(Path file) {
    this.file = file;
  }

  /** Returns null when the file has no such user, or cannot be read. */
  @Nullable String of(int uid) {
    try {
      BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
      Content known = content;
      if (!now.lastModifiedTime().equals(known.modified)
          || now.fileKey() == null
          || !now.fileKey().equals(known.key)) {
        known = new Content(now.lastModifiedTime(), now.fileKey(), read());
        content = known;
      }
      return known.names.get(Integer.toString(uid));
    } catch (IOException _) {
      return null;
    }
  }

  /** The lines are name:password:uid:... */
  private Map<String, String> read() throws IOException {
    Map<String, String> names = new HashMap<>();
    for (String line : Files.readAllLines(file)) {
      String[] entry = line.split(":", 4);
      if (entry.length == 4) {
        names.putIfAbsent(entry[2], entry[0]);
      }
    }
    return names;
  }
}
