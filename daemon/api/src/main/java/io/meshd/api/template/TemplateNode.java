package io.meshd.api.template;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The syntax tree of a template: plain text or one action. */
sealed interface TemplateNode {
  record Text(String text) implements TemplateNode {}

  /** Prints its value, unless that is a {@link Binding}. */
  record Action(Term value) implements TemplateNode {}

  /** An {@code if}, or a {@code with}, whose value is the dot in {@code then}. */
  record Choice(boolean with, Term value, List<TemplateNode> then, List<TemplateNode> otherwise)
      implements TemplateNode {}

  /** A {@code range}; its binding may have no variables. */
  record Range(Binding over, List<TemplateNode> body, List<TemplateNode> otherwise)
      implements TemplateNode {}

  /** {@code template "name" argument}. */
  record Include(Place place, String name, @Nullable Term argument) implements TemplateNode {}

  enum Jump implements TemplateNode {
    BREAK,
    CONTINUE
  }

  /** What an error message quotes, and the offset in the source that it reports. */
  record Place(int position, String text) {}

  /** An expression. A pipeline is nested calls: each value is the last argument of the next. */
  sealed interface Term {
    Place place();
  }

  record Constant(Place place, @Nullable Object value) implements Term {}

  /** A variable, or the dot if the name is empty. */
  record Variable(Place place, String name) implements Term {}

  /** Fields of a value; the last one may be a method, which takes the arguments. */
  record Fields(Place place, Term of, List<String> path, List<Term> arguments) implements Term {}

  record Call(Place place, String function, List<Term> arguments) implements Term {}

  /** {@code $a := value}, or {@code $a = value} if it does not declare. */
  record Binding(Place place, List<String> variables, boolean declares, Term value)
      implements Term {}
}
