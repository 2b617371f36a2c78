package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Lists the corrupt files that meshd has set aside. It is a note: the node works without them. */
final class CorruptFileFindings {
  private CorruptFileFindings() {}

  /** Blocks on a hung disk, so it runs on the thread of {@link DiskCheck}. */
  static void report(Path dataDir, Notes notes) {
    Set<String> names = new TreeSet<>();
    for (Path directory :
        List.of(dataDir, dataDir.resolve("tasks"), dataDir.resolve("containers"))) {
      if (Files.isDirectory(directory)) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.corrupt")) {
          files.forEach(file -> names.add(dataDir.relativize(file).toString()));
        } catch (IOException | DirectoryIteratorException e) {
          notes.note(
              FindingCode.CHECK_FAILED,
              "cannot look for corrupt files in %s: %s".formatted(directory, e),
              null);
        }
      }
    }
    if (!names.isEmpty()) {
      notes.note(
          FindingCode.CORRUPT_FILES,
          "meshd has set aside corrupt files in %s: %s"
              .formatted(dataDir, String.join(", ", names)),
          "check the disk (`dmesg`); delete the files once this node's tasks and containers reach their networks");
    }
  }
}
