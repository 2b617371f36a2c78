package io.meshd.daemon.host.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("root")
class HostTablesTest {
  private static final String BODY =
      "chain in { type filter hook input priority 0; udp dport 9 drop; }\n";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "delete table inet meshd",
        "flush table inet meshd",
        "insert rule inet meshd in accept"
      })
  void restoresTableThatAnotherProgramChanged(String change) throws Exception {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path host = scratch.make("host");
      HostTables tables = new HostTables(host);
      tables.replace(Table.BRIDGES, BODY);
      tables.replace(Table.PORTS, BODY);
      String before = listing(host);

      new NftScript(change + "\n").apply(host);
      tables.restore();
      assertEquals(before, listing(host));

      int generation = NftTable.generation(host);
      tables.restore();
      assertEquals(generation, NftTable.generation(host), "intact tables are left alone");
    }
  }

  private static String listing(Path host) throws Exception {
    return ScratchNamespaces.in(host, "/usr/sbin/nft", "list table inet meshd").out();
  }
}
