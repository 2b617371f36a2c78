package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.firewall.IptablesRule.Option;
import io.meshd.daemon.host.socket.ListeningPort;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Follows the first packet of a client whose address no rule or ipset lists through DOCKER-USER. A
 * match that cannot be decided here, such as a rate limit, counts in the client's favour: a port
 * that is public over IPv4 must not be taken for a restricted one.
 */
final class UnlistedClient {
  private enum Verdict {
    DENIED,
    MAYBE_ACCEPTED,
    RETURNED
  }

  private final Map<String, List<IptablesRule>> chains = new HashMap<>();

  UnlistedClient(DockerUserChain user) {
    user.translated()
        .forEach(
            (name, rules) ->
                chains.put(
                    name,
                    rules.stream()
                        .filter(rule -> !rule.equals(DockerUserChain.RETURN_IF_ACCEPTED))
                        .map(IptablesRule::parse)
                        .filter(
                            rule ->
                                rule.options().stream()
                                    .noneMatch(o -> listsClients(o) && !o.negated()))
                        .toList()));
  }

  /** The incoming interfaces that the rules tell apart; + stands for all others. */
  Stream<String> devices() {
    return Stream.concat(
        Stream.of("+"),
        chains.values().stream()
            .flatMap(List::stream)
            .flatMap(rule -> rule.options().stream())
            .filter(option -> option.name().equals("-i") && option.value().matches("[^\"\\\\*]+"))
            .map(Option::value));
  }

  boolean isDenied(String device, ListeningPort port) {
    return walk(DockerUserChain.COPY + 0, device, port) == Verdict.DENIED;
  }

  private Verdict walk(String chain, String device, ListeningPort port) {
    for (IptablesRule rule : chains.getOrDefault(chain, List.of())) {
      if (!DockerUserReview.mayMatch(rule, port) || !matches(rule, device, true)) {
        continue;
      }
      String target = rule.target();
      if (target.equals(DockerUserChain.ALLOW)) {
        return Verdict.MAYBE_ACCEPTED;
      }
      Verdict verdict = rule.denies() ? Verdict.DENIED : walk(target, device, port);
      if (verdict == Verdict.DENIED && !matches(rule, device, false)) {
        continue;
      }
      if (verdict != Verdict.RETURNED || target.equals("RETURN") || rule.option("-g") != null) {
        return verdict;
      }
    }
    return Verdict.RETURNED;
  }

  /** Ignores protocol and port. {@code unknown}: the result of a match that cannot be decided. */
  private static boolean matches(IptablesRule rule, String device, boolean unknown) {
    return rule.options().stream()
        .takeWhile(option -> !option.isJump())
        .allMatch(
            option ->
                switch (option.name()) {
                  case "-p", "--dport", "--dports", "--ctorigdstport", "-m", "--comment" -> true;
                  case "-i" -> DockerUserView.names(option.value(), device) != option.negated();
                  case "--ctstate", "--state" -> option.value().contains("NEW") != option.negated();
                  case "--ctdir" -> option.value().equals("ORIGINAL");
                  case "--tcp-flags" ->
                      option.value().endsWith(" SYN") ? !option.negated() : unknown;
                  case "--sport", "--sports" -> option.negated();
                  default -> listsClients(option) || unknown;
                });
  }

  private static boolean listsClients(Option option) {
    return switch (option.name()) {
      case "-s", "--src-range", "--ctorigsrc" -> true;
      case "--match-set" -> option.value().endsWith(" src");
      default -> false;
    };
  }
}
