package io.meshd.testcluster.build;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A Java file, which may have been deleted, with the class files that were compiled from it. */
final class SourceFile {
  final Path path;
  final List<Path> classes = new ArrayList<>();

  /** Changes whenever one of its class files is written or removed. */
  long classesStamp;

  /** Such as {@code io/meshd/api/Json}. */
  private final String name;

  private final String directory;
  private String text = "";
  private String bytecode = "";

  SourceFile(Path root, String name) {
    this.name = name;
    path = root.resolve(name + ".java");
    directory = name.substring(0, name.lastIndexOf('/') + 1);
  }

  /**
   * When a file last changed, in microseconds; 0 if it is missing. Unlike mtime, ctime only rises.
   */
  static long changedAt(Path file) throws IOException {
    return Files.exists(file)
        ? ((FileTime) Files.getAttribute(file, "unix:ctime")).to(TimeUnit.MICROSECONDS)
        : 0;
  }

  /** The bytecode has the types that the source leaves unnamed, as in {@code a.b().c()}. */
  boolean uses(SourceFile other) throws IOException {
    if (text.isEmpty() && Files.exists(path)) {
      text = Files.readString(path, ISO_8859_1);
      StringBuilder all = new StringBuilder();
      for (Path file : classes) {
        all.append(Files.readString(file, ISO_8859_1));
      }
      bytecode = all.toString();
    }
    return names(text, other) || hasWord(bytecode, other.name);
  }

  /** Whether that part of this file's text, with its imports, names the other file's type. */
  boolean names(String part, SourceFile other) {
    return hasWord(part, other.name.substring(other.directory.length()))
        && (directory.equals(other.directory) || part.contains(other.directory.replace('/', '.')));
  }

  private static boolean hasWord(String text, String word) {
    for (int at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
      int end = at + word.length();
      if (end == text.length() || !Character.isLetterOrDigit(text.charAt(end))) {
        return true;
      }
    }
    return false;
  }
}
