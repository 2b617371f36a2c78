package io.meshd.cli.format;

import io.meshd.api.PlainText;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats times, sizes and words as Docker does. */
public final class HumanText {
  private HumanText() {}

  private static final int ID_LENGTH = 12;

  /** Returns {@code 1 node}, {@code 2 nodes}. */
  public static String counted(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  /** Returns the first twelve characters of an ID. */
  public static String shortId(String id) {
    return id.length() <= ID_LENGTH ? id : id.substring(0, ID_LENGTH);
  }

  /** Returns {@code a=1,b=2}, sorted; empty for null. */
  public static String labels(@Nullable Map<String, String> labels) {
    return labels == null
        ? ""
        : labels.entrySet().stream()
            .map(label -> label.getKey() + "=" + label.getValue())
            .sorted()
            .collect(Collectors.joining(","));
  }

  /** Returns the labels as {@code inspect --pretty} lists them, a line each; empty for none. */
  public static String labelLines(@Nullable Map<String, String> labels) {
    if (labels == null || labels.isEmpty()) {
      return "";
    }
    StringBuilder lines = new StringBuilder("Labels:\n");
    new TreeMap<>(labels)
        .forEach(
            (key, value) ->
                lines
                    .append(" - ")
                    .append(PlainText.line(key))
                    .append(value.isEmpty() ? "" : "=" + PlainText.line(value))
                    .append('\n'));
    return lines.toString();
  }

  /** Returns {@code a=1, b=2} in the order of the keys. */
  public static String pairs(Map<String, String> map, String separator) {
    return new TreeMap<>(map)
        .entrySet().stream()
            .map(pair -> pair.getKey() + "=" + pair.getValue())
            .collect(Collectors.joining(separator));
  }

  /** Returns an image's name without its digest. */
  public static String withoutDigest(String image) {
    int digest = image.indexOf('@');
    return digest < 0 ? image : image.substring(0, digest);
  }

  /** Returns the word with a capital first letter and small others: {@code Running}. */
  public static String capital(String word) {
    return word.length() < 2
        ? word.toLowerCase(Locale.ROOT)
        : word.substring(0, 1).toUpperCase(Locale.ROOT)
            + word.substring(1).toLowerCase(Locale.ROOT);
  }

  /** Cuts a text to {@code width} characters, of which the last is then an ellipsis. */
  public static String ellipsis(String text, int width) {
    return text.codePointCount(0, text.length()) <= width
        ? text
        : text.substring(0, text.offsetByCodePoints(0, width - 1)) + "…";
  }

  /** Formats a duration in words: {@code 5 seconds}, {@code About a minute}, {@code 3 weeks}. */
  public static String duration(Duration length) {
    long seconds = length.toSeconds();
    long minutes = length.toMinutes();
    long hours = (long) (length.toMillis() / 3_600_000.0 + 0.5);
    if (seconds < 1) {
      return "Less than a second";
    }
    if (seconds == 1) {
      return "1 second";
    }
    if (seconds < 60) {
      return seconds + " seconds";
    }
    if (minutes == 1) {
      return "About a minute";
    }
    if (minutes < 60) {
      return minutes + " minutes";
    }
    if (hours == 1) {
      return "About an hour";
    }
    if (hours < 48) {
      return hours + " hours";
    }
    if (hours < 24 * 7 * 2) {
      return hours / 24 + " days";
    }
    if (hours < 24 * 30 * 2) {
      return hours / 24 / 7 + " weeks";
    }
    return hours < 24 * 365 * 2 ? hours / 24 / 30 + " months" : hours / 24 / 365 + " years";
  }

  /** Formats how long ago an RFC 3339 time was: {@code 5 seconds ago}. */
  public static String ago(String timestamp) {
    return duration(Duration.between(instant(timestamp), Instant.now())) + " ago";
  }

  /** Parses an RFC 3339 time. Returns Go's zero time for any other text. */
  public static Instant instant(String timestamp) {
    try {
      return OffsetDateTime.parse(timestamp).toInstant();
    } catch (DateTimeParseException e) {
      return Instant.parse("0001-01-01T00:00:00Z");
    }
  }

  /** Formats a time as Go's {@code Time.String}: {@code 2026-11-22 18:41:57.12 +0000 UTC}. */
  public static String goTime(String timestamp) {
    try {
      OffsetDateTime time = OffsetDateTime.parse(timestamp);
      String fraction =
          time.getNano() == 0
              ? ""
              : "." + String.format("%09d", time.getNano()).replaceAll("0+$", "");
      String zone = time.getOffset().getTotalSeconds() == 0 ? "UTC" : zone(time);
      return time.format(DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss"))
          + fraction
          + " "
          + zone(time)
          + " "
          + zone;
    } catch (DateTimeParseException e) {
      return "0001-01-01 00:00:00 +0000 UTC";
    }
  }

  /** Formats a time for {@code inspect --pretty}, where Docker writes all in small letters. */
  public static String prettyTime(String timestamp) {
    return goTime(timestamp).toLowerCase(Locale.ROOT);
  }

  private static String zone(OffsetDateTime time) {
    return time.format(DateTimeFormatter.ofPattern("xx"));
  }

  /** Formats a size with four digits and binary units: {@code 8GiB}, {@code 23.54GiB}. */
  public static String bytes(long size) {
    String[] units = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
    BigDecimal value = BigDecimal.valueOf(size);
    int unit = 0;
    while (value.compareTo(BigDecimal.valueOf(1024)) >= 0 && unit < units.length - 1) {
      value = value.divide(BigDecimal.valueOf(1024), MathContext.DECIMAL64);
      unit++;
    }
    return value
            .round(new MathContext(4, RoundingMode.HALF_EVEN))
            .stripTrailingZeros()
            .toPlainString()
        + units[unit];
  }

  /** Orders things by their names, as {@link #natural} does. */
  public static <T> Comparator<T> byName(Function<T, String> name) {
    return (left, right) -> natural(name.apply(left), name.apply(right));
  }

  /** Compares names, and numbers in them by value: web.2 comes before web.10. */
  public static int natural(String left, String right) {
    int i = 0;
    int j = 0;
    while (i < left.length() && j < right.length()) {
      if (Character.isDigit(left.charAt(i)) && Character.isDigit(right.charAt(j))) {
        int leftEnd = digits(left, i);
        int rightEnd = digits(right, j);
        int order =
            new BigInteger(left.substring(i, leftEnd))
                .compareTo(new BigInteger(right.substring(j, rightEnd)));
        if (order != 0) {
          return order;
        }
        i = leftEnd;
        j = rightEnd;
      } else if (left.charAt(i) != right.charAt(j)) {
        return Character.compare(left.charAt(i), right.charAt(j));
      } else {
        i++;
        j++;
      }
    }
    return Integer.compare(left.length() - i, right.length() - j);
  }

  private static int digits(String text, int from) {
    int end = from;
    while (end < text.length() && Character.isDigit(text.charAt(end))) {
      end++;
    }
    return end;
  }
}
