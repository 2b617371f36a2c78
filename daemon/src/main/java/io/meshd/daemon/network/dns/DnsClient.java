package io.meshd.daemon.network.dns;

import io.meshd.ipam.Ipv6;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A task, container or endpoint that sends queries, and what it may see.
 *
 * @param name of the task, container or endpoint, or its address; limits on forwarded queries apply
 *     per name ({@link QueryShares})
 * @param zones of the client's networks, in the order in which they are searched; the first zone
 *     that has a name answers
 * @param resolvers for names outside the swarm; empty for the node's own
 * @param isolated whether all its networks are internal: the node's resolvers would carry data out
 *     of them, so without resolvers it learns no names of the outside
 * @param sandbox the network namespace of a container that has a {@link ContainerResolver}, else
 *     null
 * @param viaEngine whether other names are left to the Engine's DNS server in {@code sandbox}
 * @param taskNetns a task's network namespace, from which its own resolvers are asked
 */
public record DnsClient(
    String name,
    List<Zone> zones,
    List<String> resolvers,
    boolean isolated,
    @Nullable Path sandbox,
    boolean viaEngine,
    @Nullable Path taskNetns) {
  public DnsClient(String name, List<Zone> zones, List<String> resolvers) {
    this(name, zones, resolvers, false, null, false, null);
  }

  DnsClient with(List<String> otherResolvers) {
    return new DnsClient(name, zones, otherResolvers, isolated, sandbox, viaEngine, taskNetns);
  }

  DnsClient inSandbox(@Nullable Path netns) {
    return new DnsClient(name, zones, resolvers, isolated, netns, viaEngine, taskNetns);
  }

  DnsClient inTask(@Nullable Path netns) {
    return new DnsClient(name, zones, resolvers, isolated, sandbox, viaEngine, netns);
  }

  /** This container when it asks at 127.0.0.11. The Engine confirms the isolation itself. */
  DnsClient beforeEngine() {
    boolean certain = isolated && !mayBeIsolated();
    return new DnsClient(name, zones, resolvers, certain, sandbox, true, taskNetns);
  }

  /**
   * Whether {@code isolated} has yet to be confirmed: a container that a user runs may be on
   * networks of the Engine too, which the cluster's state does not have.
   */
  boolean mayBeIsolated() {
    return isolated && sandbox != null && taskNetns == null;
  }

  /** False if no resolver may be asked for this client. */
  boolean hasExternalDns() {
    return !isolated || mayBeIsolated() || !resolvers.isEmpty();
  }

  /** This client on internal networks only, with those of its resolvers that are there. */
  DnsClient isolate() {
    List<String> reached = resolvers.stream().filter(this::reachesOnNetwork).toList();
    return new DnsClient(name, zones, reached, true, sandbox, viaEngine, taskNetns);
  }

  /** This client without doubt about its isolation. {@code isolation} gets the sandbox. */
  DnsClient confirm(Predicate<Path> isolation) {
    return sandbox == null || !mayBeIsolated()
        ? this
        : new DnsClient(name, zones, resolvers, isolation.test(sandbox), null, false, taskNetns);
  }

  /** Whether a resolver has an address on one of the client's networks. */
  boolean reachesOnNetwork(String resolver) {
    InetSocketAddress server = Forwarder.server(resolver);
    return server != null && hasOnNetwork(server.getAddress());
  }

  boolean hasOnNetwork(InetAddress address) {
    ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
    return address instanceof Inet4Address
        ? zones.stream().anyMatch(zone -> zone.contains(bytes.getInt(0)))
        : zones.stream()
            .anyMatch(zone -> zone.contains(new Ipv6(bytes.getLong(0), bytes.getLong(Long.BYTES))));
  }

  static DnsClient withoutZones(String name) {
    return new DnsClient(name, List.of(), List.of());
  }
}
