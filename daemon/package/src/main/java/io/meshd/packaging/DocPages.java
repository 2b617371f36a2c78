package io.meshd.packaging;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the README and the pages of docs/ for the tests of this module and of test-cluster. The
 * opening line of a {@code ```} block says what the block is:
 *
 * <ul>
 *   <li>no word: a session, typed by {@code DocSessionsTest}. A line with a prompt ({@code n1# },
 *       {@code client# }) is a command; the lines below it are its answer.
 *   <li>{@code sh}: commands for a place other than the nodes of test-cluster. {@code
 *       DocumentationTest} lists which test types them.
 *   <li>{@code text}, {@code yaml} and others: to read, not to type.
 * </ul>
 */
public final class DocPages {
  static final String SESSION = "";
  public static final String SHELL = "sh";

  public static final Path ROOT = root();
  private static final Pattern PROMPT = Pattern.compile("(n[1-3]|client)# (.*)");

  private static final Pattern CODE = Pattern.compile("`([^`]+)`");

  private DocPages() {}

  /** Tests run in their module's directory. */
  private static Path root() {
    Path directory = Path.of("").toAbsolutePath();
    while (!Files.exists(directory.resolve("mvnw"))) {
      directory = Objects.requireNonNull(directory.getParent(), "not inside the project");
    }
    return directory;
  }

  /**
   * A block between {@code ```}.
   *
   * @param page its path from the root of the project
   * @param line number of the opening line
   */
  public record Block(String page, int line, String kind, List<String> lines) {
    String place() {
      return page + ":" + line;
    }
  }

  /**
   * A command of a session and the answer that the page shows.
   *
   * @param place page and line, for messages
   */
  public record Step(String place, String node, String command, List<String> answer) {}

  /** Paths of all pages: the README, then those below docs/ by file name. */
  public static List<String> all() {
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      return Stream.concat(
              Stream.of("README.md"),
              files
                  .sorted(Comparator.comparing(Path::getFileName))
                  .map(file -> ROOT.relativize(file).toString())
                  .filter(page -> page.endsWith(".md")))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The project's Java files, by the names of their classes. */
  static Map<String, Path> sources() throws IOException {
    Map<String, Path> all = new HashMap<>();
    addSources(ROOT, all);
    return all;
  }

  /** Skips the directories of builds and of running clusters, whose files come and go meanwhile. */
  private static void addSources(Path directory, Map<String, Path> all) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        if (name.endsWith(".java")) {
          all.put(name.replace(".java", ""), file);
        } else if (!name.startsWith(".") && !name.equals("target") && Files.isDirectory(file)) {
          addSources(file, all);
        }
      }
    }
  }

  public static List<String> lines(String page) {
    try {
      return Files.readAllLines(ROOT.resolve(page));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static List<Block> blocks(String page) {
    List<Block> blocks = new ArrayList<>();
    Block open = null;
    int number = 0;
    for (String line : lines(page)) {
      number++;
      if (!line.startsWith("```")) {
        if (open != null) {
          open.lines().add(line);
        }
      } else if (open != null) {
        blocks.add(open);
        open = null;
      } else {
        open = new Block(page, number, line.substring(3).strip(), new ArrayList<>());
      }
    }
    if (open != null) {
      throw new AssertionError(open.place() + " is not closed");
    }
    return blocks;
  }

  /** The text of the page's first block of this kind, such as {@code yaml}. */
  public static String example(String page, String kind) {
    return blocks(page).stream()
        .filter(block -> block.kind().equals(kind))
        .map(block -> String.join("\n", block.lines()) + "\n")
        .findFirst()
        .orElseThrow();
  }

  /** The lines of the page's first block that contains the text. */
  public static List<String> blockWith(String page, String text) {
    return blocks(page).stream()
        .map(Block::lines)
        .filter(lines -> lines.stream().anyMatch(line -> line.contains(text)))
        .findFirst()
        .orElseThrow();
  }

  /** Whether the line has a prompt and a command. */
  static boolean prompted(String line) {
    return PROMPT.matcher(line).matches();
  }

  /** The commands of all sessions of a page, in order. */
  public static List<Step> steps(String page) {
    return blocks(page).stream()
        .filter(block -> block.kind().equals(SESSION))
        .flatMap(block -> steps(block).stream())
        .toList();
  }

  /** The commands of a block that begins with a prompt. */
  public static List<Step> steps(Block block) {
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < block.lines().size(); i++) {
      String line = block.lines().get(i);
      Matcher prompt = PROMPT.matcher(line);
      if (prompt.matches()) {
        String place = block.page() + ":" + (block.line() + 1 + i);
        steps.add(new Step(place, prompt.group(1), prompt.group(2), new ArrayList<>()));
      } else if (!line.isBlank() || !steps.getLast().answer().isEmpty()) {
        steps.getLast().answer().add(line.strip());
      }
    }
    return steps;
  }

  /** The texts between backticks in the table column with this heading. */
  public static List<String> quotes(String page, String heading) {
    List<String> quotes = new ArrayList<>();
    int column = -1;
    for (String line : lines(page)) {
      List<String> cells = Stream.of(line.split("\\|", -1)).map(String::strip).toList();
      column = cells.contains(heading) ? cells.indexOf(heading) : line.isEmpty() ? -1 : column;
      if (column > 0 && column < cells.size() && !cells.get(column).equals(heading)) {
        CODE.matcher(cells.get(column)).results().forEach(code -> quotes.add(code.group(1)));
      }
    }
    return quotes;
  }
}
