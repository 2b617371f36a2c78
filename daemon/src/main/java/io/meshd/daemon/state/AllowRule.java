package io.meshd.daemon.state;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One item of a service's {@code allow-from}: who may connect, and to which ports.
 *
 * <pre>
 *   [service/|container/|endpoint/]NAME[:PORT[-PORT][/tcp|/udp] | :tcp | :udp | :icmp]
 * </pre>
 *
 * @param text as the user wrote it
 * @param kind null for a service that is looked up in the protected service's stack first
 * @param pattern a name in lower case, in which {@code *} stands for any characters
 * @param protocol as in the IPv4 header; 0 for all
 */
public record AllowRule(
    String text, @Nullable Kind kind, String pattern, int protocol, int firstPort, int lastPort) {
  private static final int MAX_PORT = 65_535;
  private static final int MAX_LENGTH = 200;

  private static final Pattern SOURCE =
      Pattern.compile("(?:(service|container|endpoint)\\s*/\\s*)?([a-z0-9*][a-z0-9*_.-]*)");
  private static final Pattern PORTS =
      Pattern.compile("([0-9]{1,9})(?:\\s*-\\s*([0-9]{1,9}))?(?:\\s*/\\s*(tcp|udp))?");
  private static final Pattern KEYWORD = Pattern.compile("none|tcp|udp|icmp");

  /** What a name belongs to. An endpoint is an attached namespace. */
  public enum Kind {
    SERVICE,
    CONTAINER,
    ENDPOINT
  }

  /**
   * Parses an item, ignoring letter case and spaces around its parts.
   *
   * @throws IllegalArgumentException saying what is wrong
   */
  public static AllowRule parse(String text) {
    if (text.length() > MAX_LENGTH) {
      throw new IllegalArgumentException("it is longer than " + MAX_LENGTH + " characters");
    }
    String[] parts = text.toLowerCase(Locale.ROOT).split(":", 2);
    String who = parts[0].strip();
    if (PORTS.matcher(who).matches() || KEYWORD.matcher(who).matches()) {
      throw new IllegalArgumentException(
          "each item begins with a name, as in app:80, app:443; write service/NAME for a service"
              + " that has this name");
    }
    Matcher source = SOURCE.matcher(who);
    Kind kind =
        source.matches() && source.group(1) != null
            ? Kind.valueOf(source.group(1).toUpperCase(Locale.ROOT))
            : null;
    if (!source.matches() || (kind != Kind.CONTAINER && who.contains("."))) {
      throw new IllegalArgumentException(
          "the client must be a service's name, container/NAME, endpoint/NAME or *, and not an"
              + " address; separate items with commas");
    }
    String name = source.group(2);
    String ports = parts.length == 1 ? null : parts[1].strip();
    return switch (ports) {
      case null -> new AllowRule(text, kind, name, 0, 0, MAX_PORT);
      case "icmp" -> new AllowRule(text, kind, name, 1, 0, MAX_PORT);
      case "tcp", "udp" -> new AllowRule(text, kind, name, protocol(ports), 0, MAX_PORT);
      default -> withPorts(text, kind, name, PORTS.matcher(ports));
    };
  }

  private static AllowRule withPorts(String text, @Nullable Kind kind, String name, Matcher ports) {
    if (!ports.matches()) {
      throw new IllegalArgumentException(
          "the colon must be followed by a port or range (5432, 8000-8100, 53/udp), or by tcp, udp"
              + " or icmp");
    }
    int first = Integer.parseInt(ports.group(1));
    int last = ports.group(2) == null ? first : Integer.parseInt(ports.group(2));
    if (first < 1 || last > MAX_PORT || first > last) {
      throw new IllegalArgumentException(
          "ports must be between 1 and 65535, and a range must begin with the lower one");
    }
    return new AllowRule(text, kind, name, protocol(ports.group(3)), first, last);
  }

  private static int protocol(@Nullable String name) {
    return "udp".equals(name) ? 17 : 6;
  }

  /** Whether the rule is for everything on the network, attached containers too. */
  public boolean everybody() {
    return kind == null && pattern.equals("*");
  }

  /**
   * Whether a name matches a pattern with stars.
   *
   * @param parts the texts between the stars; the name begins with the first
   */
  public static boolean matches(String[] parts, String name) {
    int at = parts[0].length();
    for (int i = 1; i < parts.length - 1; i++) {
      int found = name.indexOf(parts[i], at);
      if (found < 0) {
        return false;
      }
      at = found + parts[i].length();
    }
    return name.substring(at).endsWith(parts[parts.length - 1]);
  }
}
