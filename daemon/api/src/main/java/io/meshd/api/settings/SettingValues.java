package io.meshd.api.settings;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Parses the values of settings. Spaces, letter case, surrounding quotes and YAML's forms of
 * numbers and booleans make no difference. Docker's client passes a YAML scalar on either as it was
 * written ({@code - key=0x10}) or as Go prints it ({@code 6.4e+07}).
 */
public final class SettingValues {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  static final Set<String> TRUE = Set.of("true", "yes", "on", "y", "t", "1");
  private static final Set<String> FALSE = Set.of("false", "no", "off", "n", "f", "0");
  private static final Pattern SPACES = Pattern.compile("(?U)[\\s\\uFEFF\\u200B]+");
  private static final Pattern QUOTED = Pattern.compile("^([\"'])([^\"']*)\\1$");

  private SettingValues() {}

  enum Syntax {
    WORD,
    BOOLEAN,
    DURATION,
    SIZE,
    WEIGHTS,
    TEXT,
    ADDRESSES,
    CLIENTS,
    RULES,
    DEVICES
  }

  static JsonNode parse(Syntax syntax, String written, String... choices) {
    String text = trim(written);
    // Not a reset: an unset variable in a stack file must not remove a rule.
    require(!text.isEmpty(), "the value is empty");
    String lower = text.toLowerCase(Locale.ROOT);
    String word = lower.replace(" ", "");
    return switch (syntax) {
      case WORD -> NODES.textNode(oneOf(text, choices));
      case BOOLEAN -> {
        require(TRUE.contains(word) || FALSE.contains(word), "use true or false");
        yield NODES.booleanNode(TRUE.contains(word));
      }
      case DURATION -> NODES.numberNode(duration(text));
      case SIZE -> NODES.numberNode(size(word));
      case WEIGHTS -> weights(items(text, "[=:]"));
      case TEXT -> NODES.textNode(text);
      case ADDRESSES -> list(items(lower, "/"));
      case CLIENTS -> clients(items(lower, "/"));
      case RULES -> clients(items(text, "[:/-]"));
      case DEVICES -> list(items(text, "[:=]").stream().sorted().toList());
    };
  }

  /** The text without quotes and spaces around it, and with single spaces inside. */
  static String trim(String text) {
    String plain = SPACES.matcher(text).replaceAll(" ").strip();
    return QUOTED.matcher(plain).replaceFirst("$2").strip();
  }

  /**
   * The allowed word that the text stands for.
   *
   * @throws IllegalArgumentException with the allowed words
   */
  public static String oneOf(String text, String... allowed) {
    String word = trim(text).toLowerCase(Locale.ROOT);
    require(List.of(allowed).contains(word), "use one of " + String.join(", ", allowed));
    return word;
  }

  /**
   * Splits a list at commas and spaces; it may have YAML's brackets.
   *
   * @param joiner pattern of a character inside an item, around which spaces do not separate
   */
  static List<String> items(String text, String joiner) {
    String bare = text.replaceFirst("^[\\[{](.*)[\\]}]$", "$1");
    List<String> items =
        Arrays.stream(bare.replaceAll(" ?(" + joiner + ") ?", "$1").split("[, ]", -1))
            .map(SettingValues::trim)
            .filter(item -> !item.isEmpty())
            .toList();
    require(!items.isEmpty(), "the list is empty");
    return items;
  }

  private static JsonNode list(List<String> items) {
    ArrayNode list = NODES.arrayNode();
    items.forEach(list::add);
    return list;
  }

  private static JsonNode clients(List<String> items) {
    boolean nobody = items.stream().anyMatch(ServiceSetting.NOBODY::equalsIgnoreCase);
    require(!nobody || items.size() == 1, "none means nobody, and must be the only entry");
    return list(nobody ? List.of() : items);
  }

  private static JsonNode weights(List<String> items) {
    ObjectNode weights = NODES.objectNode();
    for (String item : items) {
      String[] pair = item.split("[=:]", 2);
      long weight = pair.length == 2 && !pair[0].isEmpty() ? number(pair[1]) : -1;
      require(weight >= 0 && weight <= 1000, "use NODE=N, with N from 0 to 1000");
      weights.put(pair[0], weight);
    }
    return weights;
  }

  /** In nanoseconds; an {@link IllegalArgumentException} says what is allowed. */
  static long duration(String text) {
    String word = trim(text).toLowerCase(Locale.ROOT).replace(" ", "");
    long nanos;
    try {
      nanos = number(word) == 0 ? 0 : GoDurations.nanos(word);
    } catch (IllegalArgumentException _) {
      nanos = -1;
    }
    require(nanos >= 0, "use a duration with a unit, such as 30s");
    return nanos;
  }

  private static long size(String word) {
    try {
      return number(word) >= 0 ? number(word) : ByteSize.parse(word);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("use a size such as 64m or 1g", e);
    }
  }

  /** A whole number as YAML writes it: 16, +16, 0x10, 0o20, 0b10000, 1_6, 1.6e+01. Else -1. */
  private static long number(String text) {
    String digits = text.toLowerCase(Locale.ROOT).replace("_", "").replaceFirst("^\\+", "");
    try {
      if (digits.matches("0[xob][0-9a-f]+")) {
        int radix = digits.charAt(1) == 'x' ? 16 : digits.charAt(1) == 'o' ? 8 : 2;
        return Long.parseLong(digits.substring(2), radix);
      }
      boolean decimal = digits.matches("[0-9.]{1,30}(e[+-]?[0-9]{1,2})?");
      return decimal ? new BigDecimal(digits).longValueExact() : -1;
    } catch (NumberFormatException | ArithmeticException _) {
      return -1;
    }
  }

  private static void require(boolean condition, String allowed) {
    if (!condition) {
      throw new IllegalArgumentException(allowed);
    }
  }

  static boolean flag(String text) {
    String word = LabelKeys.canonical(text);
    require(TRUE.contains(word) || FALSE.contains(word), "use true or false");
    return TRUE.contains(word);
  }
}
