package io.meshd.api.template;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Splits a template into text and the tokens of its actions. Applies trim markers and comments. */
final class TemplateLexer {
  enum Kind {
    TEXT,
    OPEN,
    CLOSE,
    /** A string, a character or a number. */
    LITERAL,
    /** The dot or a variable, with the fields that follow it. */
    PATH,
    WORD,
    /** {@code :=} or any other single character. */
    SIGN,
    /** The end of the source, also inside an action. */
    EOF
  }

  record Token(Kind kind, String text, int position) {
    int end() {
      return position + text.length();
    }

    boolean is(String wordOrSign) {
      return (kind == Kind.WORD || kind == Kind.SIGN) && text.equals(wordOrSign);
    }
  }

  /** What trim markers remove. */
  private static final String SPACE = " \t\r\n";

  /** Groups: literal, path, word. Repetitions are possessive, so that they need no stack. */
  private static final Pattern TOKEN =
      Pattern.compile(
          """
          ( "(?:[^"\\\\]|\\\\.)*+" | `[^`]*+` | '(?:[^'\\\\\\s]|\\x20|\\\\.[0-9a-fA-F]*+)'
          | [+-]?0(?:[xX][_0-9a-fA-F]++|[oObB][_0-9]++)
          | [+-]?(?:\\d[_\\d]*+(?:\\.(?![\\p{L}_-])\\d*+)?|\\.\\d++)(?:[eE][+-]?\\d++)? )
          | ( \\$[\\p{L}\\d_]*+(?:\\.[\\p{L}\\d_-]++)*+ | (?:\\.[\\p{L}\\d_-]++)++ | \\. )
          | ( [\\p{L}_][\\p{L}\\d_]*+ )
          | := | \\S
          """,
          Pattern.COMMENTS);

  /** Takes precedence in a legacy dialect: fields, or an integer before a dot. */
  private static final Pattern LEGACY_TOKEN =
      Pattern.compile("((?:\\.[\\p{L}\\d_-]++)++)|-?\\d++(?=\\.\\D)");

  private final String source;
  private final boolean legacy;
  private final List<Token> tokens = new ArrayList<>();
  private int at;

  TemplateLexer(String source, boolean legacy) {
    this.source = source;
    this.legacy = legacy;
  }

  List<Token> tokens() {
    while (at < source.length()) {
      int open = source.indexOf("{{", at);
      int end = open < 0 ? source.length() : open;
      boolean trims = source.startsWith("{{-", end) && isSpace(end + 3);
      while (trims && end > at && isTrimmed(end - 1)) {
        end--;
      }
      if (end > at) {
        tokens.add(new Token(Kind.TEXT, source.substring(at, end), at));
      }
      if (open < 0) {
        break;
      }
      at = open + (trims ? 3 : 2);
      action(open);
    }
    tokens.add(new Token(Kind.EOF, "", source.length()));
    return tokens;
  }

  private void action(int open) {
    skipSpace();
    boolean comment = source.startsWith("/*", at);
    if (comment) {
      int end = source.indexOf("*/", at + 2);
      at = end < 0 ? source.length() : end + 2;
    }
    List<Token> action = new ArrayList<>(List.of(new Token(Kind.OPEN, "{{", open)));
    Matcher token = TOKEN.matcher(source);
    while (true) {
      skipSpace();
      boolean trims = source.startsWith("-}}", at) && isSpace(at - 1);
      if (trims || source.startsWith("}}", at)) {
        action.add(new Token(Kind.CLOSE, trims ? "-}}" : "}}", at));
        at = action.getLast().end();
        if (trims) {
          skipSpace();
        }
        break;
      }
      if (!token.find(at)) {
        if (comment) {
          throw TemplateException.syntax(source, open, "unclosed comment");
        }
        at = source.length();
        break;
      }
      action.add(token(token));
      at = action.getLast().end();
    }
    if (!comment) {
      tokens.addAll(action);
    }
  }

  private Token token(Matcher match) {
    int start = match.start();
    if (legacy) {
      Matcher old = LEGACY_TOKEN.matcher(source).region(start, source.length());
      if (old.lookingAt()) {
        return new Token(old.start(1) >= 0 ? Kind.PATH : Kind.LITERAL, old.group(), start);
      }
    }
    Kind kind =
        match.start(1) >= 0
            ? Kind.LITERAL
            : match.start(2) >= 0 ? Kind.PATH : match.start(3) >= 0 ? Kind.WORD : Kind.SIGN;
    return new Token(kind, match.group(), start);
  }

  private void skipSpace() {
    while (isSpace(at)) {
      at++;
    }
  }

  private boolean isSpace(int index) {
    return index < source.length() && SPACE.indexOf(source.charAt(index)) >= 0;
  }

  private boolean isTrimmed(int index) {
    return legacy ? Character.isWhitespace(source.charAt(index)) : isSpace(index);
  }
}
