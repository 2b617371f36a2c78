package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * JSON types of {@code /mesh/v1/flows}, {@code /mesh/v1/drops} and {@code /mesh/v1/packets}. Each
 * line of an answer is a document from one node, in the order of arrival.
 */
public final class Traffic {
  /** The reason of a {@link Drop} by a published port's allow-list. */
  public static final String NOT_ALLOWED = "not_allowed";

  private Traffic() {}

  /** Whether a policy or an allow-list has refused the frame, or would outside audit mode. */
  public static boolean isDenial(Drop drop) {
    return drop.reason().startsWith("policy_") || drop.reason().equals(NOT_ALLOWED);
  }

  /** A manager's request for flows, drops or packets of a node. */
  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "Ask")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Flows.class, name = "flows"),
    @JsonSubTypes.Type(value = Drops.class, name = "drops"),
    @JsonSubTypes.Type(value = Packets.class, name = "packets")
  })
  public sealed interface Question permits Flows, Drops, Packets {}

  /**
   * Asks for {@link Flow}s.
   *
   * @param service name or ID of the only service to show; null for all
   * @param follow whether to go on with each flow that begins or ends, until the client disconnects
   */
  public record Flows(
      @JsonProperty("Service") @Nullable String service, @JsonProperty("Follow") boolean follow)
      implements Question {}

  /** Asks for {@link Drop}s, oldest first; {@code follow}: go on with new ones. */
  public record Drops(@JsonProperty("Follow") boolean follow) implements Question {}

  /**
   * Asks for {@link Packet}s between two sets of addresses, as they pass.
   *
   * @param protocol 6, 17, 1, or 0 for any
   * @param port of the {@code others}; 0 for any
   * @param seconds time after which the answer ends
   * @param most number of packets after which a node's answer ends
   */
  public record Packets(
      @JsonProperty("Ones") List<String> ones,
      @JsonProperty("Others") List<String> others,
      @JsonProperty("Protocol") int protocol,
      @JsonProperty("Port") int port,
      @JsonProperty("Seconds") int seconds,
      @JsonProperty("Most") int most)
      implements Question {}

  /**
   * Source or destination of a flow or packet.
   *
   * @param name of the task, endpoint, node or service that has the address; null for other
   *     addresses
   * @param port 0 for a protocol without ports
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record End(
      @JsonProperty("Name") @Nullable String name,
      @JsonProperty("Address") String address,
      @JsonProperty("Port") int port) {}

  /**
   * A flow to a service, on the node that chose its backend.
   *
   * @param way virtual-ip for a flow from the overlay, port for one through a published port
   * @param protocol tcp or udp; tcp6 or udp6 for a flow to a virtual IP over IPv6
   * @param network null for a published port
   * @param asked the virtual IP, or the published port without an address
   * @param backend null until one is chosen
   * @param state established, connecting and so on; for an ended flow, how it ended
   * @param open false when the flow has ended
   * @param ageMillis time since the flow began
   * @param idleMillis time since the last packet
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Flow(
      @JsonProperty("Node") String node,
      @JsonProperty("Way") String way,
      @JsonProperty("Protocol") String protocol,
      @JsonProperty("Service") String service,
      @JsonProperty("Network") @Nullable String network,
      @JsonProperty("Client") End client,
      @JsonProperty("Asked") End asked,
      @JsonProperty("Backend") @Nullable End backend,
      @JsonProperty("State") String state,
      @JsonProperty("Open") boolean open,
      @JsonProperty("AgeMillis") long ageMillis,
      @JsonProperty("IdleMillis") long idleMillis) {}

  /**
   * A dropped frame.
   *
   * @param reason as in the {@code dropped.} counters, {@link #NOT_ALLOWED}, or {@code
   *     policy_audit} for a frame that passed in audit mode
   * @param count frames dropped for this reason since the last one shown, this one included; for a
   *     denial, those of its client and port
   * @param network null when unknown
   * @param from sender, derived from the port or node that the frame came from; null when unknown
   * @param toNode node that the frame was already queued for; null otherwise
   * @param packet null when the frame was not built yet or no longer kept
   * @param rule the setting and the service whose policy or allow-list refuses the frame; null for
   *     other reasons
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Drop(
      @JsonProperty("Node") String node,
      @JsonProperty("UnixMicros") long unixMicros,
      @JsonProperty("Reason") String reason,
      @JsonProperty("Meaning") String meaning,
      @JsonProperty("Count") long count,
      @JsonProperty("Network") @Nullable String network,
      @JsonProperty("From") @Nullable String from,
      @JsonProperty("ToNode") @Nullable String toNode,
      @JsonProperty("Packet") @Nullable Headers packet,
      @JsonProperty("Rule") @Nullable String rule) {
    public Drop withCount(long frames) {
      return new Drop(
          node, unixMicros, reason, meaning, frames, network, from, toNode, packet, rule);
    }
  }

  /**
   * Headers of a packet.
   *
   * @param protocol tcp, udp, icmp, icmpv6, arp, or the number of another protocol
   * @param detail TCP flags, or type of an ICMP or ARP message; else empty
   */
  public record Headers(
      @JsonProperty("Protocol") String protocol,
      @JsonProperty("Source") End source,
      @JsonProperty("Destination") End destination,
      @JsonProperty("Detail") String detail,
      @JsonProperty("Length") int length) {}

  /**
   * A packet that a node's switch handled.
   *
   * @param count packets that matched on this node so far; not all are shown when they come too
   *     fast
   * @param from task, endpoint or node port of this node that sent it; null when it came by VXLAN
   * @param fromNode node that it came from by VXLAN; null when it was sent on this node
   * @param became headers that it left with, if the switch changed its addresses or answered it;
   *     else null
   * @param to receiver on this node; null for none
   * @param toNode node that it was sent to; null for none
   * @param dropped reason as in the {@code dropped.} counters; null when it was forwarded
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Packet(
      @JsonProperty("Node") String node,
      @JsonProperty("UnixMicros") long unixMicros,
      @JsonProperty("Count") long count,
      @JsonProperty("Network") @Nullable String network,
      @JsonProperty("Headers") Headers headers,
      @JsonProperty("From") @Nullable String from,
      @JsonProperty("FromNode") @Nullable String fromNode,
      @JsonProperty("Became") @Nullable Headers became,
      @JsonProperty("To") @Nullable String to,
      @JsonProperty("ToNode") @Nullable String toNode,
      @JsonProperty("Dropped") @Nullable String dropped,
      @JsonProperty("Meaning") @Nullable String meaning) {}

  /** Stands in place of a node's documents: why the node sends none, or not all. */
  public record Note(@JsonProperty("Node") String node, @JsonProperty("Note") String note) {}
}
