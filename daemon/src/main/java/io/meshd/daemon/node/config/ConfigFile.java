package io.meshd.daemon.node.config;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads meshd.yaml: one map of known keys to plain values, or to lists of them.
 *
 * <p>Every line that begins with {@code KEY:} starts an entry, and the YAML parser reads one entry
 * at a time. So an error names the line of the mistake, and no entry becomes part of the value
 * above it. Blanks and tabs around keys have no meaning, as the map has one level.
 */
final class ConfigFile {
  /** Characters that look like a blank or nothing: tabs, no-break spaces, byte-order marks. */
  private static final String BLANK = "[\\s\\p{Z}\\p{Cf}]";

  private static final Pattern ENTRY =
      Pattern.compile(BLANK + "*([\"']?)([A-Za-z][\\w-]*)\\1" + BLANK + "*:(.*)");
  private static final Pattern IGNORED = Pattern.compile(BLANK + "*(#.*|%YAML .*)?");
  private static final Pattern MARKER = Pattern.compile("(---|\\.\\.\\.)" + BLANK + "*(#.*)?");

  /** The space between a quoted value and a comment; the parser accepts no tab there. */
  private static final Pattern BEFORE_COMMENT = Pattern.compile("(?<=[\"'])" + BLANK + "+#");

  /** A value that YAML reads as written. Most files need no parser then, which loads slowly. */
  private static final Pattern PLAIN =
      Pattern.compile("(?!(?i:null)\\b)([A-Za-z0-9/](?:[\\w./:-]*[\\w/])?)(" + BLANK + "+#.*)?");

  private static final Pattern OUTER_BLANKS = Pattern.compile("^" + BLANK + "+|" + BLANK + "+$");

  /** First characters of values that may continue on the next lines. */
  private static final String MULTILINE_START = "#\"'|>&!";

  private static final int SHOWN = 60;

  private final Path file;
  private final Map<ConfigKey, Value> values = new EnumMap<>(ConfigKey.class);
  private final Map<ConfigKey, Integer> lines = new EnumMap<>(ConfigKey.class);

  /** The entry that is being collected, and its first line's number; 0 before the first entry. */
  private final StringBuilder entry = new StringBuilder();

  private int begin;

  /** Whether the next line may continue the entry. */
  private boolean open;

  /** Whether the entry's key takes a list, whose lines need no indentation. */
  private boolean list;

  /** Whether the whole file is one map in braces, as JSON is. */
  private boolean braces;

  /** A value as written, and its place: "/etc/meshd/meshd.yaml line 3: data-dir". */
  record Value(String text, String origin) {}

  private ConfigFile(Path file) {
    this.file = file;
  }

  /** Reads the keys that the file sets; an empty file sets none. */
  static Map<ConfigKey, Value> read(Path file) throws StartupException {
    ConfigFile reading = new ConfigFile(file);
    reading.read(ConfigText.lines(file));
    return reading.values;
  }

  private void read(List<String> text) throws StartupException {
    int marker = 0;
    for (int i = 0; i < text.size(); i++) {
      String line = text.get(i);
      int number = i + 1;
      if (IGNORED.matcher(line).matches()) {
        continue;
      }
      if (MARKER.matcher(line).matches()) {
        marker = begin == 0 ? 0 : number;
        continue;
      }
      if (marker > 0) {
        throw error(marker, "only one YAML document is allowed: delete this separator");
      }
      take(line, number);
    }
    parse();
  }

  private void take(String line, int number) throws StartupException {
    Matcher found = ENTRY.matcher(line);
    if (!braces && found.matches()) {
      parse();
      String value = OUTER_BLANKS.matcher(found.group(3)).replaceAll("");
      begin = number;
      Matcher plain = PLAIN.matcher(value);
      if (plain.matches()) {
        open = false;
        put(key(found.group(2), number), number, plain.group(1));
        return;
      }
      list = ConfigKey.find(found.group(2)).filter(ConfigKey::isList).isPresent();
      open = list || value.isEmpty() || MULTILINE_START.indexOf(value.charAt(0)) >= 0;
      entry.append(found.group(2)).append(": ");
      entry.append(BEFORE_COMMENT.matcher(value).replaceAll(" #")).append('\n');
    } else if (begin == 0 && line.strip().startsWith("{")) {
      begin = number;
      braces = true;
      entry.append(line).append('\n');
    } else if (braces || (open && (list || Character.isWhitespace(line.charAt(0))))) {
      entry.append(line).append('\n');
    } else {
      throw error(number, "must be KEY: VALUE, not \"" + shown(line) + "\"");
    }
  }

  private static String shown(String line) {
    String text = line.strip();
    return text.length() <= SHOWN ? text : text.substring(0, SHOWN) + "...";
  }

  /** Parses the collected entry, if there is one. */
  private void parse() throws StartupException {
    if (entry.isEmpty()) {
      return;
    }
    try (YAMLParser parser = new YAMLFactory().createParser(entry.toString())) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String name = parser.currentName();
        int line = begin + parser.currentTokenLocation().getLineNr() - 1;
        ConfigKey key = key(name, line);
        boolean isList = parser.nextToken() == JsonToken.START_ARRAY && key.isList();
        put(key, line, isList ? items(parser, name, line) : value(parser, name, line));
      }
      if (parser.nextToken() != null) {
        throw error(begin, "unexpected text after the closing brace");
      }
    } catch (JsonProcessingException e) {
      throw error(
          begin,
          "invalid YAML ("
              + problem(e)
              + "); enclose values with special characters in matching quotation marks");
    } catch (IOException e) {
      throw error(begin, String.valueOf(e.getMessage()));
    }
    entry.setLength(0);
  }

  private ConfigKey key(String name, int line) throws StartupException {
    return ConfigKey.find(name)
        .orElseThrow(
            () ->
                error(line, "unknown key " + name + " (allowed are " + ConfigKey.allKeys() + ")"));
  }

  /** Reads a list, and joins its values with commas. */
  private String items(YAMLParser parser, String name, int line)
      throws IOException, StartupException {
    StringJoiner items = new StringJoiner(",");
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      items.add(value(parser, "an item of " + name, line));
    }
    return items.toString();
  }

  private String value(YAMLParser parser, String name, int line)
      throws IOException, StartupException {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.VALUE_NULL || (token.isScalarValue() && parser.getText().isEmpty())) {
      throw error(line, name + " has no value; delete this line to use the default");
    }
    if (!token.isScalarValue() || parser.isCurrentAlias()) {
      throw error(line, name + " must be a single value, not a list, map or alias");
    }
    return parser.getText();
  }

  private void put(ConfigKey key, int line, String text) throws StartupException {
    Integer before = lines.put(key, line);
    if (before != null) {
      throw error(line, key.key() + " is already set in line " + before);
    }
    values.put(key, new Value(text, file + " line " + line + ": " + key.key()));
  }

  /** The parser's message without its excerpts, which are indented. */
  private static String problem(JsonProcessingException e) {
    return e.getOriginalMessage()
        .lines()
        .filter(line -> !line.startsWith(" "))
        .collect(Collectors.joining(", "));
  }

  private StartupException error(int line, String sentence) {
    return new StartupException(file + " line " + line + ": " + sentence);
  }
}
