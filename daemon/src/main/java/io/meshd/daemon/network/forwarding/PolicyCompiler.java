package io.meshd.daemon.network.forwarding;

import io.meshd.api.Services;
import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.network.forwarding.NetworkMembers.Member;
import io.meshd.daemon.state.AllowRule;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.NetworkPolicy.Group;
import io.meshd.dataplane.NetworkPolicy.Mode;
import io.meshd.dataplane.NetworkPolicy.Rule;
import io.meshd.dataplane.RoutedSubnets;
import io.meshd.dataplane.RoutedSubnets.Route;
import io.meshd.dataplane.RoutedSubnets.Subnet;
import io.meshd.dataplane.sys.thread.Failures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Compiles who may connect to whom on a network, and for which subnets its tasks route. Pure. The
 * result is part of the same table as the network's endpoints, so no task is ever reachable before
 * its rules apply.
 */
public final class PolicyCompiler {
  /** The group of the containers and namespaces that no rule names. */
  private static final String UNLISTED = "attached/*";

  private static final String BY_NETWORK = "default-policy";

  private final NetworkRecord network;
  private final NetworkMembers members;
  private final Mode byDefault;

  private PolicyCompiler(ClusterState state, NetworkRecord network) {
    this.network = network;
    members = new NetworkMembers(state, network.id());
    byDefault = byDefault(network);
  }

  /** A Docker Swarm's network stays open: its services cannot have rules. */
  private static Mode byDefault(NetworkRecord network) {
    return switch (network.swarm() == null ? network.defaultPolicy() : "allow") {
      case "deny" -> Mode.ENFORCE;
      case "audit" -> Mode.AUDIT;
      default -> Mode.OPEN;
    };
  }

  /** Adds policy and routes to a network's table. On the ingress network only nodes connect. */
  static ForwardingSpec.Network complete(
      ForwardingSpec.Network table, ClusterState state, NetworkRecord network) {
    if (network.ingress() || !isUsed(state, network)) {
      return table;
    }
    PolicyCompiler compiler = new PolicyCompiler(state, network);
    return table.with(compiler.policy(), compiler.routes());
  }

  /** Whether any endpoint on a node's networks refuses connections. */
  static boolean enforces(ForwardingSpec spec) {
    return spec.networks().stream()
        .map(ForwardingSpec.Network::policy)
        .flatMap(policy -> Stream.concat(Stream.of(policy.unlisted()), policy.groups().stream()))
        .anyMatch(group -> group.mode() == Mode.ENFORCE);
  }

  private static boolean isUsed(ClusterState state, NetworkRecord network) {
    return byDefault(network) != Mode.OPEN
        || state.services().values().stream().anyMatch(one -> ServiceAccess.of(one.spec()) != null)
        || state.tasks().values().stream().anyMatch(task -> task.lastAccess() != null);
  }

  /** The policy that {@link #complete} gives every node. */
  static NetworkPolicy policyOf(ClusterState state, NetworkRecord network) {
    return network.ingress() || !isUsed(state, network)
        ? NetworkPolicy.NONE
        : new PolicyCompiler(state, network).policy();
  }

  private NetworkPolicy policy() {
    List<Rule> rules = new ArrayList<>();
    for (Member target : members.all()) {
      ServiceAccess access = target.access;
      if (access != null) {
        // A rule that cannot be compiled allows nothing.
        access
            .rules()
            .forEach(
                text ->
                    Failures.isolate(
                        "service " + target.name,
                        () -> rules.addAll(expand(AllowRule.parse(text), access, target))));
      }
    }
    Set<String> sources = new HashSet<>();
    rules.forEach(rule -> sources.add(rule.source()));
    List<Group> groups = new ArrayList<>();
    for (Member member : members.all()) {
      Group group = group(member);
      // Counters name each protected service; containers come and go, and share one group.
      if (sources.contains(member.label)
          || (member.kind == AllowRule.Kind.SERVICE && group.mode() != Mode.OPEN)) {
        groups.add(group);
      }
    }
    NetworkPolicy policy =
        new NetworkPolicy(groups, new Group(UNLISTED, byDefault, BY_NETWORK, List.of()), rules);
    return policy.restricts() ? policy : NetworkPolicy.NONE;
  }

  private List<Rule> expand(AllowRule rule, ServiceAccess access, Member target) {
    Stream<String> sources =
        rule.everybody()
            ? Stream.of(Rule.EVERYBODY)
            : members.named(rule, access.stack()).stream().map(member -> member.label);
    return sources
        .map(
            source ->
                new Rule(
                    rule.text(),
                    source,
                    target.label,
                    rule.protocol(),
                    rule.firstPort(),
                    rule.lastPort()))
        .toList();
  }

  /** A service's own settings come before the network's default. */
  private Group group(Member member) {
    List<Ipv4Address> addresses =
        Stream.concat(member.addresses.stream(), Stream.ofNullable(member.virtualIp)).toList();
    Services.Policy own = member.access == null ? null : member.access.policy();
    if (own == null || (own.allowTo() != null && own.allowFrom() == null && own.mode() == null)) {
      return new Group(member.label, byDefault, BY_NETWORK, addresses);
    }
    Mode mode = "audit".equals(own.mode()) ? Mode.AUDIT : Mode.ENFORCE;
    if (own.allowFrom() != null) {
      return new Group(member.label, mode, "allow-from", addresses);
    }
    if (byDefault != Mode.OPEN) {
      return new Group(member.label, mode, BY_NETWORK, addresses);
    }
    // Without rules there is nothing to enforce, but an audit shows who connects.
    return new Group(member.label, mode == Mode.AUDIT ? mode : Mode.OPEN, "policy-mode", addresses);
  }

  private RoutedSubnets routes() {
    List<Route> routes = new ArrayList<>();
    for (Member member : members.all()) {
      for (String text : member.access == null ? List.<String>of() : member.access.subnets()) {
        Failures.isolate(
            "service " + member.name,
            () -> member.addresses.forEach(at -> routes.add(new Route(at, Subnet.parse(text)))));
      }
    }
    if (routes.isEmpty()) {
      return RoutedSubnets.NONE;
    }
    List<String> reserved = new ArrayList<>(List.of(NodeNamespace.RESOLVER + "/32"));
    network.subnets().forEach(subnet -> reserved.add(subnet.subnet()));
    if (network.ipv6() != null) {
      reserved.add(network.ipv6().subnet());
    }
    return new RoutedSubnets(routes, reserved.stream().map(Subnet::parse).toList());
  }

  /**
   * The rules that name nobody on any network of their service, by the service's name.
   *
   * @param state the whole state
   */
  public static Map<String, List<String>> unmatched(ClusterState state) {
    Map<String, NetworkMembers> networks = new HashMap<>();
    Map<String, List<String>> unmatched = new TreeMap<>();
    for (ServiceRecord service : state.services().values()) {
      ServiceAccess access = ServiceAccess.of(service.spec());
      if (access == null) {
        continue;
      }
      for (String text : access.rules()) {
        AllowRule rule = AllowRule.parse(text);
        if (!rule.everybody()
            && ServiceSpecs.networks(service.spec()).stream()
                .map(
                    on ->
                        networks.computeIfAbsent(on.target(), id -> new NetworkMembers(state, id)))
                .allMatch(on -> on.named(rule, access.stack()).isEmpty())) {
          unmatched.computeIfAbsent(service.name(), _ -> new ArrayList<>()).add(text);
        }
      }
    }
    return unmatched;
  }
}
