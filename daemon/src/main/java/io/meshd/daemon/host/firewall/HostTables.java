package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.dataplane.sys.netlink.NftTable;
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
  private final Map<String, Installed> all = new TreeMap<>();

  private final class Installed {
    final Table id;
    final NftScript script;
    final Runnable onRestored;

    /** As the script has made them. */
    List<Long> rules = List.of();

    Installed(Table id, NftScript script, Runnable onRestored) {
      this.id = id;
      this.script = script;
      this.onRestored = onRestored;
    }

    List<Long> readRules() throws IOException {
      return NftTable.ruleHandles(hostNetns, id.family(), id.label());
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
  public void replace(Table id, String body) throws IOException {
    replace(id, body, () -> {});
  }

  /** {@code onRestored}: called when {@link #restore} has made the table again. */
  synchronized void replace(Table id, String body, Runnable onRestored) throws IOException {
    NftScript script = NftScript.replaceTable(id.family(), id.label(), body);
    script.apply(hostNetns);
    Installed table = new Installed(id, script, onRestored);
    all.put(id.toString(), table);
    table.rules = table.readRules();
  }

  /** Like {@link #replace}, but starts no program if the table was last made with this body. */
  synchronized void ensure(Table id, String body) throws IOException {
    Installed known = all.get(id.toString());
    if (known == null
        || !known.script.equals(NftScript.replaceTable(id.family(), id.label(), body))) {
      replace(id, body);
    }
  }

  synchronized boolean has(Table id) {
    return all.containsKey(id.toString());
  }

  /** Whether the kernel has rules in the table, also from an earlier daemon. Starts no program. */
  public boolean exists(Table id) throws IOException {
    return !NftTable.ruleHandles(hostNetns, id.family(), id.label()).isEmpty();
  }

  /** Removes a table, if it exists. */
  public synchronized void remove(Table id) throws IOException {
    all.remove(id.toString());
    NftScript.removeTable(id.family(), id.label()).apply(hostNetns);
  }

  /**
   * Makes the tables again that something else has removed, emptied or edited. It is one
   * transaction, so that no NAT rule returns before the filter that limits it.
   */
  public synchronized void restore() throws IOException {
    if (all.isEmpty()) {
      return;
    }
    Map<String, Installed> missing = new TreeMap<>(all);
    for (String line : NftScript.tables(hostNetns)) {
      Installed table = all.get(line);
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
    for (Installed table : missing.values()) {
      table.rules = table.readRules();
    }
  }
}
