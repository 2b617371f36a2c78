package io.meshd.dataplane;

import java.util.List;

/**
 * Which endpoints of a network may open flows to which others. Replies pass, as do frames from and
 * to nodes, and from an endpoint to itself. The receiver's node enforces it; a flow to a virtual IP
 * is also checked on the client's node, before it gets a backend.
 *
 * @param groups each with a name of its own; an address is in at most one
 * @param unlisted the group of all endpoints and virtual IPs that no other group lists
 * @param rules those that name an unknown group have no effect
 */
public record NetworkPolicy(List<Group> groups, Group unlisted, List<Rule> rules) {
  /** Everybody may open flows to everybody. */
  public static final NetworkPolicy NONE =
      new NetworkPolicy(List.of(), new Group("", Mode.OPEN, "", List.of()), List.of());

  public NetworkPolicy {
    groups = List.copyOf(groups);
    rules = List.copyOf(rules);
  }

  /** Whether any group is protected. */
  public boolean restricts() {
    return unlisted.mode != Mode.OPEN || groups.stream().anyMatch(group -> group.mode != Mode.OPEN);
  }

  /** What happens to a flow to a group that no rule allows. */
  public enum Mode {
    /** It passes. */
    OPEN,
    /** It passes, and is counted and recorded. */
    AUDIT,
    /** It is dropped. */
    ENFORCE
  }

  /**
   * Endpoints that the rules treat alike, such as the tasks of a service.
   *
   * @param name for rules and counters
   * @param protectedBy names the setting that refuses a flow, for traces and drop records
   * @param members IPv4 addresses of endpoints on any node, and of the service's virtual IP; they
   *     also stand for the endpoints' IPv6 addresses and routed subnets
   */
  public record Group(String name, Mode mode, String protectedBy, List<Ipv4Address> members) {
    public Group {
      members = List.copyOf(members);
    }
  }

  /**
   * Allows flows from one group to another.
   *
   * @param name for traces; need not be unique
   * @param source a group's name, or {@link #EVERYBODY}
   * @param protocol as in the IPv4 header, where 1 includes ICMPv6; or {@link #ANY_PROTOCOL}
   * @param firstPort with {@code lastPort} the destination ports, inclusive; only for TCP and UDP
   */
  public record Rule(
      String name, String source, String target, int protocol, int firstPort, int lastPort) {
    public static final String EVERYBODY = "*";

    /** All protocols and all ports. */
    public static final int ANY_PROTOCOL = 0;
  }
}
