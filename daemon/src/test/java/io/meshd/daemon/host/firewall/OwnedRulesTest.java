package io.meshd.daemon.host.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.firewall.OwnedRules.Chain;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the list of tables and chains with the places that cannot use it. */
class OwnedRulesTest {
  @Test
  void purgeRemovesEverythingThatOutlivesDaemon() throws IOException {
    String script = Files.readString(Path.of("package/debian/postrm"));
    for (Table table : EnumSet.complementOf(EnumSet.of(Table.ALLOW_LOCKED, Table.VXLAN))) {
      assertTrue(
          script.contains('"' + name(table) + '"') || script.contains("nft delete " + table + ";"),
          table.toString());
    }
    assertTrue(script.contains("-X " + OwnedRules.CHAIN_PREFIX + "/"));
  }

  @Test
  void securityPageListsExactlyTheseTablesAndChains() throws IOException {
    Set<String> owned = new TreeSet<>();
    Stream.of(Table.values()).map(OwnedRulesTest::name).forEach(owned::add);
    Stream.of(Chain.values()).map(Chain::label).forEach(owned::add);
    assertEquals(
        owned,
        find("../docs/reference/SECURITY.md", "(?m)^\\| `(\\w+ meshd\\w*|MESHD-[A-Z-]+)\\*?` \\|"));
  }

  @Test
  void tableOfDataPlaneIsListed() throws IOException {
    assertEquals(
        Set.of(Table.VXLAN.label()),
        find(
            "../dataplane/src/main/java/io/meshd/dataplane/flowcache/VxlanPort.java",
            "TABLE = \"(\\w+)\""));
  }

  private static String name(Table table) {
    return table.family() + " " + table.label();
  }

  private static Set<String> find(String file, String pattern) throws IOException {
    return Pattern.compile(pattern)
        .matcher(Files.readString(Path.of(file)))
        .results()
        .map(match -> match.group(1))
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
