package io.meshd.api.settings;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Spelling;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the keys of meshd's labels, and finds the valid key that is nearest to a wrong one.
 */
public final class LabelKeys {
  public static final String PREFIX = "io.meshd.";

  /** The only label of a network. */
  public static final String DEFAULT_POLICY = PREFIX + "default-policy";

  /** The only label of a secret or config. */
  public static final String REPLACEABLE = PREFIX + "replaceable";

  /** Marks the containers of tasks, and the images that were committed from them. */
  public static final String TASK = PREFIX + "task";

  private static final Pattern PORT = Pattern.compile("\\d{1,5}(-\\d{1,5})?(/(tcp|udp))?");

  /** Only the first two parts count: later ones are often names of services. */
  private static final Pattern SIMILAR_PREFIX = Pattern.compile("([^.]*\\.)?[^.]*mesh");

  private LabelKeys() {}

  /** The key in lower case and without spaces. */
  public static String canonical(String key) {
    return SettingValues.trim(key).replace(" ", "").toLowerCase(Locale.ROOT);
  }

  public static boolean isMeshds(String key) {
    String lower = key.toLowerCase(Locale.ROOT);
    // The test of the index is cheap, and rules out the many labels that begin with meshd.compose.
    return lower.indexOf("meshd") > 0 && canonical(key).startsWith(PREFIX);
  }

  /** Whether {@code key} is any spelling of one of meshd's keys. */
  public static boolean is(String key, String wanted) {
    return isMeshds(key) && canonical(key).equals(wanted);
  }

  /** Whether the labels of a secret or config allow new content under its name. */
  public static boolean isReplaceable(Map<String, String> labels) {
    return labels.entrySet().stream()
        .anyMatch(
            label ->
                canonical(label.getKey()).equals(REPLACEABLE)
                    && SettingValues.TRUE.contains(canonical(String.valueOf(label.getValue()))));
  }

  /** A warning for each of the labels or driver options that has a mistyped prefix. */
  public static List<String> wrongPrefixes(@Nullable Map<String, String> labels) {
    return labels == null
        ? List.of()
        : labels.keySet().stream()
            .filter(LabelKeys::hasWrongPrefix)
            .map(
                key ->
                    "label %s has no effect: meshd's labels begin with %s".formatted(key, PREFIX))
            .toList();
  }

  /** A warning for each of meshd's settings among the labels of a container that is no task. */
  public static List<String> onContainer(JsonNode labels) {
    return labels
        .propertyStream()
        .map(Map.Entry::getKey)
        .filter(key -> (isMeshds(key) && !key.equals(TASK)) || hasWrongPrefix(key))
        .map(
            key ->
                "label %s has no effect: meshd reads its settings only from services"
                    .formatted(key))
        .toList();
  }

  /** Whether a key looks like one of meshd's with a mistyped prefix: {@code meshd.allow-from}. */
  private static boolean hasWrongPrefix(String key) {
    String lower = key.toLowerCase(Locale.ROOT);
    return SIMILAR_PREFIX.matcher(lower).lookingAt()
        && !isMeshds(key)
        && (lower.endsWith(FloatingConstraints.KEY.substring(PREFIX.length()))
            || lower.endsWith(WaitFor.KEY.substring(PREFIX.length()))
            || lower.endsWith(DisposableData.KEY.substring(PREFIX.length()))
            || lower.endsWith(DrainTimeout.KEY.substring(PREFIX.length()))
            || lower.endsWith(DEFAULT_POLICY.substring(PREFIX.length()))
            || Arrays.stream(ServiceSetting.values())
                .anyMatch(one -> lower.endsWith("." + one.word())));
  }

  /** Says what to write in place of a service's unknown key, which is canonical. */
  static String advice(String key) {
    if (key.equals(DEFAULT_POLICY)) {
      return "it is a label of networks; a service has " + PREFIX + "allow-from";
    }
    if (key.equals(REPLACEABLE)) {
      return "it is a label of secrets and configs";
    }
    if (key.equals(PREFIX + "runtime")) {
      return "use the image \"process\" for process tasks";
    }
    if (key.contains("constr")) {
      return "the nearest valid key is " + FloatingConstraints.KEY;
    }
    if (key.contains("wait") || key.contains("depend")) {
      return "the nearest valid key is " + WaitFor.KEY;
    }
    if (key.contains("dispos")) {
      return "the nearest valid key is " + DisposableData.KEY;
    }
    if (key.contains("drain")) {
      return "the nearest valid key is " + DrainTimeout.KEY;
    }
    String wrong = key.substring(0, Math.min(key.length(), 100));
    Matcher port = PORT.matcher(wrong);
    boolean numbered = port.find();
    String ofPort = PREFIX + "port." + (numbered ? port.group() : "PORT") + ".";
    // Without a number, only the words are compared: io.meshd.client-address lacks just its port.
    String compared = numbered || wrong.contains(".port") ? ofPort : PREFIX;
    ServiceSetting nearest =
        Arrays.stream(ServiceSetting.values())
            .min(
                Comparator.comparingInt(
                    one ->
                        Spelling.distance(wrong, (one.ofPort() ? compared : PREFIX) + one.word())))
            .orElseThrow();
    ServiceSetting meant =
        Arrays.stream(ServiceSetting.values())
            .filter(one -> one.word().endsWith("-" + wrong.substring(PREFIX.length())))
            .filter(one -> !one.ofPort())
            .findFirst()
            .orElse(nearest);
    return "the nearest valid key is " + (meant.ofPort() ? ofPort : PREFIX) + meant.word();
  }
}
