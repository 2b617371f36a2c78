package io.meshd.daemon.network.floating;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.firewall.HostTables;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.socket.ListeningPort;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class PortFilterTest {
  private static final String ADDRESS = "192.0.2.50";

  @Test
  void addressIsUnprotectedUntilTheKernelHasItsRules() throws IOException {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      PortFilter filter = new PortFilter(new HostTables(scratch.make("host")), List.of());
      assertFalse(filter.protects(ADDRESS, false));
      filter.apply(Map.of(ADDRESS, new PortFilter.Rules(Set.of(), false)));
      assertTrue(filter.protects(ADDRESS, false));

      Set<ListeningPort> refused = Set.of(new ListeningPort("tcp", ADDRESS, 70_000));
      assertThrows(
          IOException.class,
          () -> filter.apply(Map.of(ADDRESS, new PortFilter.Rules(refused, true))));
      assertFalse(filter.protects(ADDRESS, true));

      filter.apply(Map.of(ADDRESS, new PortFilter.Rules(Set.of(), true)));
      assertTrue(filter.protects(ADDRESS, true));
    }
  }
}
