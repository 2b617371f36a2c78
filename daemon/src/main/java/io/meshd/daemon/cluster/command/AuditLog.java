package io.meshd.daemon.cluster.command;

import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one line per change to the logger {@code meshd.audit}:
 *
 * <pre>
 *   accepted version=42 verb=create kind=network name=mynet id=u1k... uid=1000 user=alice node=9x...
 *   refused version=42 verb=remove kind=service name=web reason="service web not found" uid=0 ...
 *   unknown version=42 verb=create kind=service name=web reason="No manager answered ..." uid=0 ...
 * </pre>
 *
 * The version is that of the state after the change. A refused change has no effect; an unknown one
 * takes effect within seconds or never. Values with other characters than letters, digits and
 * {@code . _ : / @ -} are quoted, with control characters escaped, so that no name can forge a
 * line.
 */
public final class AuditLog {
  private static final Logger LOG = LoggerFactory.getLogger("meshd.audit");
  private static final int MAX_CHARACTERS = 256;

  private AuditLog() {}

  /** {@code version}: of the state after the change. */
  public static void accepted(Requester requester, Change change, long version) {
    accepted(requester, change, version, SettingChanges.NONE);
  }

  static void accepted(Requester requester, Change change, long version, SettingChanges settings) {
    if (LOG.isInfoEnabled()) {
      LOG.info(line("accepted", requester, change, version, settings, ""));
    }
  }

  /** {@code version}: of the unchanged state. */
  public static void refused(Requester requester, Change change, long version, String reason) {
    if (LOG.isInfoEnabled()) {
      LOG.info(line("refused", requester, change, version, SettingChanges.NONE, reason));
    }
  }

  /** {@code version}: of the newest state on this node. */
  public static void unknown(Requester requester, Change change, long version, String reason) {
    if (LOG.isInfoEnabled()) {
      LOG.info(line("unknown", requester, change, version, SettingChanges.NONE, reason));
    }
  }

  /** For a request that is passed to the leader, whose line has the result. */
  public static void forwarded(Requester requester, Change change, long version) {
    if (LOG.isInfoEnabled()) {
      LOG.info(line("forwarded", requester, change, version, SettingChanges.NONE, ""));
    }
  }

  private static String line(
      String result,
      Requester requester,
      Change change,
      long version,
      SettingChanges settings,
      String reason) {
    StringBuilder line = new StringBuilder(result).append(" version=").append(version);
    add(line, "verb", change.verb());
    add(line, "kind", change.kind());
    add(line, "name", change.name());
    add(line, "id", change.id());
    add(line, "service", change.service());
    add(line, "image", settings.image());
    add(line, "changed", settings.changed());
    add(line, "removed", settings.removed());
    add(line, "reason", reason);
    for (Map.Entry<String, String> field : requester.fields().entrySet()) {
      add(line, field.getKey(), field.getValue());
    }
    return line.toString();
  }

  private static void add(StringBuilder line, String name, String value) {
    if (value.isEmpty()) {
      return;
    }
    line.append(' ').append(name).append('=');
    if (value.length() <= MAX_CHARACTERS && value.chars().allMatch(AuditLog::isPlain)) {
      line.append(value);
      return;
    }
    line.append('"');
    value.codePoints().limit(MAX_CHARACTERS).forEach(c -> appendQuoted(line, c));
    line.append('"');
  }

  private static boolean isPlain(int c) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || (c >= '0' && c <= '9')
        || "._:/@-".indexOf(c) >= 0;
  }

  private static void appendQuoted(StringBuilder line, int c) {
    if (c == '"' || c == '\\') {
      line.append('\\').append((char) c);
    } else if (Character.isISOControl(c)
        || Character.getType(c) == Character.FORMAT
        || Character.getType(c) == Character.LINE_SEPARATOR
        || Character.getType(c) == Character.PARAGRAPH_SEPARATOR) {
      line.append("\\u%04x".formatted(c));
    } else {
      line.appendCodePoint(c);
    }
  }
}
