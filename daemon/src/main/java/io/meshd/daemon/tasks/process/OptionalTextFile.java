package io.meshd.daemon.tasks.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** Reads files of a few words, which are mostly missing. */
final class OptionalTextFile {
  private OptionalTextFile() {}

  /**
   * The text without surrounding space, or an empty string for a missing file. Every task is
   * checked for such files each second, so a missing one must not cost an exception.
   *
   * @throws IOException when the file is there, or may be, and cannot be read
   */
  static String read(Path file) throws IOException {
    if (file.getFileSystem().provider().readAttributesIfExists(file, BasicFileAttributes.class)
        == null) {
      return "";
    }
    try {
      return new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip();
    } catch (NoSuchFileException e) {
      return ""; // removed at this moment
    }
  }
}
