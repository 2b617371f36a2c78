package io.meshd.daemon.rest.request;

import io.meshd.daemon.http.ApiException;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses a time in a request, as Docker's filter {@code until} has it (moby
 * daemon/internal/timestamp, Parse): a duration before now ({@code 1h30m}), seconds since 1970, a
 * date, or an RFC 3339 time.
 */
public final class RequestTime {
  private static final Pattern PART = Pattern.compile("([0-9]{1,9}(?:\\.[0-9]{1,9})?)(ms|s|m|h)");
  private static final Pattern DURATION = Pattern.compile("(?:" + PART.pattern() + ")++");
  private static final Pattern SECONDS = Pattern.compile("[0-9]{1,11}(\\.[0-9]{1,9})?");
  private static final Map<String, Long> MILLIS =
      Map.of("ms", 1L, "s", 1_000L, "m", 60_000L, "h", 3_600_000L);

  private RequestTime() {}

  /**
   * @param name what the text is, for the error
   * @throws ApiException 400 for any other text
   */
  public static Instant parse(String name, String text, Instant now, ZoneId localZone) {
    if (DURATION.matcher(text).matches()) {
      return now.minusMillis(millis(text));
    }
    if (SECONDS.matcher(text).matches()) {
      BigDecimal seconds = new BigDecimal(text);
      return Instant.ofEpochSecond(
          seconds.longValue(),
          seconds.remainder(BigDecimal.ONE).movePointRight(9).longValueExact());
    }
    try {
      if (text.indexOf('T') < 0) {
        return LocalDate.parse(text).atStartOfDay(localZone).toInstant();
      }
      boolean zoned = text.matches(".*(Z|[+-][0-9]{2}:[0-9]{2})");
      return zoned
          ? OffsetDateTime.parse(text).toInstant()
          : LocalDateTime.parse(text).atZone(localZone).toInstant();
    } catch (DateTimeException _) {
      throw new ApiException(
          400,
          "invalid %s '%s': expected a duration such as 24h, or a timestamp".formatted(name, text));
    }
  }

  private static long millis(String duration) {
    BigDecimal sum = BigDecimal.ZERO;
    Matcher part = PART.matcher(duration);
    while (part.find()) {
      BigDecimal unit = BigDecimal.valueOf(MILLIS.getOrDefault(part.group(2), 0L));
      sum = sum.add(new BigDecimal(part.group(1)).multiply(unit));
    }
    return sum.longValue();
  }
}
