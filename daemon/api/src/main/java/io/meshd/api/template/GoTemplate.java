package io.meshd.api.template;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A parsed template in Go's <a href="https://pkg.go.dev/text/template">text/template</a> language.
 * It has all of Go's actions, and its functions except {@code call} and {@code js}. {@link
 * GoValues} lists the types of its data. Every method throws {@link TemplateException} for an error
 * in the template.
 *
 * <p>It accepts a few things that Go refuses, because released versions did: hyphens in field
 * names, operands without a space between them, spaces around a comment, {@code else with} after
 * {@code if}, nested or repeated definitions, and comparing an integer with a float.
 */
public final class GoTemplate {
  final String source;
  final List<TemplateNode> nodes;
  final Map<String, List<TemplateNode>> definitions;

  /** Parses a template. Only the syntax and the function names of the dialect matter here. */
  public GoTemplate(String source, TemplateDialect dialect) {
    TemplateParser parser = new TemplateParser(source, dialect);
    this.source = source;
    this.nodes = parser.parse();
    this.definitions = parser.definitions();
  }

  /** Appends the result to {@code out}, which keeps the partial output after an error. */
  public void execute(@Nullable Object data, TemplateDialect dialect, StringBuilder out) {
    new TemplateRun(this, dialect, out).run(data);
  }

  /**
   * Executes every branch with sample data, to find errors in rarely taken ones too.
   *
   * @param known the one map in the sample whose real content is known; compared by identity
   * @return the keys that the template reads as fields of that map and that it lacks, except in
   *     branches that the map's content rules out
   */
  public Set<String> check(Object sample, TemplateDialect dialect, Map<String, String> known) {
    TemplateCheck check = new TemplateCheck(this, dialect, known);
    check.run(sample);
    return check.missingKeys();
  }
}
