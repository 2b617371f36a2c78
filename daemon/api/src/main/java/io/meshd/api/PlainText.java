package io.meshd.api;

import java.util.HexFormat;

/**
 * Makes text from outside safe to log and to print, by writing control characters as JSON does: C0,
 * DEL and C1, Unicode's line separators, the controls of bidirectional text (UAX #9), and unpaired
 * surrogates. Backslashes stay, so escaping twice changes nothing, and JSON keeps its meaning.
 */
public final class PlainText {
  private static final String GAP = " [...] ";

  private PlainText() {}

  /** The text in one line. */
  public static String line(String text) {
    return escaped(text, false);
  }

  /** The text in one line of at most {@code max} characters; a longer one loses its middle. */
  public static String line(String text, int max) {
    return shortened(line(shortened(text, max)), max);
  }

  /** The text with its line feeds and tabs. */
  public static String lines(String text) {
    return escaped(text, true);
  }

  private static String shortened(String text, int max) {
    if (text.length() <= max) {
      return text;
    }
    int end = (max - GAP.length() + 1) / 2;
    int start = text.length() - (max - GAP.length()) / 2;
    end -= Character.isHighSurrogate(text.charAt(end - 1)) ? 1 : 0;
    start += Character.isLowSurrogate(text.charAt(start)) ? 1 : 0;
    return text.substring(0, end) + GAP + text.substring(start);
  }

  private static String escaped(String text, boolean keepsLayout) {
    StringBuilder out = new StringBuilder();
    int copied = 0;
    int i = 0;
    while (i < text.length()) {
      int c = text.codePointAt(i);
      if (isControl(c) && !(keepsLayout && (c == '\n' || c == '\t'))) {
        out.append(text, copied, i).append(escape((char) c));
        copied = i + 1;
      }
      i += Character.charCount(c);
    }
    return copied == 0 ? text : out.append(text, copied, text.length()).toString();
  }

  private static boolean isControl(int c) {
    return Character.isISOControl(c)
        || c == 0x061c
        || c == 0x200e
        || c == 0x200f
        || (c >= 0x2028 && c <= 0x202e)
        || (c >= 0x2066 && c <= 0x2069)
        || (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE);
  }

  private static String escape(char c) {
    return switch (c) {
      case '\n' -> "\\n";
      case '\r' -> "\\r";
      case '\t' -> "\\t";
      default -> "\\u" + HexFormat.of().toHexDigits(c);
    };
  }
}
