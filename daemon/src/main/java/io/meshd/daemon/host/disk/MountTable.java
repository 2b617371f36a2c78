package io.meshd.daemon.host.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The mounts of a process, as in proc_pid_mountinfo(5). Reading them touches no mounted file
 * system. All paths are absolute, and without symbolic links.
 */
record MountTable(List<Entry> entries) {
  private static final Pattern OCTAL = Pattern.compile("\\\\([0-7]{3})");

  /** {@code type}: with its subtype, as in {@code fuse.glusterfs}. */
  record Entry(String id, String parent, String point, String type) {}

  static MountTable read(Path mountinfo) throws IOException {
    return parse(Files.readString(mountinfo, ISO_8859_1));
  }

  /** {@code text}: a character for each byte. */
  static MountTable parse(String text) {
    return new MountTable(
        Stream.of(text.split("\n", 0))
            .filter(line -> line.contains(" - "))
            .map(MountTable::entry)
            .toList());
  }

  private static Entry entry(String line) {
    String[] field = line.split(" ", 6);
    String point =
        OCTAL
            .matcher(field[4])
            .replaceAll(
                code ->
                    Matcher.quoteReplacement(
                        Character.toString(Integer.parseInt(code.group(1), 8))));
    String type = line.substring(line.indexOf(" - ") + 3).split(" ", 2)[0];
    return new Entry(field[0], field[1], new String(point.getBytes(ISO_8859_1), UTF_8), type);
  }

  /**
   * The mount that a lookup of the path ends in, or null if the table does not show it. As in the
   * kernel's lookup, a mount hides those at or below its mount point that are not mounted on it.
   */
  @Nullable Entry containing(String path) {
    List<Entry> above = entries.stream().filter(entry -> contains(entry.point, path)).toList();
    Set<String> ids = above.stream().map(Entry::id).collect(Collectors.toSet());
    Entry found = null;
    Entry next =
        first(above.stream().filter(e -> e.parent.equals(e.id) || !ids.contains(e.parent)));
    while (next != null) {
      found = next;
      String id = next.id;
      next = first(above.stream().filter(e -> e.parent.equals(id) && !e.id.equals(id)));
    }
    return found;
  }

  /** The mounts below the path that no other one hides. */
  Stream<Entry> below(String path) {
    return entries.stream()
        .filter(entry -> contains(path, entry.point) && !entry.point.equals(path))
        .filter(entry -> entry.equals(containing(entry.point)));
  }

  private static @Nullable Entry first(Stream<Entry> siblings) {
    return siblings.min(Comparator.comparingInt(entry -> entry.point.length())).orElse(null);
  }

  private static boolean contains(String directory, String path) {
    return directory.equals("/") || path.equals(directory) || path.startsWith(directory + "/");
  }
}
