package io.meshd.daemon.state;

import io.meshd.daemon.state.GoTemplate.Part;
import io.meshd.daemon.state.GoTemplate.Struct;
import io.meshd.daemon.state.GoTemplate.Term;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fills a {@link GoTemplate} once. When it checks, it takes every branch and runs each loop and
 * definition once.
 */
final class GoTemplateRun {
  /** Nested uses of definitions, which may use themselves. */
  private static final int MAX_USES = 100;

  /** Bounds what loops and repeated secrets can make of a small template. */
  private static final int MAX_LENGTH = 16 << 20;

  private static final int MAX_STEPS = 1_000_000;

  /** The way on after a part: to the next part, to the loop's next turn or to its end. */
  private enum Next {
    PART,
    TURN,
    END
  }

  private static final class Variable {
    final String name;
    Object value;

    Variable(String name, Object value) {
      this.name = name;
      this.value = value;
    }
  }

  private final Map<String, List<Part>> definitions;
  private final Struct data;
  private final Map<String, ? extends Map<String, String>> texts;
  private final boolean checks;
  private final StringBuilder out = new StringBuilder();
  private final Set<String> checked = new HashSet<>();
  private List<Variable> variables = new ArrayList<>();
  private int uses;
  private int steps;
  private final Set<String> missingLabels = new TreeSet<>();

  /** How often known labels were read: shows whether a condition depends on them. */
  private int labelReads;

  /** How many enclosing branches are checked although the known labels rule them out. */
  private int ruledOut;

  GoTemplateRun(
      Map<String, List<Part>> definitions,
      Struct data,
      Map<String, ? extends Map<String, String>> texts,
      boolean checks) {
    this.definitions = definitions;
    this.data = data;
    this.texts = texts;
    this.checks = checks;
  }

  String run(List<Part> parts) {
    variables.add(new Variable("$", data));
    var _ = write(parts, data);
    return out.toString();
  }

  Set<String> missingLabels() {
    return missingLabels;
  }

  /** Writes parts; variables that they declare end with them. */
  private Next write(List<Part> parts, Object dot) {
    int outer = variables.size();
    Next next = Next.PART;
    for (Part part : parts) {
      next = write(part, dot);
      if (next != Next.PART && !checks) {
        break;
      }
    }
    variables.subList(outer, variables.size()).clear();
    return next;
  }

  private Next write(Part part, Object dot) {
    if (++steps > MAX_STEPS || out.length() > MAX_LENGTH) {
      throw new IllegalArgumentException("the template makes too much text, or loops too often");
    }
    switch (part) {
      case Part.Text(String text) -> out.append(text);
      case Part.Value(Term term) -> out.append(GoTemplateFunctions.text(value(term, dot)));
      case Part.Assignment(String name, boolean declares, Term term) -> {
        Object value = value(term, dot);
        if (declares) {
          variables.add(new Variable(name, value));
        } else {
          variable(name).value = value;
        }
      }
      case Part.Choice choice -> {
        return choose(choice, dot);
      }
      case Part.Loop loop -> loop(loop, dot);
      case Part.Jump(boolean ends) -> {
        return ends ? Next.END : Next.TURN;
      }
      case Part.Use(String name, Term argument) ->
          use(name, argument == null ? Map.of() : value(argument, dot));
      case Part.Placed(int line, Part placed) -> {
        try {
          return write(placed, dot);
        } catch (GoTemplate.Mistake e) {
          throw e;
        } catch (IllegalArgumentException e) {
          throw new GoTemplate.Mistake(line, String.valueOf(e.getMessage()));
        }
      }
    }
    return Next.PART;
  }

  private Next choose(Part.Choice choice, Object dot) {
    int outer = variables.size();
    int readsBefore = labelReads;
    Object value = value(choice.condition(), dot);
    boolean byLabels = labelReads > readsBefore;
    if (choice.variable() != null) {
      variables.add(new Variable(choice.variable(), value));
    }
    boolean isTrue = GoTemplateFunctions.truth(value);
    Next next = Next.PART;
    if (isTrue || checks) {
      next = branch(byLabels && !isTrue, () -> write(choice.then(), choice.with() ? value : dot));
    }
    if (!isTrue || checks) {
      next = branch(byLabels && isTrue, () -> write(choice.otherwise(), dot));
    }
    variables.subList(outer, variables.size()).clear();
    return next;
  }

  /** Runs a branch. A label may be missing in one that no task of the service takes. */
  private <T> T branch(boolean isRuledOut, Supplier<T> body) {
    ruledOut += isRuledOut ? 1 : 0;
    T result = body.get();
    ruledOut -= isRuledOut ? 1 : 0;
    return result;
  }

  private void loop(Part.Loop loop, Object dot) {
    if (!(value(loop.of(), dot) instanceof Map<?, ?> map)) {
      throw new IllegalArgumentException("range needs labels, as .Service.Labels");
    }
    Map<Object, Object> entries = new TreeMap<>(map);
    if (entries.isEmpty() && checks) {
      entries.put("name", "value");
    }
    for (Map.Entry<Object, Object> entry : entries.entrySet()) {
      int outer = variables.size();
      if (loop.key() != null) {
        variables.add(new Variable(loop.key(), entry.getKey()));
      }
      if (loop.value() != null) {
        variables.add(new Variable(loop.value(), entry.getValue()));
      }
      Next next = write(loop.body(), entry.getValue());
      variables.subList(outer, variables.size()).clear();
      if (next == Next.END || checks) {
        break;
      }
    }
    if (entries.isEmpty() || checks) {
      var _ = write(loop.otherwise(), dot);
    }
  }

  /** Writes a definition, which sees its argument and no variable of its user. */
  private void use(String name, Object argument) {
    List<Part> parts = definitions.get(name);
    if (parts == null) {
      throw new IllegalArgumentException("template \"" + name + "\" is not defined");
    }
    if (checks && !checked.add(name)) {
      return;
    }
    if (++uses > MAX_USES) {
      throw new IllegalArgumentException("template \"" + name + "\" uses itself too often");
    }
    List<Variable> outer = variables;
    variables = new ArrayList<>(List.of(new Variable("$", argument)));
    var _ = write(parts, argument);
    variables = outer;
    uses--;
  }

  private Variable variable(String name) {
    for (Variable variable : variables.reversed()) {
      if (variable.name.equals(name)) {
        return variable;
      }
    }
    throw new IllegalArgumentException("undefined variable " + name);
  }

  private Object value(Term term, Object dot) {
    return switch (term) {
      case Term.Constant(Object value) -> value;
      case Term.Field(String variable, List<String> names) ->
          field(variable == null ? dot : variable(variable).value, names);
      case Term.Call(String function, List<Term> terms) ->
          call(function, arguments(function, terms, dot));
    };
  }

  /** Evaluates arguments. As in Go, {@code and} and {@code or} stop at the one that decides. */
  private List<Object> arguments(String function, List<Term> terms, Object dot) {
    boolean logical = function.equals("and") || function.equals("or");
    List<Object> arguments = new ArrayList<>();
    int readsBefore = labelReads;
    boolean decidedByLabels = false;
    for (Term term : terms) {
      Object argument = branch(decidedByLabels, () -> value(term, dot));
      arguments.add(argument);
      if (logical && GoTemplateFunctions.truth(argument) == function.equals("or")) {
        if (!checks) {
          break;
        }
        decidedByLabels |= labelReads > readsBefore;
      }
    }
    return arguments;
  }

  private Object call(String function, List<Object> arguments) {
    Map<String, String> found = texts.get(function);
    if (found != null) {
      return GoTemplateFunctions.lookUp(function, found, arguments, checks);
    }
    try {
      return GoTemplateFunctions.call(function, arguments);
    } catch (GoTemplateFunctions.OutOfRange e) {
      if (!checks) {
        throw e;
      }
      return "";
    }
  }

  /**
   * Labels have names chosen by the user, which may contain dots. A missing one is empty, because
   * stored specs may name one; the check reports it.
   */
  private Object field(Object of, List<String> names) {
    Object value = of;
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      if (value instanceof Map<?, ?> labels) {
        String key = String.join(".", names.subList(i, names.size()));
        Object label = labels.get(key);
        if (label == null && labels instanceof GoTemplate.KnownLabels && ruledOut == 0) {
          missingLabels.add(key);
        }
        return label == null ? "" : label;
      }
      @Nullable Object next = value instanceof Struct(var fields) ? fields.get(name) : null;
      if (next == null) {
        throw new IllegalArgumentException(
            "there is no field ."
                + String.join(".", names)
                + (value instanceof Struct(var fields)
                    ? ": there are " + String.join(", ", fields.keySet().stream().sorted().toList())
                    : ""));
      }
      value = next;
      labelReads += value instanceof GoTemplate.KnownLabels ? 1 : 0;
    }
    return value;
  }
}
