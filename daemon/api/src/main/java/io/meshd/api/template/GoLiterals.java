package io.meshd.api.template;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes Go's literals: strings, characters and numbers (package strconv). */
final class GoLiterals {
  private static final String ESCAPE_LETTERS = "abfnrtv\\";
  private static final String ESCAPED = "\007\b\f\n\r\t\013\\";

  /** Groups: octal byte, hex byte, code point, single character. None is set if it is invalid. */
  private static final Pattern ESCAPE =
      Pattern.compile(
          "\\\\(?:([0-3][0-7]{2})|x(\\p{XDigit}{2})|(u\\p{XDigit}{4}|U00[01]\\p{XDigit}{5})"
              + "|([abfnrtv\\\\'\"]))?");

  private GoLiterals() {}

  /**
   * Returns a String, a Long or a Double.
   *
   * @param legacy see {@link TemplateDialect#legacy}
   * @throws IllegalArgumentException if the literal is invalid
   */
  static Object parse(String literal, boolean legacy) {
    char quote = literal.charAt(0);
    if ("\"'`".indexOf(quote) < 0) {
      return number(literal, legacy);
    }
    String inner = literal.substring(1, literal.length() - 1);
    if (quote == '\'') {
      return (long) unescape(inner, false).codePointAt(0);
    }
    if (quote == '`') {
      return inner;
    }
    try {
      return legacy ? inner.translateEscapes() : unescape(inner, true);
    } catch (IllegalArgumentException _) {
      return unescape(inner, true);
    }
  }

  private static Object number(String literal, boolean legacy) {
    String digits = literal.replace("_", "");
    try {
      if (digits.matches("[+-]?0[oObB].*")) {
        int radix = digits.matches(".*[oO].*") ? 8 : 2;
        return Long.parseLong(digits.replaceFirst("0[oObB]", ""), radix);
      }
      if (digits.matches("[^xX]*[.eE].*") && Double.isFinite(Double.parseDouble(digits))) {
        return Double.parseDouble(digits);
      }
      return legacy && digits.matches("-?\\d+") ? Long.valueOf(digits) : Long.decode(digits);
    } catch (NumberFormatException e) {
      String reason = digits.matches("[+-]?\\d+") ? "integer overflow" : "illegal number syntax";
      throw new IllegalArgumentException(reason + ": " + quote(literal), e);
    }
  }

  /** In a string, octal and hex escapes are UTF-8 bytes; in a character they are code points. */
  private static String unescape(String text, boolean string) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    StringBuilder result = new StringBuilder();
    Matcher escape = ESCAPE.matcher(text);
    int at = 0;
    while (escape.find()) {
      if (escape.start() > at) { // kept as it is, because it may have bytes that are not UTF-8
        result.append(out.toString(UTF_8)).append(text, at, escape.start());
        out.reset();
      }
      at = escape.end();
      int value = value(escape);
      if (string && (escape.group(1) != null || escape.group(2) != null)) {
        out.write(value);
      } else {
        out.writeBytes(Character.toString(value).getBytes(UTF_8));
      }
    }
    return result + out.toString(UTF_8) + text.substring(at);
  }

  private static int value(Matcher escape) {
    String body = escape.group().substring(1);
    if (body.isEmpty()) {
      throw new IllegalArgumentException("invalid syntax");
    }
    if (escape.group(4) != null) {
      int letter = ESCAPE_LETTERS.indexOf(body);
      return letter < 0 ? body.charAt(0) : ESCAPED.charAt(letter);
    }
    return escape.group(1) != null
        ? Integer.parseInt(body, 8)
        : Integer.parseInt(body.substring(1), 16);
  }

  static String quote(String text) {
    return quote(text, '"', false);
  }

  /** Quotes a string. Escapes what is not printable, and with {@code ascii} all but ASCII. */
  static String quote(String text, char quote, boolean ascii) {
    StringBuilder out = new StringBuilder().append(quote);
    for (int c : text.codePoints().toArray()) {
      if (c == quote || ESCAPED.indexOf(c) >= 0) {
        out.append('\\').append(c == quote ? quote : ESCAPE_LETTERS.charAt(ESCAPED.indexOf(c)));
      } else if (isPrintable(c) && (c < 0x80 || !ascii)) {
        out.appendCodePoint(c);
      } else {
        out.append(c < 0x80 ? "\\x%02x".formatted(c) : codePointEscape(c));
      }
    }
    return out.append(quote).toString();
  }

  private static String codePointEscape(int c) {
    return c < 0x10000 ? "\\u%04x".formatted(c) : "\\U%08x".formatted(c);
  }

  static boolean isPrintable(int c) {
    return switch (Character.getType(c)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.PRIVATE_USE,
          Character.SURROGATE,
          Character.UNASSIGNED ->
          false;
      default -> c == ' ' || !Character.isSpaceChar(c);
    };
  }
}
