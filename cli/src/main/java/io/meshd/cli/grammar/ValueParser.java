package io.meshd.cli.grammar;

import java.math.BigInteger;
import java.util.Map;
import java.util.function.Function;
import picocli.CommandLine;

/**
 * Parses the values of flags. An error is an {@link IllegalArgumentException} with the cause alone,
 * in the words of Go's strconv and Docker's option types.
 */
public final class ValueParser {
  private ValueParser() {}

  private static final Map<Class<?>, Function<String, Object>> PARSERS =
      Map.ofEntries(
          Map.entry(Long.class, ValueParser::parseUint),
          Map.entry(Integer.class, ValueParser::parseInt),
          Map.entry(Double.class, ValueParser::parseFloat),
          Map.entry(GoDuration.class, GoDuration::parse),
          Map.entry(DurationOrUnlimited.class, DurationOrUnlimited::parse),
          Map.entry(PublishSpec.class, PublishSpec::parse),
          Map.entry(NetworkSpec.class, NetworkSpec::parse),
          Map.entry(FilterSpec.class, FilterSpec::parse),
          Map.entry(EnvSpec.class, EnvSpec::parse),
          Map.entry(KeyValue.class, KeyValue::parse),
          Map.entry(PayloadSpec.class, PayloadSpec::parse),
          Map.entry(PlacementPreference.class, PlacementPreference::parse),
          Map.entry(MountSpec.class, MountSpec::parse),
          Map.entry(HostSpec.class, HostSpec::parse),
          Map.entry(IpSpec.class, IpSpec::parse),
          Map.entry(DomainSpec.class, DomainSpec::parse),
          Map.entry(UlimitSpec.class, UlimitSpec::parse));

  /** Parses a value into the type of a flag's field; strings are taken unchanged. */
  static Object convert(Class<?> type, String value) {
    Class<?> boxed = type == int.class ? Integer.class : type == long.class ? Long.class : type;
    Function<String, Object> parser = PARSERS.get(boxed);
    return parser == null ? value : parser.apply(value);
  }

  /** Makes picocli use the same parsers. */
  public static void register(CommandLine line) {
    PARSERS.keySet().forEach(type -> register(line, type));
  }

  private static <T> void register(CommandLine line, Class<T> type) {
    line.registerConverter(type, value -> type.cast(convert(type, value)));
  }

  /** Parses an unsigned number. The limit is 2^63-1, not 2^64-1 as in Go. */
  public static long parseUint(String value) {
    if (value.isEmpty() || !value.chars().allMatch(c -> c >= '0' && c <= '9')) {
      throw number("ParseUint", value, "invalid syntax");
    }
    BigInteger number = new BigInteger(value);
    if (number.bitLength() > 63) {
      throw number("ParseUint", value, "value out of range");
    }
    return number.longValueExact();
  }

  static int parseInt(String value) {
    return parse("ParseInt", Integer::valueOf, value);
  }

  static long parseLong(String value) {
    return parse("ParseInt", Long::valueOf, value);
  }

  static double parseFloat(String value) {
    return parse("ParseFloat", Double::valueOf, value);
  }

  private static <T> T parse(String function, Function<String, T> parser, String value) {
    try {
      return parser.apply(value);
    } catch (NumberFormatException e) {
      throw number(function, value, "invalid syntax");
    }
  }

  static boolean parseBool(String value) {
    return switch (value) {
      case "1", "t", "T", "true", "TRUE", "True" -> true;
      case "0", "f", "F", "false", "FALSE", "False" -> false;
      default -> throw number("ParseBool", value, "invalid syntax");
    };
  }

  private static IllegalArgumentException number(String function, String value, String why) {
    return new IllegalArgumentException(
        "strconv.%s: parsing %s: %s".formatted(function, quote(value), why));
  }

  /** Quotes a text as Go's {@code %q} does. */
  public static String quote(String value) {
    StringBuilder out = new StringBuilder("\"");
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      switch (c) {
        case '"' -> out.append("\\\"");
        case '\\' -> out.append("\\\\");
        case '\n' -> out.append("\\n");
        case '\t' -> out.append("\\t");
        case '\r' -> out.append("\\r");
        default -> out.append(c);
      }
    }
    return out.append('"').toString();
  }
}
