package io.meshd.cli.format;

import io.meshd.api.template.GoTemplate;
import io.meshd.api.template.TemplateException;
import org.jspecify.annotations.Nullable;

/**
 * The Go template of a {@code --format} flag. Its data is a record of the API, a row of a listing,
 * or plain JSON (maps, lists, strings, numbers).
 */
public final class Template {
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

  /** Returns this template for plain JSON, whose maps stand for structs: no key may be missing. */
  public Template strict() {
    return new Template(parsed, FormatDialect.STRICT);
  }

  /**
   * @throws TemplateFailure if a field is missing, or an argument does not fit its function
   */
  public String execute(@Nullable Object data) {
    StringBuilder out = new StringBuilder();
    try {
      parsed.execute(RecordValue.wrap(data), dialect, out);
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
