package io.meshd.dataplane.switching;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.PortSlice;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A network's {@link ForwardingSpec.Preserved} compiled for lookups. Immutable. */
final class PreservedTargets {
  private final LongTable<Boolean> targets;
  private final LongTable<SwitchEntry> nodeByStandIn;
  private final @Nullable SwitchEntry[] nodeBySlice = new SwitchEntry[PortSlice.COUNT];

  PreservedTargets(ForwardingSpec.Preserved preserved, LongTable<SwitchEntry> byIp) {
    Map<Long, Boolean> ports = new HashMap<>();
    for (ForwardingSpec.PreservedTarget target : preserved.targets()) {
      ports.put(key(target.ip().bits(), target.protocol(), target.port()), true);
    }
    targets = new LongTable<>(ports);
    for (ForwardingSpec.NodeSlice node : preserved.slices()) {
      SwitchEntry entry = byIp.get((long) node.node().bits());
      if (entry != null && entry.kind() == SwitchEntry.Kind.NODE) {
        nodeBySlice[node.slice().number()] = entry;
      }
    }
    Map<Long, SwitchEntry> standIns = new HashMap<>();
    preserved
        .standIns()
        .forEach(
            (standIn, node) -> {
              SwitchEntry entry = byIp.get((long) node.bits());
              if (entry != null && entry.kind() == SwitchEntry.Kind.NODE) {
                standIns.put((long) standIn.bits(), entry);
              }
            });
    nodeByStandIn = new LongTable<>(standIns);
  }

  boolean has(int ip, int protocol, int port) {
    return targets.get(key(ip, protocol, port)) != null;
  }

  /**
   * The node whose stand-in is this address, or else whose slice contains the port; null if there
   * is none.
   *
   * @param client the IPv4 address that the task sees; 0 for IPv6
   */
  @Nullable SwitchEntry nodeOf(int client, int port) {
    SwitchEntry owner = nodeByStandIn.get((long) client);
    if (owner != null) {
      return owner;
    }
    int slice = PortSlice.numberOf(port);
    return slice < 0 ? null : nodeBySlice[slice];
  }

  private static long key(int ip, int protocol, int port) {
    return (long) ip << 32 | (long) protocol << 16 | port;
  }
}
