package io.meshd.daemon.host.firewall;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The filter table of one iptables program, read once. Edits change this copy, and {@link #commit}
 * applies them in one transaction. Rules must be written as {@code iptables -S} prints them, or
 * they count as missing.
 */
final class FilterTable {
  static final String INPUT = "INPUT";
  static final String FORWARD = "FORWARD";

  private final Iptables iptables;
  private final Map<String, List<String>> chains = new HashMap<>();
  private final Map<String, String> policies = new HashMap<>();
  private final List<String> declarations = new ArrayList<>();
  private final List<String> edits = new ArrayList<>();

  /**
   * False if a chain has native nftables rules. iptables then cannot list the table, but still
   * lists the other chains one by one.
   */
  private boolean complete;

  private final Set<String> queried = new HashSet<>();

  private FilterTable(Iptables iptables) {
    this.iptables = iptables;
  }

  /** Null if the program does not work here, for example without its kernel modules. */
  static @Nullable FilterTable read(Iptables iptables) throws IOException {
    FilterTable table = new FilterTable(iptables);
    table.parse(iptables.list().out());
    table.complete = !table.policies.isEmpty();
    return table.has(INPUT) && table.has(FORWARD) ? table : null;
  }

  private void parse(String listing) {
    for (String line : listing.lines().toList()) {
      String[] words = line.split(" ", 3);
      if (words.length > 1 && words[0].matches("-[PNA]")) {
        List<String> rules = chains.computeIfAbsent(words[1], _ -> new ArrayList<>());
        if (words[0].equals("-P")) {
          policies.put(words[1], words[2]);
        } else if (words[0].equals("-A")) {
          rules.add(words.length > 2 ? words[2].strip() : "");
        }
      }
    }
  }

  Iptables iptables() {
    return iptables;
  }

  boolean has(String chain) throws IOException {
    if (!complete && !chain.isEmpty() && queried.add(chain)) {
      parse(iptables.list(chain).out());
    }
    return chains.containsKey(chain);
  }

  /** Empty for a chain that does not exist. */
  List<String> rules(String chain) throws IOException {
    return has(chain) ? List.copyOf(chains.getOrDefault(chain, List.of())) : List.of();
  }

  boolean dropsByPolicy(String chain) {
    return "DROP".equals(policies.get(chain));
  }

  /** The index of the first rule that denies every packet; the number of rules if there is none. */
  int end(String chain) throws IOException {
    return (int)
        rules(chain).stream()
            .map(IptablesRule::parse)
            .takeWhile(rule -> !(rule.denies() && rule.isUnconditional()))
            .count();
  }

  void setPolicy(String chain, String policy) {
    policies.put(chain, policy);
    edits.add("-P " + chain + " " + policy);
  }

  /** Creates an empty chain for others to fill. Never flushes one that was created meanwhile. */
  void create(String chain) throws IOException {
    if (!has(chain)) {
      chains.put(chain, new ArrayList<>());
      declarations.add("-N " + chain);
    }
  }

  /** Makes a chain of meshd's own have exactly these rules. */
  void define(String chain, List<String> rules) throws IOException {
    if (!has(chain) || !rules(chain).equals(rules)) {
      chains.put(chain, new ArrayList<>(rules));
      declarations.add(":" + chain + " - [0:0]");
      rules.forEach(rule -> edits.add("-A " + chain + " " + rule));
    }
  }

  /** {@code index}: 0 for the top. */
  void insert(String chain, int index, String rule) {
    chains.computeIfAbsent(chain, _ -> new ArrayList<>()).add(index, rule);
    edits.add("-I " + chain + " " + (index + 1) + " " + rule);
  }

  /** Inserts a rule at the top, unless the chain has it. */
  void ensure(String chain, String rule) throws IOException {
    if (!rules(chain).contains(rule)) {
      insert(chain, 0, rule);
    }
  }

  /** Deletes a rule wherever the chain has it. */
  void delete(String chain, String rule) throws IOException {
    while (has(chain) && chains.computeIfAbsent(chain, _ -> new ArrayList<>()).remove(rule)) {
      edits.add("-D " + chain + " " + rule);
    }
  }

  /** Deletes those of the chains that exist. They may refer to each other. */
  void deleteChains(List<String> names) throws IOException {
    List<String> deletions = new ArrayList<>();
    for (String chain : names) {
      if (has(chain)) {
        chains.remove(chain);
        edits.add("-F " + chain);
        deletions.add("-X " + chain);
      }
    }
    edits.addAll(deletions);
  }

  /** Applies the edits; starts no program if there are none. */
  void commit() throws IOException {
    List<String> lines = new ArrayList<>(declarations);
    lines.addAll(edits);
    declarations.clear();
    edits.clear();
    if (!lines.isEmpty()) {
      iptables.apply(lines);
    }
  }
}
