package io.meshd.daemon.observe.metrics;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Maps the counters of {@code meshctl counters} to metrics. The counters' names come from closed
 * sets ({@code DropReason}, {@code IngressCounter} and similar) and from published ports and
 * protected services, so the labels are bounded too. A counter without a family of its own appears
 * in the family {@code events} under its name, so a new counter is visible immediately.
 */
final class CounterFamilies {
  private static final Pattern PART = Pattern.compile("\\{([a-z]+)(?:=([^}]*))?}");

  static final List<Family> FAMILIES =
      List.of(
          counter(
              "dropped.{reason}",
              "dropped_frames",
              "Overlay frames dropped by this node, by reason."),
          counter(
              "policy.{verdict=denied|audited}.{network=[^.]+}.{target}.{rule=[^.]+}",
              "policy_frames",
              "Frames to a protected service that no rule allows: dropped (denied), or passed in"
                  + " audit mode (audited), by the setting that protects it (rule)."),
          counter(
              "egress.{verdict=denied|audited}.{service}",
              "egress_packets",
              "Packets of a service's tasks to destinations that are not in its allow-to list:"
                  + " dropped (denied), or passed in audit mode (audited)."),
          counter(
              "tap.{direction}_frames",
              "tap_frames",
              "Frames received from (rx) and sent to (tx) the overlay interfaces of this"
                  + " node's endpoints."),
          counter(
              "tap.{direction}_bytes",
              "tap_bytes",
              "Bytes received from (rx) and sent to (tx) the overlay interfaces of this"
                  + " node's endpoints."),
          counter(
              "vxlan.{direction}_datagrams",
              "vxlan_datagrams",
              "VXLAN datagrams received from (rx) and sent to (tx) other nodes."),
          counter(
              "vxlan.{direction}_batches",
              "vxlan_batches",
              "Batches of VXLAN datagrams received (rx) and sent (tx). In userspace, a"
                  + " batch is one system call."),
          counter(
              "vxlan.{what=sealed|opened}",
              "vxlan_encrypted_datagrams",
              "VXLAN datagrams encrypted (sealed) and decrypted (opened) on encrypted networks."),
          counter(
              "vxlan.held",
              "vxlan_held_datagrams",
              "VXLAN datagrams queued because this node did not know their sender yet."),
          counter(
              "{protocol=arp|nd}.replies",
              "neighbour_replies",
              "ARP and IPv6 neighbor discovery replies sent to this node's endpoints."),
          counter(
              "virtual.{kind}",
              "virtual_answers",
              "Packets to virtual IPs that this node responded to itself (echo reply, TCP"
                  + " reset, ICMP unreachable) or retried on another backend."),
          counter(
              "preserved.{kind}",
              "preserved_frames",
              "Request and reply frames of published ports with a source from outside the task's"
                  + " overlay: the client's address, or a node's on the ingress network."),
          counter(
              "loop.realtime_demotions",
              "loop_realtime_demotions",
              "Times that a data thread lost its realtime priority for a moment, because it used"
                  + " 20 ms of CPU time without making progress."),
          gauge(
              "path.mtu.{vtep}",
              "path_mtu_bytes",
              "Measured path MTU to another node's VXLAN address, or 0 if unknown."),
          gauge(
              "path.gso_broken.{vtep}",
              "path_gso_broken",
              "1 if batches of datagrams (UDP GSO) do not reach another node's VXLAN address"
                  + " intact, so that single datagrams are sent, else 0."),
          gauge(
              "path.lost_ports.{vtep}",
              "path_lost_source_ports",
              "UDP source ports from which no datagram reaches another node's VXLAN address, so"
                  + " that other ports are used."),
          counter(
              "path.{event}",
              "path_events",
              "Path probes and their responses, and packets adapted to the path MTU (MSS"
                  + " clamped, resegmented, fragmented or rejected with ICMP), by event."),
          gauge(
              "flows.active", "flows", "Flows to virtual IPs currently in this node's flow table."),
          gauge(
              "flows.room",
              "flows_room",
              "Capacity of this node's flow table for virtual IPs, in flows."),
          counter(
              "flows.{event}",
              "flow_events",
              "Flows to virtual IPs that were opened, closed, or evicted from the flow table."),
          counter(
              "backends.ejections",
              "backend_ejections",
              "Times a backend of a virtual IP was temporarily ejected from load"
                  + " balancing after failures."),
          counter(
              "ingress.bytes.{direction}",
              "ingress_bytes",
              "Bytes proxied through published TCP ports, by direction."),
          counter(
              "ingress.buffers.{event}",
              "ingress_buffer_events",
              "Reads on published TCP ports with no spare proxy buffer because of slow"
                  + " receivers. Each costs an extra system call; no data is lost."),
          gauge(
              "ingress.carried.{what}",
              "ingress_carried",
              "Open TCP connections and UDP sessions on this node's published ports"
                  + " (now), and their limit (most)."),
          counter(
              "ingress.listener.{event}",
              "ingress_listener_events",
              "Listening sockets of published ports that were opened or closed, and"
                  + " failures to bind or accept."),
          counter(
              "ingress.attempt.{reason}",
              "ingress_failed_attempts",
              "Failed attempts to connect to a backend of a published TCP port, by"
                  + " reason. The next backend is then tried."),
          counter(
              "ingress.failed.{reason}",
              "ingress_failed_connections",
              "Connections to published TCP ports that ended with a reset, by reason."),
          counter(
              "ingress.backend.ejected",
              "ingress_backend_ejections",
              "Times a backend of a published port was temporarily ejected from load"
                  + " balancing after failures."),
          counter(
              "ingress.udp.session.{event}",
              "ingress_udp_sessions",
              "Sessions on published UDP ports that were opened, expired, evicted, or"
                  + " moved to another backend."),
          counter(
              "ingress.udp.dropped.{reason}",
              "ingress_udp_dropped_datagrams",
              "Datagrams dropped on published UDP ports, by reason."),
          counter(
              "ingress.udp.backend_unreachable",
              "ingress_udp_unreachable_backends",
              "ICMP errors received from backends of published UDP ports."),
          counter(
              "ingress.udp.{direction}",
              "ingress_udp_datagrams",
              "Datagrams proxied through published UDP ports, by direction."),
          counter(
              "ingress.preserve.{port}.kept",
              "ingress_preserved",
              "Connections and UDP sessions on a published port whose client address was"
                  + " preserved."),
          counter(
              "ingress.preserve.{port}.fallback.{reason}",
              "ingress_unpreserved",
              "Connections and UDP sessions on a published port whose client address"
                  + " could not be preserved, by reason. The task sees another address,"
                  + " or a strict port refuses the client."),
          counter(
              "ingress.{stage}",
              "ingress_connections",
              "Connections to published TCP ports that were accepted, connected to a"
                  + " backend, or completed normally."),
          gauge(
              "floating.held.{address}",
              "floating_address_held",
              "1 if this node holds the floating address, else 0."),
          counter(
              "floating.taken.{address}",
              "floating_address_takeovers",
              "Times this node took the floating address."),
          counter(
              "host_ports.dropped.{reason}",
              "host_port_dropped_packets",
              "Packets to host-mode ports, or to a container's egress address, that the kernel"
                  + " dropped because the client is not on the port's allow-list."),
          counter(
              "dns.queries.{transport}",
              "dns_queries",
              "Queries received by the embedded DNS server, by transport."),
          counter(
              "dns.answers.{kind}",
              "dns_answers",
              "Responses sent by the embedded DNS server, by kind (outside means external DNS)."),
          counter(
              "dns.{reason=refused|malformed|not_implemented}",
              "dns_refusals",
              "DNS queries rejected as refused, malformed or not implemented."),
          counter(
              "dns.dropped.{reason}",
              "dns_dropped_queries",
              "DNS queries dropped without a response, by reason."),
          counter(
              "dns.forward.{event}",
              "dns_forward_events",
              "External DNS queries that were sent upstream, served from the cache,"
                  + " merged with an identical query (joined), or failed, by event."),
          counter(
              "{door}.refused.{reason}",
              "refused_connections",
              "Connections and requests refused by this node, by listener (door) and reason."),
          counter(
              "{door=api.socket}.refused",
              "refused_users",
              "API socket connections refused because the discovery socket has too many, or"
                  + " because the user is not root or in the"
                  + " meshd group."),
          counter(
              "log.lost.{kind}",
              "lost_log_lines",
              "Log lines dropped because standard error was blocked, by kind (audit or other)."),
          gauge(
              "control.strangers",
              "control_strangers",
              "Open connections to the control port (TCP 2377) that have not authenticated yet."),
          counter(
              "managers.{event}",
              "manager_events",
              "Raft requests, connections and transport errors between this manager and"
                  + " the others, by event."),
          counter(
              "gossip.{over=datagram|stream}_bytes_{direction}",
              "gossip_bytes",
              "Gossip bytes sent and received over UDP (datagram) and TCP (stream)."),
          counter(
              "gossip.refused_{reason}",
              "gossip_refused",
              "Gossip messages rejected because they could not be decrypted or decoded,"
                  + " by reason."),
          counter(
              "gossip.{event}",
              "gossip_events",
              "Gossip events such as probes, state exchanges and record updates, by event."),
          counter(
              "{counter}",
              "events",
              "Counters that have no metric of their own, by their name in meshctl counters."));

  /**
   * A metric.
   *
   * @param name without {@code _total}
   * @param labels in the order of the pattern's groups
   */
  record Family(String name, String help, boolean gauge, Pattern pattern, List<String> labels) {}

  /** One value of a family, with its labels' values in the family's order. */
  record Point(List<String> labels, long value) {}

  private CounterFamilies() {}

  private static Family counter(String pattern, String name, String help) {
    return family(pattern, name, help, false);
  }

  private static Family gauge(String pattern, String name, String help) {
    return family(pattern, name, help, true);
  }

  /**
   * In the pattern, {@code {label}} matches anything, and {@code {label=regex}} what the regex
   * matches.
   */
  private static Family family(String pattern, String name, String help, boolean gauge) {
    List<String> labels = new ArrayList<>();
    StringBuilder regex = new StringBuilder();
    Matcher part = PART.matcher(pattern);
    int at = 0;
    while (part.find()) {
      labels.add(part.group(1));
      String taken = part.group(2) == null ? ".+" : part.group(2);
      regex.append(Pattern.quote(pattern.substring(at, part.start())));
      regex.append('(').append(taken).append(')');
      at = part.end();
    }
    regex.append(Pattern.quote(pattern.substring(at)));
    return new Family("meshd_" + name, help, gauge, Pattern.compile(regex.toString()), labels);
  }

  /** Groups the counters by family, sorted by the families' names. */
  static Map<Family, List<Point>> of(Map<String, Long> counters) {
    Map<Family, List<Point>> all = new TreeMap<>(Comparator.comparing(Family::name));
    counters.forEach(
        (name, value) -> {
          for (Family family : FAMILIES) {
            Matcher matcher = family.pattern().matcher(name);
            if (matcher.matches()) {
              List<String> labels = new ArrayList<>();
              for (int i = 1; i <= matcher.groupCount(); i++) {
                labels.add(matcher.group(i));
              }
              all.computeIfAbsent(family, f -> new ArrayList<>()).add(new Point(labels, value));
              return;
            }
          }
        });
    return all;
  }
}
