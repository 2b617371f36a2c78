package io.meshd.daemon.state.check;

import io.meshd.daemon.state.AllowRule;
import io.meshd.daemon.state.ServiceAccess;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Counts the rules that a policy expands to on one network: one for each client of a wildcard. */
final class RuleMatches {
  private final Map<AllowRule.Kind, NavigableSet<String>> names =
      new EnumMap<>(AllowRule.Kind.class);
  private final Map<String, Long> counted = new HashMap<>();

  /** Adds a member of the network; before the first {@link #count}. */
  void add(AllowRule.Kind kind, String name) {
    names(kind).add(name.toLowerCase(Locale.ROOT));
  }

  long count(ServiceAccess access) {
    return access.rules().stream()
        .mapToLong(text -> text.contains("*") ? count(AllowRule.parse(text), access.stack()) : 1)
        .sum();
  }

  private long count(AllowRule rule, @Nullable String stack) {
    if (rule.everybody()) {
      return 1;
    }
    AllowRule.Kind kind = rule.kind();
    if (kind != null) {
      return count(kind, rule.pattern());
    }
    long ofStack =
        stack == null
            ? 0
            : count(AllowRule.Kind.SERVICE, stack.toLowerCase(Locale.ROOT) + "_" + rule.pattern());
    return ofStack > 0 ? ofStack : count(AllowRule.Kind.SERVICE, rule.pattern());
  }

  private long count(AllowRule.Kind kind, String pattern) {
    String[] parts = pattern.split("\\*", -1);
    return counted.computeIfAbsent(
        kind + "/" + pattern,
        _ ->
            names(kind).subSet(parts[0], parts[0] + Character.MAX_VALUE).stream()
                .filter(name -> AllowRule.matches(parts, name))
                .count());
  }

  private NavigableSet<String> names(AllowRule.Kind kind) {
    return names.computeIfAbsent(kind, _ -> new TreeSet<>());
  }
}
