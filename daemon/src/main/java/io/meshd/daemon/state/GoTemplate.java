package io.meshd.daemon.state;

import java.util.AbstractMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A template in Go's text/template language, as Swarm has it in task specs, secrets and configs.
 * All of its actions are here, and its functions but {@code call} and {@code js}. Mistakes throw
 * IllegalArgumentException with a message for the user.
 */
final class GoTemplate {
  /** Plain text or one action in double braces. */
  sealed interface Part {
    record Text(String text) implements Part {}

    record Value(Term term) implements Part {}

    /** {@code $x := 1}, or {@code $x = 1} where {@code declares} is false. */
    record Assignment(String variable, boolean declares, Term value) implements Part {}

    /** An {@code if} or {@code with}; the value of the latter is the dot in {@code then}. */
    record Choice(
        @Nullable String variable,
        Term condition,
        boolean with,
        List<Part> then,
        List<Part> otherwise)
        implements Part {}

    /** {@code range $key, $value := of}. */
    record Loop(
        @Nullable String key,
        @Nullable String value,
        Term of,
        List<Part> body,
        List<Part> otherwise)
        implements Part {}

    /** {@code break}, or {@code continue} where {@code ends} is false. */
    record Jump(boolean ends) implements Part {}

    /** {@code template "name" argument}. */
    record Use(String name, @Nullable Term argument) implements Part {}

    /** An action with the number of its line, for messages. */
    record Placed(int line, Part part) implements Part {}
  }

  /** An expression with a value. */
  sealed interface Term {
    record Constant(Object value) implements Term {}

    /**
     * Fields of the dot or of a variable; without names, the whole of it.
     *
     * @param variable null for the dot, {@code $} for all data
     */
    record Field(@Nullable String variable, List<String> names) implements Term {}

    record Call(String function, List<Term> arguments) implements Term {}
  }

  /** Data with fixed fields, which Go prints in their order: {@code {x86_64 linux}}. */
  record Struct(SequencedMap<String, Object> fields) {}

  /** Labels that are all known when a template is checked, so that a missing one is a mistake. */
  static final class KnownLabels extends AbstractMap<String, String> {
    private final Map<String, String> labels;

    KnownLabels(Map<String, String> labels) {
      this.labels = labels;
    }

    @Override
    public Set<Entry<String, String>> entrySet() {
      return labels.entrySet();
    }
  }

  /** A mistake and where it is. */
  static final class Mistake extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;
    private final int line;

    Mistake(int line, String message) {
      super(message);
      this.line = line;
    }

    /** Number of the line, from 1. */
    int line() {
      return line;
    }
  }

  private final List<Part> parts;
  private final Map<String, List<Part>> definitions;

  GoTemplate(String text) {
    GoTemplateReader reader = new GoTemplateReader(text);
    parts = reader.read();
    definitions = reader.definitions();
  }

  /**
   * @param texts what functions such as {@code secret} look up, by the function's name
   */
  String fill(Struct data, Map<String, ? extends Map<String, String>> texts) {
    return new GoTemplateRun(definitions, data, texts, false).run(parts);
  }

  /**
   * Fills every branch, to find mistakes in seldom taken ones too.
   *
   * @param functions that look up texts; each finds everything
   * @return the names that the template reads as fields of {@link KnownLabels} and are not there
   */
  Set<String> check(Struct data, List<String> functions) {
    Map<String, Map<String, String>> texts = new HashMap<>();
    functions.forEach(function -> texts.put(function, Map.of()));
    GoTemplateRun run = new GoTemplateRun(definitions, data, texts, true);
    var _ = run.run(parts);
    return run.missingLabels();
  }
}
