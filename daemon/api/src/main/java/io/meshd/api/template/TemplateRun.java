package io.meshd.api.template;

import io.meshd.api.template.TemplateNode.Binding;
import io.meshd.api.template.TemplateNode.Call;
import io.meshd.api.template.TemplateNode.Choice;
import io.meshd.api.template.TemplateNode.Constant;
import io.meshd.api.template.TemplateNode.Fields;
import io.meshd.api.template.TemplateNode.Include;
import io.meshd.api.template.TemplateNode.Jump;
import io.meshd.api.template.TemplateNode.Place;
import io.meshd.api.template.TemplateNode.Range;
import io.meshd.api.template.TemplateNode.Term;
import io.meshd.api.template.TemplateNode.Variable;
import java.util.AbstractMap.SimpleEntry;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Executes a template once, within limits: loops, recursion and large secrets can make a small
 * template use any amount of memory, stack and time.
 */
sealed class TemplateRun permits TemplateCheck {
  private static final int MAX_STEPS = 1_000_000;

  /** Nested {@code template} actions. */
  private static final int MAX_INCLUDES = 100;

  /** Nested blocks, counted across {@code template} actions. 900 overflow a stack of 512 KiB. */
  private static final int MAX_DEPTH = 500;

  /** Characters that all function calls return together; variables can keep them all. */
  private static final long MAX_COMPUTED = 4L * GoValues.MAX_LENGTH;

  private final GoTemplate template;
  private final TemplateDialect dialect;
  private final StringBuilder out;

  /** The variables in scope, the innermost last. */
  private List<Map.Entry<String, @Nullable Object>> variables = new ArrayList<>();

  /** The running definition and the last term that was evaluated, for error messages. */
  private String definition = "";

  private Place place = new Place(0, "");
  private int steps;
  private int includes;
  private int depth;
  private long computed;

  TemplateRun(GoTemplate template, TemplateDialect dialect, StringBuilder out) {
    this.template = template;
    this.dialect = dialect;
    this.out = out;
  }

  final void run(@Nullable Object data) {
    variables.add(new SimpleEntry<>("$", data));
    try {
      var _ = write(template.nodes, data);
    } catch (IllegalArgumentException e) {
      throw TemplateException.execution(
          template.source, definition, place, String.valueOf(e.getMessage()));
    }
  }

  /** Writes nodes up to a break or continue, which it returns. */
  final @Nullable Jump write(List<TemplateNode> nodes, @Nullable Object dot) {
    if (++depth > MAX_DEPTH) {
      throw new IllegalArgumentException("more than " + MAX_DEPTH + " nested actions");
    }
    int outer = variables.size();
    Jump jump = null;
    for (int i = 0; i < nodes.size() && jump == null; i++) {
      step();
      int before = variables.size();
      TemplateNode node = nodes.get(i);
      switch (node) {
        case TemplateNode.Text(String text) -> out.append(dialect.literal(text));
        case TemplateNode.Action(Term term) -> print(term, dot);
        case Choice choice -> jump = choose(choice, dot);
        case Range range -> jump = range(range, dot);
        case Include include -> include(include, dot);
        case Jump here -> jump = jump(here);
      }
      if (node instanceof Choice || node instanceof Range) {
        leaveScope(before);
      }
      GoValues.checkLength(out.length());
    }
    leaveScope(outer);
    depth--;
    return jump;
  }

  private void step() {
    if (++steps > MAX_STEPS) {
      throw new IllegalArgumentException("the template takes more than " + MAX_STEPS + " steps");
    }
  }

  private void leaveScope(int size) {
    variables.subList(size, variables.size()).clear();
  }

  private void print(Term term, @Nullable Object dot) {
    Object value = value(term, dot);
    if (term instanceof Constant && value == null) {
      throw new IllegalArgumentException("nil is not a command");
    }
    if (!(term instanceof Binding)) {
      out.append(GoValues.text(value));
    }
  }

  @Nullable Jump jump(Jump jump) {
    return jump;
  }

  @Nullable Jump choose(Choice choice, @Nullable Object dot) {
    Object value = value(choice.value(), dot);
    return GoValues.truth(value)
        ? write(choice.then(), choice.with() ? value : dot)
        : write(choice.otherwise(), dot);
  }

  private @Nullable Jump range(Range range, @Nullable Object dot) {
    Binding over = range.over();
    Object values = value(over.value(), dot);
    if (GoValues.plain(values) instanceof Long && over.variables().size() > 1) {
      throw new IllegalArgumentException(
          "can't use " + values + " to iterate over more than one variable");
    }
    int outer = variables.size();
    Iterator<? extends Map.Entry<?, ?>> entries = entries(values);
    boolean empty = !entries.hasNext();
    Jump jump = null;
    while (jump != Jump.BREAK && entries.hasNext()) {
      step();
      Map.Entry<?, ?> entry = entries.next();
      bind(over, entry.getKey(), entry.getValue());
      jump = write(range.body(), entry.getValue());
      leaveScope(outer);
    }
    if (!runsElse(empty)) {
      return null;
    }
    if (!dialect.legacy()) {
      bind(over, values, values);
    }
    // As in Go, a break here belongs to this range and a continue to the enclosing one.
    jump = write(range.otherwise(), dot);
    return jump == Jump.CONTINUE && !dialect.legacy() ? jump : null;
  }

  Iterator<? extends Map.Entry<?, ?>> entries(@Nullable Object values) {
    return GoValues.entries(values);
  }

  boolean runsElse(boolean rangeIsEmpty) {
    return rangeIsEmpty;
  }

  /** Writes a definition, which sees its argument and none of the caller's variables. */
  private void include(Include include, @Nullable Object dot) {
    Term term = include.argument();
    Object argument = term != null ? value(term, dot) : dialect.legacy() ? Map.of() : null;
    place = include.place();
    List<TemplateNode> body = template.definitions.get(include.name());
    if (body == null) {
      throw new IllegalArgumentException(
          "template " + GoLiterals.quote(include.name()) + " not defined");
    }
    if (!enters(include.name())) {
      return;
    }
    if (++includes > MAX_INCLUDES) {
      throw new IllegalArgumentException("exceeded maximum template depth (" + MAX_INCLUDES + ")");
    }
    List<Map.Entry<String, @Nullable Object>> outerVariables = variables;
    String outerDefinition = definition;
    variables = new ArrayList<>();
    variables.add(new SimpleEntry<>("$", argument));
    definition = include.name();
    var _ = write(body, argument);
    variables = outerVariables;
    definition = outerDefinition;
    includes--;
  }

  boolean enters(String definitionName) {
    return true;
  }

  final @Nullable Object value(Term term, @Nullable Object dot) {
    place = term.place();
    return switch (term) {
      case Constant(_, String text) -> dialect.literal(text);
      case Constant constant -> constant.value();
      case Variable(_, String name) -> name.isEmpty() ? dot : variable(name).getValue();
      case Fields fields -> fields(fields, dot);
      case Call call -> call(call, dot);
      case Binding binding -> {
        Object value = value(binding.value(), dot);
        bind(binding, value, value);
        yield value;
      }
    };
  }

  /** Sets the last variable of a binding to the value, and the one before it to the key. */
  private void bind(Binding binding, @Nullable Object key, @Nullable Object value) {
    List<String> names = binding.variables();
    for (int i = 0; i < names.size(); i++) {
      Object bound = i == names.size() - 1 ? value : key;
      if (binding.declares()) {
        variables.add(new SimpleEntry<>(names.get(i), bound));
      } else {
        variable(names.get(i)).setValue(bound);
      }
    }
  }

  private Map.Entry<String, @Nullable Object> variable(String name) {
    for (Map.Entry<String, @Nullable Object> variable : variables.reversed()) {
      if (variable.getKey().equals(name)) {
        return variable;
      }
    }
    throw new IllegalArgumentException("undefined variable: " + name);
  }

  private @Nullable Object fields(Fields fields, @Nullable Object dot) {
    Object of = value(fields.of(), dot);
    place = fields.place();
    Object value = fields.path().isEmpty() ? of : field(of, fields.path());
    if (value instanceof TemplateDialect.Method(String name, var body)) {
      return invoke(name, place, place, fields.arguments(), dot, body);
    }
    if (!fields.arguments().isEmpty()) {
      throw new IllegalArgumentException(
          fields.path().isEmpty()
              ? "can't give argument to non-function " + place.text()
              : fields.path().getLast() + " has arguments but cannot be invoked as function");
    }
    return value;
  }

  @Nullable Object field(@Nullable Object of, List<String> path) {
    return dialect.field(of, path);
  }

  private @Nullable Object call(Call call, @Nullable Object dot) {
    String name = call.function();
    Place word = new Place(place.position(), name);
    if ((name.equals("and") || name.equals("or")) && !call.arguments().isEmpty()) {
      return firstWithTruth(name.equals("or"), call.arguments(), dot);
    }
    return invoke(name, word, place, call.arguments(), dot, given -> dialect.call(name, given));
  }

  /** Evaluates terms until one has the given truth, and returns that one or else the last. */
  @Nullable Object firstWithTruth(boolean truth, List<Term> terms, @Nullable Object dot) {
    Object value = null;
    for (Term term : terms) {
      value = value(term, dot);
      if (GoValues.truth(value) == truth) {
        break;
      }
    }
    return value;
  }

  /**
   * Go reports a wrong count at the name, a wrong type at the argument, the rest at the command.
   */
  private @Nullable Object invoke(
      String name,
      Place word,
      Place command,
      List<Term> terms,
      @Nullable Object dot,
      Function<FunctionArguments, @Nullable Object> function) {
    List<@Nullable Object> values = new ArrayList<>();
    long length = 0;
    for (Term term : terms) {
      values.add(value(term, dot));
      length += values.getLast() instanceof String text ? text.length() : 0;
    }
    place = command;
    GoValues.checkLength(length);
    Object result;
    try {
      result = function.apply(new FunctionArguments(name, values));
    } catch (FunctionArguments.Mismatch e) {
      place = e.index < 0 ? word : terms.get(e.index).place();
      throw e;
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("error calling " + name + ": " + e.getMessage(), e);
    }
    computed += result instanceof String text ? text.length() : 0;
    if (computed > MAX_COMPUTED) {
      throw new IllegalArgumentException(
          "the template's functions return more than " + MAX_COMPUTED + " characters");
    }
    return result;
  }
}
