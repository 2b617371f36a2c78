package io.meshd.api.template;

import java.nio.charset.StandardCharsets;

/** An error in a template. Its message is Go's, for a template without a name. */
public final class TemplateException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final int line;
  private final String explanation;

  private TemplateException(String message, int line, String explanation) {
    super("template: :" + message);
    this.line = line;
    this.explanation = explanation;
  }

  static TemplateException syntax(String source, int position, String reason) {
    int line = line(source, position);
    return new TemplateException(line + ": " + reason, line, reason);
  }

  /** {@code definition} is the name of the running {@code define}, or empty. */
  static TemplateException execution(
      String source, String definition, TemplateNode.Place place, String reason) {
    int position = place.position();
    int line = line(source, position);
    String before = source.substring(source.lastIndexOf('\n', position - 1) + 1, position);
    int column = before.getBytes(StandardCharsets.UTF_8).length;
    return new TemplateException(
        "%d:%d: executing %s at <%s>: %s"
            .formatted(line, column, GoLiterals.quote(definition), place.text(), reason),
        line,
        reason);
  }

  /** Returns this error with a more helpful explanation than Go's, and the place of its cause. */
  TemplateException explained(String source, int position, String text) {
    String message = String.valueOf(getMessage()).substring("template: :".length());
    return new TemplateException(message, line(source, position), text);
  }

  static int line(String source, int position) {
    return 1 + (int) source.chars().limit(position).filter(c -> c == '\n').count();
  }

  /** Returns the line to correct, from 1. For an unclosed action or block, that is its first. */
  public int line() {
    return line;
  }

  /** Returns what is wrong, without the position. It may quote the template. */
  public String explanation() {
    return explanation;
  }
}
