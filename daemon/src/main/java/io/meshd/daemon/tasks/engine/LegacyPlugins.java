package io.meshd.daemon.tasks.engine;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the plugins that are installed as a socket or a spec file (moby pkg/plugins/discovery.go).
 * The Engine lists one, and knows its type, only after it has used it since its start.
 */
final class LegacyPlugins {
  static final List<Path> DIRECTORIES =
      List.of(
          Path.of("/run/docker/plugins"),
          Path.of("/etc/docker/plugins"),
          Path.of("/usr/lib/docker/plugins"));

  /** A plugin's file may be in a subdirectory of the same name. */
  private static final Pattern FILE = Pattern.compile("([^/]+)(/\\1)?\\.(sock|spec|json)");

  private LegacyPlugins() {}

  /**
   * @throws IOException if the directory exists and cannot be read
   */
  static List<String> in(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory, 2, FileVisitOption.FOLLOW_LINKS)) {
      return files
          .map(file -> FILE.matcher(directory.relativize(file).toString()))
          .filter(Matcher::matches)
          .map(name -> name.group(1))
          .toList();
    } catch (NoSuchFileException _) {
      return List.of();
    } catch (UncheckedIOException e) {
      throw new IOException(e);
    }
  }
}
