package io.meshd.daemon.raft;

import io.meshd.daemon.host.disk.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/**
 * Stores the member's name, {@code <nodeId>.<8 letters>}, in the file {@code member} of the log's
 * folder. An empty folder gets a new name, so that nobody relies on votes and acknowledgements that
 * were lost with the old log.
 */
final class MemberFile {
  private static final String NAME = "member";
  private static final String CONFIGURATION = "meshd.conf";
  private static final String JOINING = "joining";
  private static final String LETTERS = "abcdefghijklmnopqrstuvwxyz0123456789";
  private static final int RANDOM_LETTERS = 8;
  private static final SecureRandom RANDOM = new SecureRandom();

  private MemberFile() {}

  /** The member's name, or null if the folder has none. */
  static @Nullable String read(Path folder) throws IOException {
    Path file = folder.resolve(NAME);
    return Files.exists(file) ? Files.readString(file, StandardCharsets.US_ASCII).strip() : null;
  }

  /**
   * Whether the folder holds a log or an unfinished {@link Rejoin}. A log that cannot be checked
   * counts, because a join would delete it.
   */
  static boolean holdsLog(Path folder) {
    return (!Files.notExists(folder.resolve(CONFIGURATION))
            && !Files.exists(folder.resolve(JOINING)))
        || Rejoin.isBegun(folder);
  }

  /** Marks a log that is not received yet: after a crash nobody relies on it, and it is useless. */
  static void beginJoin(Path folder) throws IOException {
    DurableFiles.write(folder.resolve(JOINING), new byte[0]);
  }

  static void endJoin(Path folder) throws IOException {
    DurableFiles.delete(folder.resolve(JOINING));
  }

  /** Deletes all files of the folder. */
  static void clear(Path folder) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
      for (Path file : files) {
        Files.delete(file);
      }
    }
  }

  /** Reads or creates the name. The log of an old version has none and uses the node's ID. */
  static String readOrCreate(Path folder, String node) throws IOException {
    String known = read(folder);
    if (known != null) {
      return known;
    }
    String created = Files.exists(folder.resolve(CONFIGURATION)) ? node : newName(node);
    write(folder, created);
    return created;
  }

  static void write(Path folder, String member) throws IOException {
    DurableFiles.write(folder.resolve(NAME), (member + "\n").getBytes(StandardCharsets.US_ASCII));
  }

  static String newName(String node) {
    StringBuilder name = new StringBuilder(node).append('.');
    for (int i = 0; i < RANDOM_LETTERS; i++) {
      name.append(LETTERS.charAt(RANDOM.nextInt(LETTERS.length())));
    }
    return name.toString();
  }
}
