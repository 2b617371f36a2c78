package io.meshd.testcluster.build;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Removes the output that no longer matches its sources, in all modules. Maven then needs to
 * compile only the files that have no class.
 *
 * <p>{@link #record} notes after a build what the classes were compiled from. {@link #remove}
 * compares with that before the next one:
 *
 * <ul>
 *   <li>A changed, new or deleted file is stale.
 *   <li>If its {@link SourceOutline} differs, so are the files that use it. Those that inherit from
 *       it, or derive a constant from it, pass the change on to their users.
 *   <li>If its supertypes differ, or something else has written its classes, all users pass it on.
 *   <li>After a change of a POM or of the JDK, everything is stale.
 * </ul>
 *
 * <p>Maven's own detection compiles a whole module for any change. Takari's plugin (2.3.4) misses
 * the users of a changed nested type.
 */
public final class StaleClasses {
  /** A search for the users of more files takes longer than it can save. */
  private static final int MAX_SEARCHES = 100;

  /** A source after the last build. The strings are digests of its {@link SourceOutline}. */
  private record Built(long changedAt, long classesStamp, String declarations, String hierarchy) {}

  private final Path stateFile;
  private final String settings;
  private final Map<Path, Built> built = new HashMap<>();
  private final Map<Path, SourceFile> sources = new HashMap<>();

  /** Each copy of a resource, with its original. */
  private final Map<Path, Path> resources = new HashMap<>();

  /** Reads the Maven project in this directory, whose path must be absolute. */
  StaleClasses(Path root) throws IOException {
    stateFile = root.resolve("target/built-sources");
    String parent = Files.readString(root.resolve("pom.xml"));
    StringBuilder poms = new StringBuilder(parent);
    List<Path> modules =
        Pattern.compile("<module>(.*?)<")
            .matcher(parent)
            .results()
            .map(match -> root.resolve(match.group(1)))
            .toList();
    for (Path module : modules) {
      poms.append(Files.readString(module.resolve("pom.xml")));
    }
    settings = digest(poms.append(Runtime.version()).toString());
    List<String> lines = Files.exists(stateFile) ? Files.readAllLines(stateFile) : List.of();
    if (!lines.isEmpty() && lines.getLast().equals(settings)) {
      for (String line : lines.subList(0, lines.size() - 1)) {
        String[] words = line.split(" ", 5);
        built.put(
            Path.of(words[4]),
            new Built(Long.parseLong(words[0]), Long.parseLong(words[1]), words[2], words[3]));
      }
    }
    for (Path module : modules) {
      scan(module.resolve("src/main"), module.resolve("target/classes"));
      scan(module.resolve("src/test"), module.resolve("target/test-classes"));
    }
  }

  /** Usage, in the project's directory: {@code remove | record FILE}; see {@link #record}. */
  public static void main(String[] args) throws IOException {
    StaleClasses project = new StaleClasses(Path.of("").toAbsolutePath());
    if (args[0].equals("record")) {
      project.record(Path.of(args[1]));
    } else {
      project.remove();
    }
  }

  void remove() throws IOException {
    for (SourceFile source : built.isEmpty() ? sources.values() : stale()) {
      for (Path file : source.classes) {
        Files.delete(file);
      }
    }
    for (Map.Entry<Path, Path> copy : resources.entrySet()) {
      long changedAt = SourceFile.changedAt(copy.getValue());
      if (built.isEmpty() || changedAt == 0 || changedAt >= SourceFile.changedAt(copy.getKey())) {
        Files.delete(copy.getKey());
      }
    }
  }

  /**
   * Notes that the existing classes match their sources.
   *
   * @param start a file that was touched when the build began; later edits are not noted
   */
  void record(Path start) throws IOException {
    List<SourceFile> changed = changed();
    Map<Path, SourceOutline> outlines = outlines(changed);
    for (SourceFile source : changed) {
      SourceOutline outline = outlines.get(source.path);
      long changedAt = SourceFile.changedAt(source.path);
      if (outline == null || changedAt >= SourceFile.changedAt(start)) {
        built.remove(source.path);
      } else {
        built.put(
            source.path,
            new Built(
                changedAt,
                source.classesStamp,
                digest(outline.declarations()),
                digest(outline.hierarchy())));
      }
    }
    List<String> lines = new ArrayList<>();
    built.forEach(
        (path, each) ->
            lines.add(
                each.changedAt
                    + " "
                    + each.classesStamp
                    + " "
                    + each.declarations
                    + " "
                    + each.hierarchy
                    + " "
                    + path));
    lines.add(settings); // last, so that an incomplete file is ignored
    Files.write(stateFile, lines);
  }

  private List<SourceFile> changed() throws IOException {
    List<SourceFile> changed = new ArrayList<>();
    for (SourceFile source : sources.values()) {
      Built before = built.get(source.path);
      if (before == null
          || before.changedAt != SourceFile.changedAt(source.path)
          || before.classesStamp != source.classesStamp) {
        changed.add(source);
      }
    }
    return changed;
  }

  private Set<SourceFile> stale() throws IOException {
    Set<SourceFile> stale = new HashSet<>(changed());
    Map<Path, SourceOutline> outlines = outlines(stale);
    List<SourceFile> newDeclarations = new ArrayList<>();
    List<SourceFile> newHierarchy = new ArrayList<>();
    for (SourceFile source : stale) {
      Built before = built.get(source.path);
      SourceOutline now = outlines.get(source.path);
      if (now == null || (before == null && source.classes.isEmpty())) {
        newDeclarations.add(source);
      } else if (before == null
          || before.classesStamp != source.classesStamp
          || !before.hierarchy.equals(digest(now.hierarchy()))) {
        newHierarchy.add(source);
      } else if (!before.declarations.equals(digest(now.declarations()))) {
        newDeclarations.add(source);
      }
    }
    stale.addAll(users(newDeclarations, /* allPassOn= */ false));
    stale.addAll(users(newHierarchy, /* allPassOn= */ true));
    return stale;
  }

  private Collection<SourceFile> users(List<SourceFile> changed, boolean allPassOn)
      throws IOException {
    Set<SourceFile> users = new HashSet<>();
    List<SourceFile> queue = new ArrayList<>(changed);
    for (int i = 0; i < queue.size(); i++) {
      if (queue.size() > MAX_SEARCHES) {
        return sources.values();
      }
      SourceFile used = queue.get(i);
      List<SourceFile> direct = new ArrayList<>();
      for (SourceFile source : sources.values()) {
        if (!queue.contains(source) && source.uses(used)) {
          direct.add(source);
        }
      }
      users.addAll(direct);
      if (!allPassOn) {
        Map<Path, SourceOutline> outlines = outlines(direct);
        direct.removeIf(
            user -> !user.names(requireNonNull(outlines.get(user.path)).reexported(), used));
      }
      queue.addAll(direct);
    }
    return users;
  }

  private void scan(Path input, Path output) throws IOException {
    Path java = input.resolve("java");
    Map<String, SourceFile> byName = new HashMap<>();
    Function<String, SourceFile> create = name -> new SourceFile(java, name);
    forEachFile(
        java,
        (file, _) -> {
          if (file.endsWith(".java")) {
            byName.computeIfAbsent(typeName(file), create);
          }
        });
    forEachFile(
        output,
        (file, modified) -> {
          if (file.endsWith(".class")) {
            SourceFile source = byName.computeIfAbsent(typeName(file), create);
            source.classes.add(output.resolve(file));
            source.classesStamp += modified.to(TimeUnit.MICROSECONDS);
          } else {
            resources.put(output.resolve(file), input.resolve("resources").resolve(file));
          }
        });
    byName.values().forEach(source -> sources.put(source.path, source));
    // A file that was deleted after a failed build has left no class either.
    for (Path path : built.keySet()) {
      if (path.startsWith(java)) {
        sources.computeIfAbsent(
            path, _ -> create.apply(typeName(java.relativize(path).toString())));
      }
    }
  }

  /** The top-level type of a file: {@code a/B} for {@code a/B$C.class}. */
  private static String typeName(String file) {
    int nested = file.indexOf('$');
    return file.substring(0, nested < 0 ? file.lastIndexOf('.') : nested);
  }

  /** Passes each file's relative path and modification time. */
  private static void forEachFile(Path directory, BiConsumer<String, FileTime> action)
      throws IOException {
    if (Files.isDirectory(directory)) {
      int prefix = directory.toString().length() + 1;
      Files.walkFileTree(
          directory,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              action.accept(file.toString().substring(prefix), attributes.lastModifiedTime());
              return FileVisitResult.CONTINUE;
            }
          });
    }
  }

  private static Map<Path, SourceOutline> outlines(Collection<SourceFile> files)
      throws IOException {
    return SourceOutline.of(files.stream().map(file -> file.path).filter(Files::exists).toList());
  }

  private static String digest(String text) {
    return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).toString();
  }
}
