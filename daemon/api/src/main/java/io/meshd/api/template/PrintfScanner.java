package io.meshd.api.template;

import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds the directives in a printf format and gives each its arguments. */
final class PrintfScanner {
  /** Groups: flags; index and width; index and precision; index and verb. */
  private static final Pattern DIRECTIVE =
      Pattern.compile(
          "%([-+# 0]*)(?:(?:\\[(\\d{1,6})])?(\\*|\\d{1,6}))?"
              + "(?:\\.(?:\\[(\\d{1,6})])?(\\*|\\d{0,6}))?(?:\\[(\\d{1,6})])?(.)?",
          Pattern.DOTALL);

  /** Go's limit for a width or precision that is an argument. */
  private static final int MAX_WIDTH = 1_000_000;

  private final List<@Nullable Object> arguments;
  private final StringBuilder out = new StringBuilder();
  private int next;

  /** Whether any directive had an index such as {@code [2]}; then arguments may stay unused. */
  private boolean indexed;

  private boolean badIndex;

  PrintfScanner(List<@Nullable Object> arguments) {
    this.arguments = arguments;
  }

  String format(String format) {
    Matcher directive = DIRECTIVE.matcher(format);
    while (directive.find()) {
      directive.appendReplacement(out, "");
      append(directive);
      GoValues.checkLength(out.length());
    }
    directive.appendTail(out);
    if (!indexed && next < arguments.size()) {
      StringJoiner extra = new StringJoiner(", ", "%!(EXTRA ", ")");
      for (Object value : arguments.subList(next, arguments.size())) {
        extra.add(value == null ? "<nil>" : GoValues.typeName(value) + "=" + GoValues.text(value));
      }
      out.append(extra);
    }
    return out.toString();
  }

  private void append(Matcher directive) {
    badIndex = false;
    select(directive.group(2));
    int width = number(directive.group(3), 0, "%!(BADWIDTH)");
    select(directive.group(4));
    int precision = number(directive.group(5), -1, "%!(BADPREC)");
    select(directive.group(6));
    String flags = directive.group(1) + (width < 0 ? "-" : "");
    String verb = directive.group(7);
    if (verb == null || verb.equals("%")) {
      out.append(verb == null ? "%!(NOVERB)" : "%");
    } else if (badIndex || next >= arguments.size()) {
      out.append("%!").append(verb).append(badIndex ? "(BADINDEX)" : "(MISSING)");
    } else {
      GoFormat format = new GoFormat(flags, Math.abs(width), precision, verb.charAt(0));
      out.append(format.format(arguments.get(next++)));
    }
  }

  private void select(@Nullable String index) {
    if (index != null) {
      int position = Integer.parseInt(index) - 1;
      indexed = true;
      badIndex |= position < 0 || position >= arguments.size();
      next = badIndex ? next : position;
    }
  }

  /** Returns a width or precision, which a star takes from the arguments. */
  private int number(@Nullable String text, int absent, String error) {
    if (!"*".equals(text)) {
      return text == null ? absent : Integer.parseInt("0" + text);
    }
    if (next < arguments.size()
        && arguments.get(next++) instanceof Long given
        && given >= -MAX_WIDTH
        && given <= MAX_WIDTH) {
      return given.intValue();
    }
    out.append(error);
    return absent;
  }
}
