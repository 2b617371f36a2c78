package io.meshd.cli.grammar;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One {@code --env}: {@code K=V}, or {@code K} for the variable's value in this process. */
public record EnvSpec(String text) {
  public static EnvSpec parse(String text) {
    if (text.isEmpty() || text.charAt(0) == '=') {
      throw new IllegalArgumentException("invalid environment variable: " + text);
    }
    if (text.indexOf('=') >= 0) {
      return new EnvSpec(text);
    }
    String value = UserEnvironment.get().get(text);
    return new EnvSpec(value == null ? text : text + "=" + value);
  }

  public String key() {
    int equals = text.indexOf('=');
    return equals < 0 ? text : text.substring(0, equals);
  }

  /**
   * Reads an {@code --env-file}. Skips comments and empty lines, expands nothing.
   *
   * @throws Failure with the number of a line that is no variable
   */
  public static List<EnvSpec> readFile(String file) {
    List<String> lines;
    try {
      // Latin-1 keeps all bytes. Each line is decoded later, so that an error can name it.
      lines = Files.readAllLines(Path.of(file), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      throw new Failure(FileErrors.text(file, e));
    }
    List<EnvSpec> found = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      try {
        EnvSpec variable = parseLine(decode(lines.get(i)));
        if (variable != null) {
          found.add(variable);
        }
      } catch (IllegalArgumentException e) {
        throw new Failure(
            "invalid env file (%s), line %d: %s".formatted(file, i + 1, e.getMessage()));
      }
    }
    return found;
  }

  private static String decode(String bytes) {
    ByteBuffer line = ByteBuffer.wrap(bytes.getBytes(StandardCharsets.ISO_8859_1));
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(line).toString();
    } catch (CharacterCodingException _) {
      throw new IllegalArgumentException("not valid UTF-8");
    }
  }

  /** Returns null for a line without a variable, and for a variable that this process lacks. */
  private static @Nullable EnvSpec parseLine(String line) {
    // Editors of Windows begin a file with a byte order mark.
    String trimmed = line.replaceFirst("^\uFEFF", "").stripLeading();
    if (trimmed.isEmpty() || trimmed.charAt(0) == '#') {
      return null;
    }
    int equals = trimmed.indexOf('=');
    String key = equals < 0 ? trimmed : trimmed.substring(0, equals);
    if (key.isEmpty()) {
      throw new IllegalArgumentException("no variable name");
    }
    if (key.chars().anyMatch(Character::isWhitespace)) {
      throw new IllegalArgumentException("variable '%s' contains whitespaces".formatted(key));
    }
    return equals >= 0 || UserEnvironment.get().get(key) != null ? parse(trimmed) : null;
  }
}
