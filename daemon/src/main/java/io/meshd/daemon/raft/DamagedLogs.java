package io.meshd.daemon.raft;

import io.meshd.daemon.host.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The corrupt logs that a manager keeps for inspection, as {@code raft.damaged-<time>}. */
public final class DamagedLogs {
  private static final String INFIX = ".damaged-";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").withZone(ZoneOffset.UTC);

  private DamagedLogs() {}

  /** Renames the log's directory. */
  static void setAside(Path log) throws IOException {
    String name = log.getFileName() + INFIX + TIME.format(Instant.now());
    Path aside = log.resolveSibling(name);
    for (int i = 2; Files.exists(aside); i++) {
      aside = log.resolveSibling(name + "-" + i);
    }
    Files.move(log, aside);
  }

  /** Deletes those beside the log's directory, except the newest {@code kept}. */
  public static void delete(Path log, int kept) throws IOException {
    List<Path> old;
    try (Stream<Path> all = Files.list(log.toAbsolutePath().resolveSibling(""))) {
      old =
          all.filter(path -> path.getFileName().toString().startsWith(log.getFileName() + INFIX))
              .sorted(Comparator.reverseOrder())
              .skip(kept)
              .toList();
    }
    for (Path directory : old) {
      DurableFiles.deleteFolder(directory);
    }
  }
}
