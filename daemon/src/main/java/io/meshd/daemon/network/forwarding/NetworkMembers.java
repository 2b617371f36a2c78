package io.meshd.daemon.network.forwarding;

import io.meshd.api.OneOffs;
import io.meshd.api.Services;
import io.meshd.daemon.state.AllowRule;
import io.meshd.daemon.state.AllowRule.Kind;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.Ipv4Address;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The services, containers and attached namespaces on one network, as the rules name them. Pure;
 * every node finds the same members, because it knows all that is on its networks.
 */
final class NetworkMembers {
  /** By a service's ID, or by the label of containers and namespaces. */
  private final Map<String, Member> byKey = new TreeMap<>();

  /** By kind and by the name in lower case. */
  private final Map<Kind, NavigableMap<String, List<Member>>> byName = new HashMap<>();

  /** A service with its tasks, or the containers or the namespace that have one name. */
  static final class Member {
    final Kind kind;
    final String name;
    @Nullable ServiceAccess access;

    /** Of its tasks and endpoints, in order. */
    final List<Ipv4Address> addresses = new ArrayList<>();

    @Nullable Ipv4Address virtualIp;

    /** Unique on the network: a removed service may have the name of a new one. */
    String label;

    private Member(Kind kind, String name, @Nullable ServiceAccess access) {
      this.kind = kind;
      this.name = name;
      this.access = access;
      this.label = kind == Kind.SERVICE ? name : kind.name().toLowerCase(Locale.ROOT) + "/" + name;
    }
  }

  NetworkMembers(ClusterState state, String networkId) {
    for (ServiceRecord service : state.services().values()) {
      if (ServiceSpecs.networks(service.spec()).stream()
          .anyMatch(config -> config.target().equals(networkId))) {
        add(service);
      }
      for (Services.VirtualIp vip : service.virtualIps()) {
        if (vip.networkId().equals(networkId)) {
          add(service).virtualIp = Ipv4Address.parse(vip.addr().split("/", 2)[0]);
        }
      }
    }
    Map<Ipv4Address, Member> owners = new TreeMap<>(Comparator.comparingInt(Ipv4Address::bits));
    for (TaskRecord task : state.tasks().values()) {
      for (Attachment at : task.attachments()) {
        if (at.networkId().equals(networkId)) {
          ServiceRecord service = state.services().get(task.serviceId());
          Member member =
              service != null
                  ? add(service)
                  : add(task.serviceId(), Kind.SERVICE, task.serviceName(), task.lastAccess());
          if (member.access == null && task.oneOff()) {
            member.access = task.lastAccess(); // one that is known only by gossip has none
          }
          // A task that is ending leaves its address to a new owner.
          owners.merge(
              Ipv4Address.parse(at.address()), member, (old, now) -> task.reachable() ? now : old);
        }
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (endpoint.attachment().networkId().equals(networkId)) {
        owners.put(Ipv4Address.parse(endpoint.attachment().address()), add(endpoint));
      }
    }
    owners.forEach((address, member) -> member.addresses.add(address));
    Map<String, Member> labels = new HashMap<>();
    byKey.forEach(
        (key, member) -> {
          if (OneOffs.is(key)) {
            member.label = key; // the service's counters keep their name
          } else if (labels.putIfAbsent(member.label, member) != null) {
            member.label += "." + key;
          }
        });
  }

  private Member add(ServiceRecord service) {
    return add(service.id(), Kind.SERVICE, service.name(), ServiceAccess.of(service.spec()));
  }

  /** A namespace that is attached for a service counts as one of its tasks. */
  private Member add(EndpointRecord endpoint) {
    Member service = endpoint.serviceId() == null ? null : byKey.get(endpoint.serviceId());
    Kind kind = endpoint.container() == null ? Kind.ENDPOINT : Kind.CONTAINER;
    return service != null
        ? service
        : add(kind + "/" + endpoint.name(), kind, endpoint.name(), null);
  }

  private Member add(String key, Kind kind, String name, @Nullable ServiceAccess access) {
    return byKey.computeIfAbsent(
        key,
        _ -> {
          Member member = new Member(kind, name, access);
          names(kind)
              .computeIfAbsent(name.toLowerCase(Locale.ROOT), _ -> new ArrayList<>())
              .add(member);
          return member;
        });
  }

  private NavigableMap<String, List<Member>> names(Kind kind) {
    return byName.computeIfAbsent(kind, _ -> new TreeMap<>());
  }

  /** In an order that depends only on the state. */
  List<Member> all() {
    return List.copyOf(byKey.values());
  }

  /**
   * The members that a rule names. A name without a kind means services of {@code stack} if it
   * matches any on this network, and otherwise services with that full name.
   */
  List<Member> named(AllowRule rule, @Nullable String stack) {
    if (rule.kind() == null && stack != null) {
      List<Member> own =
          matching(Kind.SERVICE, stack.toLowerCase(Locale.ROOT) + "_" + rule.pattern());
      if (!own.isEmpty()) {
        return own;
      }
    }
    return matching(rule.kind() == null ? Kind.SERVICE : rule.kind(), rule.pattern());
  }

  private List<Member> matching(Kind kind, String pattern) {
    String[] parts = pattern.split("\\*", -1);
    String last = parts.length == 1 ? pattern : parts[0] + Character.MAX_VALUE;
    return names(kind).subMap(parts[0], true, last, true).entrySet().stream()
        .filter(named -> parts.length == 1 || AllowRule.matches(parts, named.getKey()))
        .flatMap(named -> named.getValue().stream())
        .sorted(Comparator.comparing(member -> member.label))
        .toList();
  }
}
