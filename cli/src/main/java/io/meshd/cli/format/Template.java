package io.meshd.cli.format;

import io.meshd.cli.format.TemplateNode.Base;
import io.meshd.cli.format.TemplateNode.Command;
import io.meshd.cli.format.TemplateNode.Operand;
import io.meshd.cli.format.TemplateNode.Pipeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Implements Go's text/template as far as {@code --format} needs it: fields, variables, pipelines,
 * if, with, range, and Docker's functions ({@link TemplateFunctions}). Values are records of the
 * API, rows of a listing, and plain JSON (maps, lists, strings, numbers).
 *
 * <p>What every table needs is done without {@code switch} over types: the JVM generates classes
 * for each of these at its first run, which takes as long as ten tables.
 */
public final class Template {
  private final String source;
  private final List<TemplateNode> nodes;

  /** Whether a key that a map lacks is an error; if not, it prints {@code <no value>}. */
  private final boolean strict;

  /** Whether this template prints the headings of a table, see {@link #headings}. */
  private final boolean heading;

  private Template(String source, List<TemplateNode> nodes, boolean strict, boolean heading) {
    this.source = source;
    this.nodes = nodes;
    this.strict = strict;
    this.heading = heading;
  }

  /**
   * @throws TemplateFailure if the text is not a template
   */
  public static Template parse(String source) {
    return new Template(source, new TemplateParser(source).parse(), false, false);
  }

  /** Returns this template for plain JSON, whose maps stand for structs: no key may be missing. */
  public Template strict() {
    return new Template(source, nodes, true, false);
  }

  /**
   * @throws TemplateFailure if a field is missing, or an argument does not fit its function
   */
  public String execute(@Nullable Object dot) {
    StringBuilder out = new StringBuilder();
    write(dot, out);
    return out.toString();
  }

  /**
   * Returns the headings of a table whose rows this template formats. As in Docker, functions that
   * change a text leave the headings as they are. A function that fails ends the line of headings,
   * and the rows follow.
   *
   * @param names the headings by field; a field without a heading gets an empty one
   */
  String headings(Row names) {
    StringBuilder out = new StringBuilder();
    try {
      new Template(source, nodes, false, true).write(names, out);
    } catch (TemplateFailure _) {
      // The line ends before the function that failed.
    }
    return out.toString();
  }

  private void write(@Nullable Object dot, StringBuilder out) {
    TemplateVariables variables = new TemplateVariables(null);
    variables.declare("$", dot);
    var _ = walk(nodes, dot, variables, out);
  }

  /** Writes nodes up to a jump, which it returns, or all of them and returns null. */
  private TemplateNode.@Nullable Jump walk(
      List<TemplateNode> list,
      @Nullable Object dot,
      TemplateVariables variables,
      StringBuilder out) {
    for (TemplateNode node : list) {
      if (node instanceof TemplateNode.Text text) {
        out.append(text.text());
      } else if (node instanceof TemplateNode.Action action) {
        Object value = bound(action.pipeline(), dot, variables);
        if (action.pipeline().variables().isEmpty()) {
          out.append(GoValues.print(value));
        }
      } else {
        TemplateNode.Jump jump =
            node instanceof TemplateNode.Jump here
                ? here
                : block((TemplateNode.Block) node, dot, variables, out);
        if (jump != null) {
          return jump;
        }
      }
    }
    return null;
  }

  private TemplateNode.@Nullable Jump block(
      TemplateNode.Block block,
      @Nullable Object dot,
      TemplateVariables variables,
      StringBuilder out) {
    return switch (block) {
      case TemplateNode.If choice -> {
        TemplateVariables scope = new TemplateVariables(variables);
        Object value = bound(choice.condition(), dot, scope);
        yield walk(GoValues.truth(value) ? choice.then() : choice.otherwise(), dot, scope, out);
      }
      case TemplateNode.With with -> {
        TemplateVariables scope = new TemplateVariables(variables);
        Object value = bound(with.value(), dot, scope);
        boolean isTrue = GoValues.truth(value);
        yield walk(isTrue ? with.then() : with.otherwise(), isTrue ? value : dot, scope, out);
      }
      case TemplateNode.Range range -> range(range, dot, variables, out);
    };
  }

  /** Evaluates a pipeline, and sets the variable that it names, if there is one. */
  private @Nullable Object bound(
      Pipeline pipeline, @Nullable Object dot, TemplateVariables variables) {
    Object value = pipeline(pipeline, dot, variables);
    if (!pipeline.variables().isEmpty()) {
      set(pipeline, pipeline.variables().getFirst(), value, variables);
    }
    return value;
  }

  /** Gives a value to one of the variables that the pipeline declares or assigns. */
  private void set(
      Pipeline pipeline, String name, @Nullable Object value, TemplateVariables variables) {
    if (!pipeline.assigns()) {
      variables.declare(name, value);
    } else if (!variables.assign(name, value)) {
      throw fail(
          pipeline.commands().getFirst().operands().getFirst(), "undefined variable: " + name);
    }
  }

  private TemplateNode.@Nullable Jump range(
      TemplateNode.Range range,
      @Nullable Object dot,
      TemplateVariables variables,
      StringBuilder out) {
    Object values = pipeline(range.values(), dot, variables);
    List<Map.Entry<Object, @Nullable Object>> entries = new ArrayList<>();
    if (values instanceof List<?> list) {
      for (int i = 0; i < list.size(); i++) {
        entries.add(entry((long) i, list.get(i)));
      }
    } else if (values instanceof Map<?, ?> map) {
      Map<String, @Nullable Object> sorted = new TreeMap<>();
      map.forEach((key, value) -> sorted.put(String.valueOf(key), value));
      sorted.forEach((key, value) -> entries.add(entry(key, value)));
    } else if (values != null && !(values instanceof GoValues.Nil)) {
      throw fail(
          range.values().commands().getFirst().operands().getFirst(),
          "range can't iterate over " + GoValues.print(values));
    }
    if (entries.isEmpty()) {
      return walk(range.otherwise(), dot, new TemplateVariables(variables), out);
    }
    List<String> names = range.values().variables();
    for (Map.Entry<Object, @Nullable Object> entry : entries) {
      TemplateVariables scope = new TemplateVariables(variables);
      if (names.size() == 2) {
        set(range.values(), names.getFirst(), entry.getKey(), scope);
      }
      if (!names.isEmpty()) {
        set(range.values(), names.getLast(), entry.getValue(), scope);
      }
      TemplateNode.Jump jump = walk(range.body(), entry.getValue(), scope, out);
      if (jump != null && jump.ends()) {
        break;
      }
    }
    return null;
  }

  private static Map.Entry<Object, @Nullable Object> entry(Object key, @Nullable Object value) {
    return new java.util.AbstractMap.SimpleImmutableEntry<>(key, value);
  }

  private @Nullable Object pipeline(
      Pipeline pipeline, @Nullable Object dot, TemplateVariables variables) {
    Object value = null;
    boolean piped = false;
    for (Command command : pipeline.commands()) {
      value = command(command, dot, variables, piped, value);
      piped = true;
    }
    return value;
  }

  private @Nullable Object command(
      Command command,
      @Nullable Object dot,
      TemplateVariables variables,
      boolean piped,
      @Nullable Object last) {
    Operand first = command.operands().getFirst();
    UnaryOperator<String> label = label(first, dot);
    if (label == null && !(first instanceof Operand.Function)) {
      if (command.operands().size() > 1 || piped) {
        throw fail(first, "can't give argument to non-function " + text(first));
      }
      return operand(first, dot, variables);
    }
    List<@Nullable Object> arguments = new ArrayList<>();
    for (Operand operand : command.operands().subList(1, command.operands().size())) {
      Object value = operand(operand, dot, variables);
      if (decides(first, value)) {
        return value;
      }
      arguments.add(value);
    }
    if (piped) {
      arguments.add(last);
    }
    if (label == null) {
      return call((Operand.Function) first, arguments);
    }
    if (arguments.size() != 1) {
      throw fail(
          first, "wrong number of args for Label: want 1 got %d".formatted(arguments.size()));
    }
    return label.apply(GoValues.print(arguments.getFirst()));
  }

  /** Whether {@code and} or {@code or} looks at no further argument: later ones may have errors. */
  private static boolean decides(Operand function, @Nullable Object argument) {
    return function instanceof Operand.Function called
        && ((called.name().equals("and") && !GoValues.truth(argument))
            || (called.name().equals("or") && GoValues.truth(argument)));
  }

  /**
   * Returns what {@code .Label "name"} of a row calls, the only method that templates have; null
   * for any other operand.
   */
  private static @Nullable UnaryOperator<String> label(Operand operand, @Nullable Object dot) {
    return operand instanceof Operand.Path path
            && path.base() == null
            && path.fields().size() == 1
            && path.fields().getFirst().equals("Label")
            && dot instanceof Row row
        ? row.label()
        : null;
  }

  private @Nullable Object call(Operand.Function function, List<@Nullable Object> arguments) {
    if (heading
        && TemplateFunctions.OF_TEXT.contains(function.name())
        && !arguments.isEmpty()
        && arguments.getFirst() instanceof String name) {
      return name;
    }
    try {
      return TemplateFunctions.call(function.name(), arguments);
    } catch (IllegalArgumentException e) {
      throw fail(function, String.valueOf(e.getMessage()));
    }
  }

  private @Nullable Object operand(
      Operand operand, @Nullable Object dot, TemplateVariables variables) {
    if (operand instanceof Operand.Path path) {
      Base base = path.base();
      return fields(path, base == null ? dot : base(path, base, dot, variables));
    }
    return operand instanceof Operand.Function function
        ? call(function, List.of())
        : ((Operand.Literal) operand).value();
  }

  private @Nullable Object base(
      Operand.Path path, Base base, @Nullable Object dot, TemplateVariables variables) {
    return switch (base) {
      case Base.Inner inner -> pipeline(inner.pipeline(), dot, variables);
      case Base.Variable variable -> {
        if (!variables.contains(variable.name())) {
          throw TemplateFailure.parse(
              source, path.position(), "undefined variable \"%s\"".formatted(variable.name()));
        }
        yield variables.get(variable.name());
      }
    };
  }

  private @Nullable Object fields(Operand.Path path, @Nullable Object base) {
    Object value = base;
    try {
      for (String field : path.fields()) {
        value = GoValues.field(value, field, strict);
      }
    } catch (IllegalArgumentException e) {
      if (heading) {
        return "";
      }
      throw fail(path, String.valueOf(e.getMessage()));
    }
    return value;
  }

  private static String text(Operand operand) {
    return switch (operand) {
      case Operand.Literal literal -> GoValues.print(literal.value());
      case Operand.Function function -> function.name();
      case Operand.Path path -> path.text();
    };
  }

  private TemplateFailure fail(Operand operand, String why) {
    return TemplateFailure.execute(source, operand.position(), text(operand), why);
  }
}
