package io.meshd.daemon.host.firewall;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A rule as {@code iptables -S} prints it, without {@code -A CHAIN}. Quoted words stay quoted. */
record IptablesRule(List<Option> options) {
  private static final Pattern WORD = Pattern.compile("\"(?:[^\"\\\\]|\\\\.)*+\"|\\S+");
  private static final Pattern NAME = Pattern.compile("--?[a-zA-Z].*");
  private static final Set<String> JUMPS = Set.of("-j", "-g");

  /** Such as {@code ! --dport 80}; {@code value} is empty for an option without one. */
  record Option(boolean negated, String name, String value) {
    boolean isJump() {
      return JUMPS.contains(name);
    }

    @Override
    public String toString() {
      return (negated ? "! " : "") + name + (value.isEmpty() ? "" : " " + value);
    }
  }

  static IptablesRule parse(String text) {
    List<Option> options = new ArrayList<>();
    boolean negated = false;
    for (String word : WORD.matcher(text).results().map(MatchResult::group).toList()) {
      if (word.equals("!")) {
        negated = true;
      } else if (options.isEmpty() || NAME.matcher(word).matches()) {
        options.add(new Option(negated, word, ""));
        negated = false;
      } else {
        Option last = options.removeLast();
        options.add(new Option(last.negated, last.name, (last.value + " " + word).strip()));
      }
    }
    return new IptablesRule(List.copyOf(options));
  }

  @Nullable Option option(String name) {
    return options.stream().filter(option -> option.name.equals(name)).findFirst().orElse(null);
  }

  /** A verdict, an extension or a chain; empty for a rule that only counts. */
  String target() {
    return options.stream().filter(Option::isJump).map(Option::value).findFirst().orElse("");
  }

  /** Whether the target is DROP or REJECT. */
  boolean denies() {
    return target().equals("DROP") || target().equals("REJECT");
  }

  /** Whether the rule applies to every packet. */
  boolean isUnconditional() {
    return options.stream()
        .takeWhile(option -> !option.isJump())
        .allMatch(option -> option.name.equals("--comment") || option.value.equals("comment"));
  }

  @Override
  public String toString() {
    return options.stream().map(Option::toString).collect(Collectors.joining(" "));
  }
}
