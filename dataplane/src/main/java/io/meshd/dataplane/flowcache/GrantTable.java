package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.NetworkPolicy.Rule;
import io.meshd.dataplane.flowcache.Fields.Grant;
import io.meshd.dataplane.switching.Grants;
import io.meshd.dataplane.switching.Grants.Range;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.bpf.Bpf;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the BPF programs what the policies allow: a map from a pair of groups to its {@link Grant}.
 * What the map lacks, because it is full or a pair has too many ranges, is left to the switch.
 */
final class GrantTable {
  private static final Logger LOG = LoggerFactory.getLogger(GrantTable.class);

  private static final int MOST = 1 << 16;

  /** A range that no service is in. */
  private static final Range NOTHING = new Range(Integer.MAX_VALUE, Integer.MAX_VALUE);

  private record GroupName(int vni, String name) {}

  private record Key(int source, int target) {}

  private final int map;
  private final Map<Key, List<Range>> entries = new HashMap<>();
  private Map<Key, List<Range>> next = Map.of();

  /** A group keeps its number, and no other one gets it, so that an update mixes up nothing. */
  private Map<GroupName, Integer> numbers = Map.of();

  private int lastNumber = Grant.EVERYBODY;
  private boolean full;

  /**
   * @param map from {@link #createMap}; the caller closes it
   */
  GrantTable(int map) {
    this.map = map;
  }

  static int createMap() throws IOException {
    return Bpf.hashMap("meshd_grants", Grant.KEY_BYTES, Grant.BYTES, MOST);
  }

  int map() {
    return map;
  }

  /** The number of a group in the last spec; -1 if it has no such group. */
  int number(int vni, String group) {
    return numbers.getOrDefault(new GroupName(vni, group), -1);
  }

  /** Removes the entries that a new spec does not have, or has otherwise. */
  void forgetOthers(ForwardingSpec spec) {
    List<ForwardingSpec.Network> networks =
        spec.networks().stream()
            .filter(network -> EndpointTable.mayUseKernel(network) && network.policy().restricts())
            .toList();
    numberGroups(networks);
    next = new HashMap<>();
    networks.forEach(this::compile);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(Grant.KEY_BYTES, 8);
      for (Key old : List.copyOf(entries.keySet())) {
        if (!entries.getOrDefault(old, List.of()).equals(next.get(old))) {
          Bpf.remove(map, write(old, key));
          entries.remove(old);
        }
      }
    }
  }

  private void numberGroups(List<ForwardingSpec.Network> networks) {
    Map<GroupName, Integer> kept = new HashMap<>();
    for (ForwardingSpec.Network network : networks) {
      keep(new GroupName(network.vni(), network.policy().unlisted().name()), kept);
      for (NetworkPolicy.Group group : network.policy().groups()) {
        keep(new GroupName(network.vni(), group.name()), kept);
      }
    }
    numbers = kept;
  }

  private void keep(GroupName group, Map<GroupName, Integer> kept) {
    Integer known = numbers.get(group);
    kept.put(group, known == null ? ++lastNumber : known);
  }

  private void compile(ForwardingSpec.Network network) {
    Grants.of(network.policy())
        .forEach(
            (pair, ranges) -> {
              boolean everybody = pair.source().equals(Rule.EVERYBODY);
              int source = everybody ? Grant.EVERYBODY : number(network.vni(), pair.source());
              int target = number(network.vni(), pair.target());
              if (source >= 0 && target >= 0) {
                next.put(new Key(source, target), ranges);
              }
            });
  }

  /** Adds the entries that are new in the last spec. */
  void learn() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(Grant.KEY_BYTES, 8);
      MemorySegment value = arena.allocate(Grant.BYTES, 8);
      next.forEach(
          (added, ranges) -> {
            if (entries.containsKey(added)) {
              return;
            }
            int result = Bpf.put(map, write(added, key), write(ranges, value));
            if (result >= 0) {
              entries.put(added, ranges);
            } else if (!full) {
              full = true;
              LOG.warn(
                  "flow-cache: cannot add all policy rules to the eBPF fast path; meshd forwards the traffic of the rest: {}",
                  Libc.strerror(-result));
            }
          });
    }
  }

  private static MemorySegment write(Key key, MemorySegment to) {
    to.set(JAVA_INT, Grant.SOURCE.offset(), key.source);
    to.set(JAVA_INT, Grant.TARGET.offset(), key.target);
    return to;
  }

  private static MemorySegment write(List<Range> ranges, MemorySegment to) {
    for (int i = 0; i < Grant.RANGES; i++) {
      Range range = i < ranges.size() ? ranges.get(i) : NOTHING;
      to.set(JAVA_LONG, Grant.minusFirst(i).offset(), -range.first());
      to.set(JAVA_LONG, Grant.span(i).offset(), (long) range.last() - range.first());
    }
    return to;
  }
}
