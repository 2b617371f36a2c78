package io.meshd.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The JVM ignores a compiler option that matches no class, so a rename would silently cost speed.
 */
final class CompilerOptionsTest {
  private static final Pattern CLASS_PREFIX =
      Pattern.compile("(?m)^-XX:CompileCommand=\\w+,([\\w.]+)\\*?::");

  @Test
  void everyCompileCommandMatchesAClass() throws Exception {
    Process training = new ProcessBuilder("bin/training-options", "meshd.options").start();
    String options =
        Files.readString(Path.of("meshd.options")) + training.inputReader().readAllAsString();
    assertEquals(0, training.waitFor());
    List<String> prefixes = CLASS_PREFIX.matcher(options).results().map(m -> m.group(1)).toList();
    List<String> classes = classes();

    assertFalse(prefixes.isEmpty());
    assertEquals(
        List.of(),
        prefixes.stream()
            .filter(prefix -> classes.stream().noneMatch(name -> name.startsWith(prefix)))
            .toList());
  }

  /** The names of the classes in the JDK's base module and on the class path. */
  private static List<String> classes() throws IOException {
    List<String> names = new ArrayList<>();
    add(FileSystems.getFileSystem(URI.create("jrt:/")).getPath("/modules/java.base"), names);
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (entry.endsWith(".jar")) {
        try (FileSystem jar = FileSystems.newFileSystem(Path.of(entry))) {
          add(jar.getPath("/"), names);
        }
      } else if (entry.endsWith("/classes")) {
        add(Path.of(entry), names);
      }
    }
    return names;
  }

  private static void add(Path root, List<String> names) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      files
          .map(file -> root.relativize(file).toString().replace('/', '.'))
          .filter(name -> name.endsWith(".class"))
          .forEach(names::add);
    }
  }
}
