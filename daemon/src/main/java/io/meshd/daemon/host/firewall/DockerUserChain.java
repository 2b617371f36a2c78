package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.firewall.IptablesRule.Option;
import io.meshd.daemon.host.firewall.OwnedRules.Chain;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The administrator's rules in DOCKER-USER, and in the chains that it jumps to, prepared for use in
 * INPUT.
 *
 * <p>INPUT jumps to the chain itself if its rules mean the same there, so changes apply
 * immediately. Otherwise it jumps to a copy, in which
 *
 * <ul>
 *   <li>matches that depend on forwarding are decided as in a Docker Swarm ({@link
 *       DockerUserView});
 *   <li>ACCEPT only ends DOCKER-USER: it clears {@link IngressFilter#PENDING}, and each calling
 *       chain then returns, so that INPUT still has its say.
 * </ul>
 */
final class DockerUserChain {
  static final String NAME = "DOCKER-USER";

  /** Prefix of the copies' names, which end in 0, 1, 2 and so on. */
  static final String COPY = Chain.USER_COPY.label();

  /** A chain that clears the mark. */
  static final String ALLOW = Chain.ALLOW.label();

  /** Follows each call of a chain that may accept. */
  static final String RETURN_IF_ACCEPTED =
      "-m mark --mark 0x0/" + IngressFilter.PENDING + " -j RETURN";

  /** Targets that would take the verdict away from INPUT. */
  private static final Set<String> QUEUES = Set.of("NFQUEUE", "QUEUE");

  /** The kernel refuses it in INPUT; it closes nothing. */
  private static final String CLAMP = "TCPMSS";

  /** A rule that may not have the effect on ingress ports that it had in a Docker Swarm. */
  record Unsupported(String chain, IptablesRule rule, String reason) {}

  private record Copy(String name, boolean accepts, boolean denies) {}

  private final FilterTable table;
  private final DockerUserView view;
  private final Map<String, Copy> copied = new HashMap<>();
  private final Map<String, List<String>> copies = new LinkedHashMap<>();
  private final List<Unsupported> unsupported = new ArrayList<>();
  private final List<IptablesRule> working = new ArrayList<>();
  private boolean differs;

  /** Whether a rule so far lets the packets of established connections pass. */
  private boolean repliesPass;

  private final Copy top;

  DockerUserChain(FilterTable table) throws IOException {
    this.table = table;
    this.view = DockerUserView.of(table);
    top = copy(NAME);
  }

  /** The chain to jump to. */
  String entry() {
    return differs ? top.name : NAME;
  }

  /** The chains that {@link #entry} needs, by name; empty if it is DOCKER-USER itself. */
  Map<String, List<String>> copies() {
    return differs ? copies : Map.of();
  }

  /** The copies, also if they are not needed. That of DOCKER-USER has the number 0. */
  Map<String, List<String>> translated() {
    return copies;
  }

  boolean ipv6() {
    return table.iptables().ipv6();
  }

  /** Whether a rule may close an ingress port. */
  boolean denies() {
    return top.denies;
  }

  List<Unsupported> unsupported() {
    return unsupported;
  }

  /** The rules, also of other chains, that apply to ingress ports as they did in a Swarm. */
  List<IptablesRule> working() {
    return working;
  }

  private Copy copy(String chain) throws IOException {
    Copy known = copied.get(chain);
    if (known != null) {
      return known;
    }
    String name = COPY + copies.size();
    List<String> rules = new ArrayList<>();
    copies.put(name, rules);
    boolean accepts = false;
    boolean denies = false;
    for (String text : table.rules(chain)) {
      if (chain.equals(NAME) && ForwardFilter.ACCEPTS.contains(text)) {
        continue; // of an earlier version, about to be deleted
      }
      IptablesRule rule = IptablesRule.parse(text);
      String target = rule.target();
      repliesPass |= target.matches("ACCEPT|RETURN") && text.contains("ESTABLISHED");
      if (rule.denies() && !repliesPass && view.matchesOnlyReplies(rule)) {
        unsupported.add(new Unsupported(chain, rule, "it drops replies, which are not forwarded"));
      }
      DockerUserView.Translation seen = view.translate(rule);
      IptablesRule here = seen.rule();
      differs |= !rule.equals(here);
      if (here == null) {
        if (seen.doubt() != null && (rule.denies() || table.has(target))) {
          unsupported.add(new Unsupported(chain, rule, seen.doubt()));
        }
        continue;
      }
      if (QUEUES.contains(target) || target.equals(CLAMP)) {
        differs = true;
        if (!target.equals(CLAMP)) {
          unsupported.add(new Unsupported(chain, rule, "a queue's verdict would bypass INPUT"));
        }
        continue;
      }
      if (seen.doubt() == null) {
        working.add(rule);
      }
      boolean decides = true;
      if (target.equals("ACCEPT")) {
        differs = true;
        accepts = true;
        rules.add(retarget(here, "-g", ALLOW));
      } else if (table.has(target)) {
        Copy called = copy(target);
        accepts |= called.accepts;
        denies |= called.denies;
        rules.add(retarget(here, here.option("-g") == null ? "-j" : "-g", called.name));
        if (called.accepts) {
          rules.add(RETURN_IF_ACCEPTED);
        }
      } else {
        denies |= rule.denies();
        decides = rule.denies() || target.equals("RETURN");
        rules.add(here.toString());
      }
      if (seen.doubt() != null && decides) {
        unsupported.add(new Unsupported(chain, rule, seen.doubt()));
      }
    }
    Copy copy = new Copy(name, accepts, denies);
    copied.put(chain, copy);
    return copy;
  }

  private static String retarget(IptablesRule rule, String jump, String chain) {
    return new IptablesRule(
            rule.options().stream()
                .map(option -> option.isJump() ? new Option(false, jump, chain) : option)
                .toList())
        .toString();
  }
}
