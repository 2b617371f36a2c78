package io.meshd.cli.format;

import io.meshd.api.PlainText;
import io.meshd.api.template.FunctionArguments;
import io.meshd.api.template.TemplateDialect;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells a template's own control characters, such as colours, from those of its values. While it
 * runs, Unicode's 32 noncharacters stand in for its own.
 */
record OwnControls(TemplateDialect dialect) implements TemplateDialect {
  private static final char FIRST_STAND_IN = 0xfdd0;
  private static final Pattern CONTROL = Pattern.compile("[\\x00-\\x08\\x0b-\\x1f]");
  private static final Pattern STAND_IN = Pattern.compile("[\\x{fdd0}-\\x{fdef}]");

  /** The output of {@code run}, with the control characters of the values escaped. */
  String escapeValues(Function<TemplateDialect, String> run) {
    String plain = run.apply(dialect);
    if (STAND_IN.matcher(plain).find()) {
      return PlainText.lines(plain);
    }
    return shift(STAND_IN, PlainText.lines(run.apply(this)), -FIRST_STAND_IN);
  }

  private static String shift(Pattern which, String text, int by) {
    return which
        .matcher(text)
        .replaceAll(found -> Character.toString(found.group().charAt(0) + by));
  }

  @Override
  public String literal(String text) {
    return shift(CONTROL, text, FIRST_STAND_IN);
  }

  @Override
  public Set<String> functions() {
    return dialect.functions();
  }

  @Override
  public @Nullable Object call(String function, FunctionArguments arguments) {
    return dialect.call(function, arguments);
  }

  @Override
  public @Nullable Object field(@Nullable Object of, List<String> path) {
    return dialect.field(of, path);
  }
}
