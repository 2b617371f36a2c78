package io.meshd.dataplane.switching;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.NetworkPolicy.Mode;
import io.meshd.dataplane.NetworkPolicy.Rule;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The {@link NetworkPolicy} of one network, compiled for lookups. Immutable. */
final class PolicyTable {
  private static final int EVERYBODY = -1;

  /**
   * @param index its place in this table
   * @param network the network's name
   */
  record Group(int index, String network, NetworkPolicy.Group spec, PolicyState.Counters counters) {
    Mode mode() {
      return spec.mode();
    }
  }

  /**
   * An endpoint or a virtual IP.
   *
   * @param flows null unless it is a protected endpoint of this node
   */
  record Member(Group group, @Nullable OutboundFlows flows) {}

  final PolicyState state;
  final List<Group> groups = new ArrayList<>();
  final List<OutboundFlows> flows = new ArrayList<>();

  private final List<Rule> rules;
  private final Member unlisted;
  private final LongTable<Member> members;

  /** By pair of groups: the first service of each range, and the one after its last. */
  private final LongTable<int[]> grants;

  PolicyTable(ForwardingSpec.Network network, PolicyState state) {
    this.state = state;
    NetworkPolicy policy = network.policy();
    rules = policy.rules();
    unlisted = add(network, policy.unlisted());
    Map<Long, Member> byIp = new HashMap<>();
    for (NetworkPolicy.Group group : policy.groups()) {
      Member member = add(network, group);
      group.members().forEach(ip -> byIp.put((long) ip.bits(), member));
    }
    for (ForwardingSpec.LocalPort port : network.ports()) {
      long ip = port.address().ip().bits();
      Group group = byIp.getOrDefault(ip, unlisted).group;
      if (group.mode() != Mode.OPEN) {
        flows.add(state.flows(port.port()));
        byIp.put(ip, new Member(group, flows.getLast()));
      }
    }
    members = new LongTable<>(byIp);
    grants = compileGrants(policy);
  }

  private Member add(ForwardingSpec.Network network, NetworkPolicy.Group group) {
    PolicyState.Counters counters = state.counters(network.vni(), group.name());
    groups.add(new Group(groups.size(), network.name(), group, counters));
    return new Member(groups.getLast(), null);
  }

  private LongTable<int[]> compileGrants(NetworkPolicy policy) {
    Map<String, Integer> indexes = new HashMap<>(Map.of(Rule.EVERYBODY, EVERYBODY));
    groups.forEach(group -> indexes.putIfAbsent(group.spec.name(), group.index));
    Map<Long, int[]> byPair = new HashMap<>();
    Grants.of(policy)
        .forEach(
            (pair, ranges) -> {
              Integer source = indexes.get(pair.source());
              Integer target = indexes.get(pair.target());
              if (source != null && target != null) {
                IntStream bounds =
                    ranges.stream().flatMapToInt(r -> IntStream.of(r.first(), r.last() + 1));
                byPair.put(pair(source, target), bounds.toArray());
              }
            });
    return new LongTable<>(byPair);
  }

  Member member(SwitchEntry entry) {
    return Objects.requireNonNullElse(members.get(entry.ip()), unlisted);
  }

  /** Whether a rule allows flows to this {@link Grants#service}. */
  boolean allows(Group source, Group target, int service) {
    return covers(grants.get(pair(source.index, target.index)), service)
        || covers(grants.get(pair(EVERYBODY, target.index)), service);
  }

  private static boolean covers(int @Nullable [] bounds, int service) {
    if (bounds == null) {
      return false;
    }
    int found = Arrays.binarySearch(bounds, service);
    int boundsPassed = found >= 0 ? found + 1 : -found - 1;
    return boundsPassed % 2 == 1;
  }

  /** The name of the first rule that {@link #allows} a flow. Slow, for traces. */
  String ruleName(Group source, Group target, int service) {
    return rules.stream()
        .filter(rule -> rule.target().equals(target.spec.name()))
        .filter(rule -> List.of(Rule.EVERYBODY, source.spec.name()).contains(rule.source()))
        .filter(rule -> Grants.range(rule).first() <= service)
        .filter(rule -> service <= Grants.range(rule).last())
        .findFirst()
        .orElseThrow()
        .name();
  }

  private static long pair(int source, int target) {
    return (long) source << Integer.SIZE | Integer.toUnsignedLong(target);
  }
}
