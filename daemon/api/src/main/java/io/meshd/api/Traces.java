package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** JSON types of {@code GET /mesh/v1/trace}, and of a manager's questions to the nodes for it. */
public final class Traces {
  private Traces() {}

  /** Result of a trace. */
  public enum Outcome implements ApiEnum {
    /** The packet and the answer to it arrive. */
    ARRIVES,
    /** The packet or its answer ends on the way. */
    ENDS,
    /** The packet leaves the overlay by NAT; meshd cannot follow it outside. */
    LEAVES
  }

  /**
   * Path of a first packet, and of the answer to it.
   *
   * @param reason why it ends: name of a counter ({@code dropped.spoofed_ip}, {@code
   *     ingress.failed.no_backend}, {@code dns.answers.nxdomain}), or a word of {@link End}
   * @param meaning the reason as a sentence
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Trace(
      @JsonProperty("Source") String source,
      @JsonProperty("Destination") String destination,
      @JsonProperty("Outcome") Outcome outcome,
      @JsonProperty("Reason") @Nullable String reason,
      @JsonProperty("Meaning") @Nullable String meaning,
      @JsonProperty("Hops") List<Hop> hops) {}

  /** Reasons without a counter, because no packet gets that far. */
  public enum End {
    NOT_ATTACHED(
        "not_attached", "the source is not attached to a network that contains that address"),
    NOT_RUNNING("not_running", "the task or endpoint is not running, so it has no switch port"),
    NO_WAY_OUT(
        "no_way_out", "the source is attached only to internal networks, which have no egress"),
    NO_NETWORK("no_network", "the source is not attached to any swarm network"),
    PORT_NOT_PUBLISHED("port_not_published", "no service publishes that port"),
    HOST_PORT_INTERNAL(
        "host_port_internal", "a host-mode port needs a network that is not internal"),
    HOST_PORT_WITHOUT_TASK(
        "host_port_without_task", "a host-mode port is open only on nodes that run its task"),
    HOST_FIREWALL("host_firewall", "a rule in the node's DOCKER-USER chain denies the client"),
    NO_HOLDER("no_holder", "no node holds the floating address"),
    FLOATING_EXCLUSIVE(
        "floating_exclusive", "the floating address is closed for ports that do not name it"),
    NODE_SILENT("node_silent", "a node on the path does not respond to the manager"),
    NO_ADDRESS("no_address", "the node has no address on the tasks' network"),
    NOT_LISTENING("not_listening", "nothing is listening on that port in the task"),
    TASK_FIREWALL("task_firewall", "the task's own firewall drops connections from the nodes"),
    PATH_SILENT(
        "path_silent", "no traffic gets through between the two nodes on the VXLAN UDP port"),
    UNKNOWN_NODE(
        "unknown_node", "the frame's destination VTEP does not belong to any node of the swarm");

    private final String word;
    private final String meaning;

    End(String word, String meaning) {
      this.word = word;
      this.meaning = meaning;
    }

    public String word() {
      return word;
    }

    public String meaning() {
      return meaning;
    }
  }

  /**
   * A step of the path.
   *
   * @param node hostname of the node that decides the step
   * @param step name, neighbour, virtual-ip, switch, vxlan, policy, deliver, server, way-out,
   *     firewall, listener, backend, host-port or answer
   * @param backends candidates, the chosen one included; null when nothing was chosen
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Hop(
      @JsonProperty("Node") String node,
      @JsonProperty("Step") String step,
      @JsonProperty("Text") String text,
      @JsonProperty("Backends") @Nullable List<Candidate> backends) {}

  /**
   * A candidate for a flow.
   *
   * @param weight share of new flows relative to the other candidates
   * @param weightNow percent of the weight that slow start allows now
   * @param open open flows or connections from the choosing node
   * @param ejected left out for a while, because it refused connections or did not answer
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Candidate(
      @JsonProperty("ID") String id,
      @JsonProperty("Name") @Nullable String name,
      @JsonProperty("Address") String address,
      @JsonProperty("Weight") int weight,
      @JsonProperty("WeightNow") int weightNow,
      @JsonProperty("Open") int open,
      @JsonProperty("Draining") boolean draining,
      @JsonProperty("Local") boolean local,
      @JsonProperty("Avoided") boolean ejected,
      @JsonProperty("Chosen") boolean chosen) {}

  /** A question of a manager to a node, about that node's part of the path. */
  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "Ask")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Name.class, name = "name"),
    @JsonSubTypes.Type(value = Send.class, name = "send"),
    @JsonSubTypes.Type(value = Receive.class, name = "receive"),
    @JsonSubTypes.Type(value = Connect.class, name = "connect"),
    @JsonSubTypes.Type(value = Listen.class, name = "listen"),
    @JsonSubTypes.Type(value = Floating.class, name = "floating"),
    @JsonSubTypes.Type(value = Egress.class, name = "egress")
  })
  public sealed interface Question permits Name, Send, Receive, Connect, Listen, Floating, Egress {}

  /** Asks what the name server at a gateway answers to a client. Addresses are dotted IPv4. */
  public record Name(
      @JsonProperty("Gateway") String gateway,
      @JsonProperty("Asker") String asker,
      @JsonProperty("Name") String name)
      implements Question {}

  /**
   * The task, endpoint or node that is attached to a port of a switch.
   *
   * @param kind task, endpoint or node
   * @param id of the task or endpoint; empty for a node
   */
  public record Owner(@JsonProperty("Kind") String kind, @JsonProperty("ID") String id) {}

  /**
   * Asks what the switch does with a packet.
   *
   * @param protocol 6, 17 or 1
   * @param own the sender's own address, when {@code source} is a client's address
   * @param answer whether this is the answer to the first packet
   */
  public record Send(
      @JsonProperty("Owner") Owner owner,
      @JsonProperty("NetworkID") String networkId,
      @JsonProperty("Protocol") int protocol,
      @JsonProperty("Source") String source,
      @JsonProperty("SourcePort") int sourcePort,
      @JsonProperty("Destination") String destination,
      @JsonProperty("DestinationPort") int destinationPort,
      @JsonProperty("Own") String own,
      @JsonProperty("NextHop") String nextHop,
      @JsonProperty("Answer") boolean answer)
      implements Question {}

  /** Asks what the node does with a VXLAN datagram (base64) from a VTEP. */
  public record Receive(
      @JsonProperty("VTEP") String vtep, @JsonProperty("Datagram") String datagram)
      implements Question {}

  /** Asks how a published port handles a client. */
  public record Connect(
      @JsonProperty("Protocol") String protocol,
      @JsonProperty("Port") int port,
      @JsonProperty("Client") String client,
      @JsonProperty("Asked") String asked)
      implements Question {}

  /**
   * Asks whether a server in a task listens on a port.
   *
   * @param protocol tcp or udp
   * @param destination of the packet; null for an address on the node's own bridge
   * @param fromNodes true to ask also whether the task admits the nodes' addresses; else null
   */
  public record Listen(
      @JsonProperty("TaskID") String taskId,
      @JsonProperty("Protocol") String protocol,
      @JsonProperty("Port") int port,
      @JsonProperty("Destination") @Nullable String destination,
      @JsonProperty("FromNodes") @JsonInclude(JsonInclude.Include.NON_NULL)
          @Nullable Boolean fromNodes)
      implements Question {}

  /** Asks from which address a task sends to a destination. */
  public record Egress(
      @JsonProperty("TaskID") String taskId, @JsonProperty("Destination") String destination)
      implements Question {}

  /** Asks who holds a floating address. A manager asks only itself. */
  public record Floating(@JsonProperty("Address") String address) implements Question {}

  /**
   * Answer to {@link Floating}; absent while the node does not know the address.
   *
   * @param nodes IDs
   * @param text a sentence that names the holders, or says why there is none
   */
  public record Holders(
      @JsonProperty("Nodes") List<String> nodes, @JsonProperty("Text") String text) {}

  /** Answer to a {@link Question}; only the part that was asked for is set. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Found(
      @JsonProperty("Names") @Nullable Names names,
      @JsonProperty("Frame") @Nullable Frame frame,
      @JsonProperty("Port") @Nullable Port port,
      @JsonProperty("Server") @Nullable Server server,
      @JsonProperty("Holders") @Nullable Holders holders,
      @JsonProperty("Egress") @Nullable String egress) {
    public Found(
        @Nullable Names names,
        @Nullable Frame frame,
        @Nullable Port port,
        @Nullable Server server) {
      this(names, frame, port, server, null, null);
    }
  }

  /**
   * Answer to {@link Listen}.
   *
   * @param missing why no server listens, in words; null when one does, or when that is unknown
   * @param firewall says that the task drops the nodes' connections, and what helps; else null
   * @param conflict says that the task needs a node's address itself, and what helps; else null
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Server(
      @JsonProperty("Missing") @Nullable String missing,
      @JsonProperty("Firewall") @Nullable String firewall,
      @JsonProperty("Conflict") @Nullable String conflict) {}

  /**
   * Answer to {@link Name}.
   *
   * @param outcome name of the counter
   */
  public record Names(
      @JsonProperty("Outcome") String outcome, @JsonProperty("Addresses") List<String> addresses) {}

  /**
   * Answer to {@link Send} and {@link Receive}.
   *
   * @param neighbor MAC address that answered for the next hop
   * @param service the service whose virtual IP was the destination
   * @param pathMtu largest IPv4 packet to the VTEP, in bytes; 0 without a VTEP, or when unknown
   * @param pathAnswers whether the VTEP answers probes on VXLAN's port; null without a VTEP
   * @param pathLoss share of the last 64 probes that were lost, 0 to 1; null when unknown
   * @param pathLostPorts the UDP source ports that the path loses; null if none is known
   * @param answered counter's name, when the switch itself answered the packet
   * @param dropped counter's name, when the packet was dropped
   * @param carrier who carries later frames, in words; null where meshd carries all
   * @param policy why a policy lets the packet pass, in words; null if none applies or it is
   *     dropped
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Frame(
      @JsonProperty("Network") String network,
      @JsonProperty("VNI") int vni,
      @JsonProperty("Encrypted") boolean encrypted,
      @JsonProperty("Neighbor") @Nullable String neighbor,
      @JsonProperty("Service") @Nullable String service,
      @JsonProperty("ByClient") boolean byClient,
      @JsonProperty("Backends") @Nullable List<Candidate> backends,
      @JsonProperty("Source") String source,
      @JsonProperty("Destination") String destination,
      @JsonProperty("Owners") List<Owner> owners,
      @JsonProperty("VTEPs") List<String> vteps,
      @JsonProperty("PathMTU") int pathMtu,
      @JsonProperty("PathAnswers") @Nullable Boolean pathAnswers,
      @JsonProperty("PathLoss") @Nullable Double pathLoss,
      @JsonProperty("PathRoundTripMicros") @Nullable Long pathRoundTripMicros,
      @JsonProperty("PathLostPorts") @Nullable List<Integer> pathLostPorts,
      @JsonProperty("Datagram") String datagram,
      @JsonProperty("Answered") @Nullable String answered,
      @JsonProperty("Dropped") @Nullable String dropped,
      @JsonProperty("Meaning") @Nullable String meaning,
      @JsonProperty("Carrier") @Nullable String carrier,
      @JsonProperty("Policy") @Nullable String policy) {}

  /**
   * Answer to {@link Connect}; absent when the node does not publish the port.
   *
   * @param mode snat, overlay, proxy-v2 or preserve
   * @param fallback counter's name, when a client address cannot be preserved
   * @param preservedFrom port from which the node connects with the client's address; 0 when it
   *     uses another address
   * @param targetPort of the chosen backend
   * @param standIn the source that the task sees in place of an external client's
   * @param source the node's address that the task sees, unless that is on the task's overlay
   * @param refusal counter's name, when a strict port refuses the client
   * @param firewall the rule of DOCKER-USER that stands in the client's way
   * @param failure why real connections reach no task, although the port has backends
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Port(
      @JsonProperty("Service") String service,
      @JsonProperty("Problem") @Nullable String problem,
      @JsonProperty("Mode") String mode,
      @JsonProperty("Fallback") @Nullable String fallback,
      @JsonProperty("PreservedFrom") int preservedFrom,
      @JsonProperty("ByClient") boolean byClient,
      @JsonProperty("Backends") List<Candidate> backends,
      @JsonProperty("TargetPort") int targetPort,
      @JsonProperty("StandIn") @Nullable StandIn standIn,
      @JsonProperty("Source") @Nullable String source,
      @JsonProperty("Refusal") @Nullable String refusal,
      @JsonProperty("Firewall") @Nullable FirewallRule firewall,
      @JsonProperty("Failure") @Nullable String failure) {}

  /** {@code certain}: false if the rule only may deny the client. */
  public record FirewallRule(
      @JsonProperty("Certain") boolean certain, @JsonProperty("Text") String text) {}

  /** An address from 240.0.0.0/4, and a source port that the node may use with it. */
  public record StandIn(@JsonProperty("Address") String address, @JsonProperty("Port") int port) {}
}
