package io.meshd.cli.format;

import io.meshd.api.template.GoTemplate;
import io.meshd.api.template.TemplateDialect;
import io.meshd.api.template.TemplateException;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The Go template of a {@code --format} flag. Its data is a record of the API, a row of a listing,
 * or plain JSON (maps, lists, strings, numbers).
 */
public final class Template {
  /** A control character other than tab and line feed, or Go's escape for one. */
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}&&[^\t\n]]|\\\\[0xuabfrv]");

  private static final ScopedValue<Boolean> ESCAPES_VALUES = ScopedValue.newInstance();

  private final boolean escapesValues = ESCAPES_VALUES.isBound();
  private final GoTemplate parsed;
  private final FormatDialect dialect;

  private Template(GoTemplate parsed, FormatDialect dialect) {
    this.parsed = parsed;
    this.dialect = dialect;
  }

  /**
   * @throws TemplateFailure if the text is not a template
   */
  public static Template parse(String source) {
    try {
      return new Template(new GoTemplate(source, FormatDialect.DEFAULT), FormatDialect.DEFAULT);
    } catch (TemplateException e) {
      throw new TemplateFailure(e);
    }
  }

  /** Whether the template may control a terminal on purpose. */
  public static boolean hasControls(String source) {
    return CONTROL.matcher(source).find();
  }

  /** Runs a command whose output is not escaped, so that its templates must escape their values. */
  public static int escapingValues(IntSupplier command) {
    return ScopedValue.where(ESCAPES_VALUES, true).call(command::getAsInt);
  }

  /** Returns this template for plain JSON, whose maps stand for structs: no key may be missing. */
  public Template strict() {
    return new Template(parsed, FormatDialect.STRICT);
  }

  /**
   * @throws TemplateFailure if a field is missing, or an argument does not fit its function
   */
  public String execute(@Nullable Object data) {
    return escapesValues
        ? new OwnControls(dialect).escapeValues(with -> execute(data, with))
        : execute(data, dialect);
  }

  private String execute(@Nullable Object data, TemplateDialect with) {
    StringBuilder out = new StringBuilder();
    try {
      parsed.execute(RecordValue.wrap(data), with, out);
    } catch (TemplateException e) {
      throw new TemplateFailure(e);
    }
    return out.toString();
  }

  /**
   * Returns the headings of a table whose rows this template formats.
   *
   * @param names the headings by field
   */
  String headings(Row names) {
    StringBuilder out = new StringBuilder();
    try {
      parsed.execute(names, FormatDialect.HEADINGS, out);
    } catch (TemplateException _) {
      // As in Docker, the line ends before the function that failed, and the rows follow.
    }
    return out.toString();
  }
}
