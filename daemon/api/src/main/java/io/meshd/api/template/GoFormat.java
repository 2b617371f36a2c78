package io.meshd.api.template;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * One directive of Go's <a href="https://pkg.go.dev/fmt">printf</a>, such as {@code %-8.3s}. For
 * floats it lacks {@code %b}, {@code %x} and the {@code #} flag.
 *
 * @param precision negative if there is none
 */
public record GoFormat(String flags, int width, int precision, char verb) {
  static final GoFormat DEFAULT = new GoFormat("", 0, -1, 'v');

  /** Formats values as Go's Sprintf does, which reports errors in the result: {@code %!d(...)}. */
  public static String sprintf(String format, List<@Nullable Object> arguments) {
    return new PrintfScanner(arguments).format(format);
  }

  /** Formats a value; for a list, map or struct the directive applies to each element. */
  public String format(@Nullable Object value) {
    if (verb == 'T') {
      return pad(GoValues.typeName(value));
    }
    String text =
        switch (value) {
          case null -> verb == 'v' ? pad("<nil>") : "%!" + verb + "(<nil>)";
          case GoValues.Nil _ -> format(null);
          case String string -> string(string);
          case Boolean yes -> verb == 'v' || verb == 't' ? pad(yes.toString()) : null;
          case Long number -> integer(number);
          case Double number -> decimal(number);
          case List<?> list -> {
            StringJoiner out = joiner(value, "[", "]");
            list.forEach(item -> add(out, "", item));
            yield out.toString();
          }
          case Map<?, ?> map -> {
            StringJoiner out = joiner(value, "map[", "]");
            GoValues.sorted(map).forEach((key, item) -> add(out, format(key) + ":", item));
            yield out.toString();
          }
          case GoValues.Struct struct -> {
            boolean named = verb == 'v' && (has('+') || has('#'));
            StringJoiner out = joiner(value, "{", "}");
            struct.fields().forEach((name, item) -> add(out, named ? name + ":" : "", item));
            yield out.toString();
          }
          case GoValues.Named named when verb != 'v' ->
              "sqxX".indexOf(verb) >= 0 ? string(named.string()) : format(named.underlying());
          default -> string(value.toString());
        };
    if (text != null) {
      return text;
    }
    String plain = new GoFormat(flags.replace("#", ""), width, precision, 'v').format(value);
    return "%!" + verb + "(" + GoValues.typeName(value) + "=" + plain + ")";
  }

  private StringJoiner joiner(Object value, String open, String close) {
    return verb == 'v' && has('#')
        ? new StringJoiner(", ", GoValues.typeName(value) + "{", "}")
        : new StringJoiner(" ", open, close);
  }

  private void add(StringJoiner out, String label, @Nullable Object item) {
    GoValues.checkLength(out.add(label + format(item)).length());
  }

  /** This and the next methods return null if the verb does not fit the type. */
  private @Nullable String string(String whole) {
    if (verb == 'x' || verb == 'X') {
      byte[] bytes = GoStrings.encode(whole);
      int length = precision < 0 ? bytes.length : Math.min(precision, bytes.length);
      String prefix = has('#') && length > 0 ? "0x" : "";
      HexFormat hex = HexFormat.ofDelimiter(has(' ') ? " " + prefix : "");
      return pad(inCaseOfVerb(prefix + hex.formatHex(bytes, 0, length)));
    }
    boolean cut = precision >= 0 && precision < whole.codePointCount(0, whole.length());
    String text = cut ? whole.substring(0, whole.offsetByCodePoints(0, precision)) : whole;
    return switch (verb) {
      case 's' -> pad(text);
      case 'v' -> pad(has('#') ? GoLiterals.quote(text) : text);
      case 'q' ->
          pad(
              has('#') && text.matches("[^`\\x00-\\x08\\x0a-\\x1f\\x7f\\x{feff}]*")
                  ? '`' + text + '`'
                  : GoLiterals.quote(text, '"', has('+')));
      default -> null;
    };
  }

  private @Nullable String integer(long number) {
    int codePoint = number < 0 || number > Character.MAX_CODE_POINT ? 0xfffd : (int) number;
    String character = Character.toString(codePoint);
    return switch (verb) {
      case 'v', 'd' -> digits(number, 10, "");
      case 'b' -> digits(number, 2, has('#') ? "0b" : "");
      case 'o' -> digits(number, 8, has('#') ? "0" : "");
      case 'O' -> digits(number, 8, "0o");
      case 'x', 'X' -> inCaseOfVerb(digits(number, 16, has('#') ? "0x" : ""));
      case 'c' -> pad(character);
      case 'q' -> pad(GoLiterals.quote(character, '\'', has('+')));
      case 'U' -> {
        boolean shown = has('#') && GoLiterals.isPrintable(codePoint);
        yield pad("U+%04X".formatted(number) + (shown ? " '" + character + "'" : ""), ' ');
      }
      default -> null;
    };
  }

  private String digits(long number, int radix, String prefix) {
    if (number == 0 && precision == 0) {
      return pad("", ' ');
    }
    String sign = sign(number < 0);
    int minimum = precision < 0 && padsWithZeros() ? width - sign.length() : precision;
    String digits = zeros(BigInteger.valueOf(number).abs().toString(radix), minimum);
    return pad(sign + (digits.startsWith(prefix) ? "" : prefix) + digits, ' ');
  }

  private @Nullable String decimal(double number) {
    BigDecimal exact = new BigDecimal(Math.abs(number));
    int places = precision < 0 ? 6 : precision;
    String digits;
    switch (verb) {
      case 'f', 'F' -> digits = fixed(exact, places);
      case 'e', 'E' -> digits = scientific(round(exact, places + 1), places);
      case 'g', 'G', 'v' -> {
        int significant = Math.max(1, places);
        BigDecimal shown =
            (precision < 0 ? BigDecimal.valueOf(Math.abs(number)) : round(exact, significant))
                .stripTrailingZeros();
        digits =
            exponent(shown) < -4 || exponent(shown) >= significant
                ? scientific(shown, shown.precision() - 1)
                : shown.toPlainString();
      }
      default -> {
        return null;
      }
    }
    String sign = sign(Math.copySign(1, number) < 0);
    return pad(sign + zeros(inCaseOfVerb(digits), padsWithZeros() ? width - sign.length() : 0));
  }

  /** Appends trailing zeros as text: BigDecimal would take seconds for a million of them. */
  private static String fixed(BigDecimal number, int places) {
    int computed = Math.min(places, Math.max(1, number.scale()));
    return number.setScale(computed, RoundingMode.HALF_EVEN).toPlainString()
        + "0".repeat(places - computed);
  }

  private static BigDecimal round(BigDecimal number, int digits) {
    return number.round(new MathContext(digits, RoundingMode.HALF_EVEN));
  }

  private static int exponent(BigDecimal number) {
    return number.precision() - number.scale() - 1;
  }

  private static String scientific(BigDecimal number, int places) {
    int exponent = exponent(number);
    return fixed(number.movePointLeft(exponent), places)
        + (exponent < 0 ? "e-" : "e+")
        + zeros(Integer.toString(Math.abs(exponent)), 2);
  }

  /** With {@code %v}, the plus flag asks for field names instead of a sign. */
  private String sign(boolean negative) {
    return negative ? "-" : has('+') && verb != 'v' ? "+" : has(' ') ? " " : "";
  }

  private String inCaseOfVerb(String text) {
    return Character.isUpperCase(verb) ? text.toUpperCase(Locale.ROOT) : text;
  }

  private static String zeros(String digits, int minimum) {
    return "0".repeat(Math.max(0, minimum - digits.length())) + digits;
  }

  private String pad(String text) {
    return pad(text, padsWithZeros() ? '0' : ' ');
  }

  private String pad(String text, char filler) {
    int missing = Math.max(0, width - text.codePointCount(0, text.length()));
    String padding = String.valueOf(filler).repeat(missing);
    return has('-') ? text + padding : padding + text;
  }

  private boolean padsWithZeros() {
    return has('0') && !has('-');
  }

  private boolean has(char flag) {
    return flags.indexOf(flag) >= 0;
  }
}
