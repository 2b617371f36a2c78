package io.meshd.daemon.host.firewall;

import io.meshd.dataplane.sys.NftTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The daemon's nftables tables on the host. A reload of the host's firewall removes them, as its
 * file usually begins with {@code flush ruleset}; {@link #restore} makes them again.
 */
public final class HostTables {
  private static final Logger LOG = LoggerFactory.getLogger(HostTables.class);

  private final @Nullable Path hostNetns;
  private final Map<String, Table> all = new TreeMap<>();

  private final class Table {
    final String family;
    final String name;
    final NftScript script;
    final Runnable onRestored;

    /** As the script has made them. */
    List<Long> rules = List.of();

    Table(String family, String name, NftScript script, Runnable onRestored) {
      this.family = family;
      this.name = name;
      this.script = script;
      this.onRestored = onRestored;
    }

    List<Long> readRules() throws IOException {
      return NftTable.ruleHandles(hostNetns, family, name);
    }
  }

  /** {@code hostNetns}: null for the daemon's own namespace. */
  public HostTables(@Nullable Path hostNetns) {
    this.hostNetns = hostNetns;
  }

  /**
   * Replaces a table, or makes it.
   *
   * @param body chains and rules between the braces
   */
  public void replace(String family, String name, String body) throws IOException {
    replace(family, name, body, () -> {});
  }

  /** {@code onRestored}: called when {@link #restore} has made the table again. */
  synchronized void replace(String family, String name, String body, Runnable onRestored)
      throws IOException {
    NftScript script = NftScript.replaceTable(family, name, body);
    script.apply(hostNetns);
    Table table = new Table(family, name, script, onRestored);
    all.put(line(family, name), table);
    table.rules = table.readRules();
  }

  /** Like {@link #replace}, but starts no program if the table was last made with this body. */
  synchronized void ensure(String family, String name, String body) throws IOException {
    Table known = all.get(line(family, name));
    if (known == null || !known.script.equals(NftScript.replaceTable(family, name, body))) {
      replace(family, name, body);
    }
  }

  synchronized boolean has(String family, String name) {
    return all.containsKey(line(family, name));
  }

  /** Removes a table, if it exists. */
  public synchronized void remove(String family, String name) throws IOException {
    all.remove(line(family, name));
    NftScript.removeTable(family, name).apply(hostNetns);
  }

  /**
   * Makes the tables again that something else has removed, emptied or edited. It is one
   * transaction, so that no NAT rule returns before the filter that limits it.
   */
  public synchronized void restore() throws IOException {
    if (all.isEmpty()) {
      return;
    }
    Map<String, Table> missing = new TreeMap<>(all);
    for (String line : NftScript.tables(hostNetns)) {
      Table table = all.get(line);
      if (table != null && table.rules.equals(table.readRules())) {
        missing.remove(line);
      }
    }
    if (missing.isEmpty()) {
      return;
    }
    String script =
        missing.values().stream().map(table -> table.script.text()).collect(Collectors.joining());
    new NftScript(script).apply(hostNetns);
    missing.forEach(
        (name, table) -> {
          LOG.warn("restoring nftables {}, which another program removed or changed", name);
          table.onRestored.run();
        });
    for (Table table : missing.values()) {
      table.rules = table.readRules();
    }
  }

  /** A table as {@code nft list tables} shows it. */
  private static String line(String family, String name) {
    return "table " + family + " " + name;
  }
}
