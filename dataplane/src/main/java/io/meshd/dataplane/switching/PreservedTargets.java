package io.meshd.dataplane.switching;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.PortSlice;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A network's {@link ForwardingSpec.Preserved} compiled for lookups. Immutable. */
final class PreservedTargets {
  private final LongTable<Boolean> targets;
  private final LongTable<SwitchEntry> nodeByAlias;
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
    Map<Long, SwitchEntry> aliases = new HashMap<>();
    preserved
        .aliases()
        .forEach(
            (alias, node) -> {
              SwitchEntry entry = byIp.get((long) node.bits());
              if (entry != null && entry.kind() == SwitchEntry.Kind.NODE) {
                aliases.put((long) alias.bits(), entry);
              }
            });
    nodeByAlias = new LongTable<>(aliases);
  }

  boolean has(int ip, int protocol, int port) {
    return targets.get(key(ip, protocol, port)) != null;
  }

  /** The node that has this IPv4 address as an alias; null if there is none. */
  @Nullable SwitchEntry nodeOfAlias(int ip) {
    return nodeByAlias.get((long) ip);
  }

  /** The node whose slice contains the port; null if there is none. */
  @Nullable SwitchEntry nodeOfPort(int port) {
    int slice = PortSlice.numberOf(port);
    return slice < 0 ? null : nodeBySlice[slice];
  }

  private static long key(int ip, int protocol, int port) {
    return (long) ip << 32 | (long) protocol << 16 | port;
  }
}
