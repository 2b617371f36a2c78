package io.meshd.api.template;

import io.meshd.api.template.TemplateLexer.Kind;
import io.meshd.api.template.TemplateLexer.Token;
import io.meshd.api.template.TemplateNode.Binding;
import io.meshd.api.template.TemplateNode.Call;
import io.meshd.api.template.TemplateNode.Constant;
import io.meshd.api.template.TemplateNode.Fields;
import io.meshd.api.template.TemplateNode.Place;
import io.meshd.api.template.TemplateNode.Term;
import io.meshd.api.template.TemplateNode.Variable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Parses one template by recursive descent. */
final class TemplateParser {
  /** Limits nested blocks, and the pipes and parentheses of one action, to protect the stack. */
  private static final int MAX_DEPTH = 50;

  private final String source;
  private final TemplateDialect dialect;
  private final List<Token> tokens;
  private final Map<String, List<TemplateNode>> definitions = new HashMap<>();
  private int at;

  /** The variables in scope, the innermost last. */
  private List<String> variables = new ArrayList<>(List.of("$"));

  /** The offset of the current action in the source, and its pipes and parentheses so far. */
  private int actionStart;

  private int nestedTerms;
  private int enclosingBlocks;
  private int enclosingRanges;

  TemplateParser(String source, TemplateDialect dialect) {
    this.source = source;
    this.dialect = dialect;
    this.tokens = new TemplateLexer(source, dialect.legacy()).tokens();
  }

  List<TemplateNode> parse() {
    List<TemplateNode> nodes = nodes();
    if (peek().kind() != Kind.EOF) {
      throw error("unexpected {{" + peek().text() + "}}");
    }
    return nodes;
  }

  /** Returns the bodies of {@code define} and {@code block} by name, after {@link #parse}. */
  Map<String, List<TemplateNode>> definitions() {
    return definitions;
  }

  /** Parses up to the end of the source, or up to the keyword of an else or end action. */
  private List<TemplateNode> nodes() {
    List<TemplateNode> nodes = new ArrayList<>();
    while (peek().kind() != Kind.EOF) {
      Token token = next();
      if (token.kind() == Kind.TEXT) {
        nodes.add(new TemplateNode.Text(token.text()));
        continue;
      }
      actionStart = token.position();
      nestedTerms = 0;
      if (peek().is("else") || peek().is("end")) {
        break;
      }
      nodes.add(action());
    }
    return nodes;
  }

  private TemplateNode action() {
    String keyword = peek().kind() == Kind.WORD ? peek().text() : "";
    return switch (keyword) {
      case "if", "with", "range", "define", "block" -> block();
      case "template" -> include(next().text());
      case "break", "continue" -> {
        at++;
        close("{{" + keyword + "}}");
        if (enclosingRanges == 0) {
          throw error("{{" + keyword + "}} outside {{range}}");
        }
        yield keyword.equals("break") ? TemplateNode.Jump.BREAK : TemplateNode.Jump.CONTINUE;
      }
      default -> new TemplateNode.Action(closedPipeline("command"));
    };
  }

  /** Parses an action that has a body, up to and including its end. */
  private TemplateNode block() {
    if (++enclosingBlocks > MAX_DEPTH) {
      throw error("more than " + MAX_DEPTH + " nested actions");
    }
    String keyword = next().text();
    int outer = variables.size();
    TemplateNode node =
        keyword.equals("define") || keyword.equals("block") ? define(keyword) : control(keyword);
    variables.subList(outer, variables.size()).clear();
    enclosingBlocks--;
    return node;
  }

  private TemplateNode control(String keyword) {
    boolean range = keyword.equals("range");
    Term value = closedPipeline(keyword);
    Place opening = placeFrom(actionStart);
    enclosingRanges += range ? 1 : 0;
    List<TemplateNode> body = nodes();
    enclosingRanges -= range ? 1 : 0;
    List<TemplateNode> otherwise = List.of();
    boolean hasElse = accept("else");
    if (hasElse && !range && (peek().is("if") || peek().is("with"))) {
      // The inner block's end is also the end of this one.
      otherwise = List.of(block());
    } else {
      if (hasElse) {
        close("else");
        otherwise = nodes();
      }
      end(opening);
    }
    if (!range) {
      return new TemplateNode.Choice(keyword.equals("with"), value, body, otherwise);
    }
    return new TemplateNode.Range(
        value instanceof Binding bound ? bound : new Binding(value.place(), List.of(), true, value),
        body,
        otherwise);
  }

  private TemplateNode define(String keyword) {
    TemplateNode.Include include = include(keyword);
    Place opening = placeFrom(actionStart);
    List<String> outerVariables = variables;
    int outerRanges = enclosingRanges;
    variables = new ArrayList<>(List.of("$"));
    enclosingRanges = 0;
    List<TemplateNode> body = nodes();
    variables = outerVariables;
    enclosingRanges = outerRanges;
    end(opening);
    definitions.put(include.name(), body);
    return keyword.equals("block") ? include : new TemplateNode.Text("");
  }

  /** Parses the name and the argument of a template, block or define action. */
  private TemplateNode.Include include(String keyword) {
    String clause = keyword + " clause";
    Token token = peek();
    if (token.kind() != Kind.LITERAL || !(literal(token) instanceof String name)) {
      throw unexpected(clause);
    }
    at++;
    Term argument =
        peek().kind() == Kind.CLOSE || keyword.equals("define") ? null : pipeline(clause);
    close(clause);
    return new TemplateNode.Include(
        new Place(token.position(), placeFrom(actionStart).text()), name, argument);
  }

  private void end(Place opening) {
    if (!accept("end")) {
      throw error(peek().is("else") ? "expected end; found {{else}}" : "unexpected EOF")
          .explained(source, opening.position(), opening.text() + " has no {{end}}");
    }
    close("end");
  }

  private void close(String context) {
    if (peek().kind() != Kind.CLOSE) {
      throw unexpected(context);
    }
    at++;
  }

  private Term closedPipeline(String context) {
    Term value = pipeline(context);
    close(context);
    return value;
  }

  /** Parses commands joined by pipes, and the variables that receive their value. */
  private Term pipeline(String context) {
    List<String> names = new ArrayList<>();
    while (peek().text().matches("\\$[^.]*")
        && Set.of(",", ":=", "=").contains(tokens.get(at + 1).text())) {
      names.add(next().text());
      if (!accept(",")) {
        break;
      }
      if (!context.equals("range") || names.size() > 1) {
        throw error("too many declarations in " + context);
      }
    }
    boolean declares = !names.isEmpty() && accept(":=");
    if (!names.isEmpty() && !declares && !accept("=")) {
      throw error("range can only initialize variables");
    }
    Term value = command(context, null);
    for (int stage = 2; accept("|"); stage++) {
      countNestedTerm();
      if (peek().kind() == Kind.LITERAL || peek().text().equals(".")) {
        throw error("non executable command in pipeline stage " + stage);
      }
      value = command(context, value);
    }
    variables.addAll(names);
    return names.isEmpty() ? value : new Binding(value.place(), names, declares, value);
  }

  private Term command(String context, @Nullable Term piped) {
    if (atCommandEnd()) {
      throw error("missing value for " + context);
    }
    Token start = peek();
    Term first = operand(true);
    List<Term> arguments = new ArrayList<>();
    while (!atCommandEnd()) {
      arguments.add(operand(false));
    }
    if (piped != null) {
      arguments.add(piped);
    }
    if (first instanceof Call call && start.kind() == Kind.WORD) {
      return new Call(placeFrom(start.position()), call.function(), arguments);
    }
    if (arguments.isEmpty()) {
      return first;
    }
    return first instanceof Fields fields && fields.arguments().isEmpty()
        ? new Fields(fields.place(), fields.of(), fields.path(), arguments)
        : new Fields(first.place(), first, List.of(), arguments);
  }

  private boolean atCommandEnd() {
    return peek().kind() == Kind.CLOSE || peek().is("|") || peek().is(")");
  }

  private Term operand(boolean first) {
    Token token = peek();
    Place place = new Place(token.position(), token.text());
    if (accept("(")) {
      return parenthesized(token, first || !dialect.legacy());
    }
    Term term =
        switch (token.kind()) {
          case LITERAL -> new Constant(place, literal(token));
          case PATH -> path(place);
          case WORD -> word(place);
          case TEXT, OPEN, CLOSE, SIGN, EOF -> throw unexpected(first ? "command" : "operand");
        };
    at++;
    return term;
  }

  private Term parenthesized(Token open, boolean mayHaveFields) {
    countNestedTerm();
    Term inner = pipeline("parenthesized pipeline");
    if (!accept(")")) {
      throw error("unclosed left paren");
    }
    Token after = peek();
    boolean adjacent = after.position() == tokens.get(at - 1).end();
    if (mayHaveFields && adjacent && after.kind() == Kind.PATH && after.text().matches("\\..+")) {
      at++;
      Place place = new Place(after.position(), placeFrom(open.position()).text());
      return new Fields(place, inner, names(after.text()), List.of());
    }
    // The wrapper keeps {{($x := 1)}} from being taken for a declaration, which prints nothing.
    return inner instanceof Binding
        ? new Fields(inner.place(), inner, List.of(), List.of())
        : inner;
  }

  /** Parses {@code .}, {@code .Task.Slot}, {@code $} or {@code $task.Slot}. */
  private Term path(Place place) {
    String text = place.text();
    int dot = text.indexOf('.');
    String name = dot < 0 ? text : text.substring(0, dot);
    if (!name.isEmpty() && !variables.contains(name)) {
      throw error("undefined variable " + GoLiterals.quote(name));
    }
    Variable variable = new Variable(place, name);
    if (dot < 0 || text.equals(".")) {
      return variable;
    }
    // Go reports the position of the second element.
    int position = place.position() + Math.max(0, text.indexOf('.', 1));
    return new Fields(new Place(position, text), variable, names(text.substring(dot)), List.of());
  }

  private static List<String> names(String fields) {
    return List.of(fields.substring(1).split("\\.", -1));
  }

  private Term word(Place place) {
    String word = place.text();
    if (word.equals("true") || word.equals("false") || word.equals("nil")) {
      return new Constant(place, word.equals("nil") ? null : Boolean.valueOf(word));
    }
    if (!GoFunctions.NAMES.contains(word) && !dialect.functions().contains(word)) {
      Set<String> all = new TreeSet<>(GoFunctions.NAMES);
      all.addAll(dialect.functions());
      String reason = "function " + GoLiterals.quote(word) + " not defined";
      throw error(reason)
          .explained(source, place.position(), reason + "; available: " + String.join(", ", all));
    }
    return new Call(place, word, List.of());
  }

  private Object literal(Token token) {
    try {
      return GoLiterals.parse(token.text(), dialect.legacy());
    } catch (IllegalArgumentException e) {
      String reason = String.valueOf(e.getMessage());
      throw error(reason).explained(source, token.position(), "invalid literal " + token.text());
    }
  }

  private void countNestedTerm() {
    if (++nestedTerms > MAX_DEPTH) {
      throw error("more than " + MAX_DEPTH + " pipes and parentheses in an action");
    }
  }

  /** Returns the source from an offset to the end of the last token that was read. */
  private Place placeFrom(int start) {
    return new Place(start, source.substring(start, tokens.get(at - 1).end()));
  }

  private Token peek() {
    return tokens.get(at);
  }

  private Token next() {
    return tokens.get(at++);
  }

  private boolean accept(String wordOrSign) {
    boolean found = peek().is(wordOrSign);
    at += found ? 1 : 0;
    return found;
  }

  private TemplateException unexpected(String context) {
    if (peek().kind() == Kind.EOF) {
      int line = TemplateException.line(source, actionStart);
      String action = source.substring(actionStart);
      String begin = action.length() <= 30 ? action : action.substring(0, 30) + "...";
      return error("unclosed action" + (action.contains("\n") ? " started at :" + line : ""))
          .explained(
              source, actionStart, "the action that begins with " + begin + " is not closed");
    }
    return error(
        switch (peek().text()) {
          case "\"" -> "unterminated quoted string";
          case "`" -> "unterminated raw quoted string";
          case "'" -> "malformed character constant";
          case ")" -> "unexpected right paren";
          default -> "unexpected " + GoLiterals.quote(peek().text()) + " in " + context;
        });
  }

  private TemplateException error(String reason) {
    return TemplateException.syntax(source, peek().position(), reason);
  }
}
