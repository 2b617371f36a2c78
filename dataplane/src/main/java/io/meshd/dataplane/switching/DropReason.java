package io.meshd.dataplane.switching;

/** Why a frame was dropped. The label names it in counters, traces and logs. */
public enum DropReason {
  // From a TAP.
  MALFORMED("malformed", "headers are truncated or inconsistent"),
  UNSUPPORTED_ETHERTYPE("unsupported_ethertype", "the frame is neither IP nor ARP"),
  UNASSIGNED_PORT("unassigned_port", "the sending interface is not attached to a network (yet)"),
  SPOOFED_MAC("spoofed_mac", "the source MAC address does not belong to the sending endpoint"),
  SPOOFED_IP(
      "spoofed_ip", "the source IP or ARP sender address does not belong to the sending endpoint"),
  UNSOLICITED_ARP(
      "unsolicited_arp", "ARP reply, probe or announcement; only ARP requests are handled"),
  UNKNOWN_ARP_TARGET("unknown_arp_target", "ARP request for an unknown address"),
  NO_IPV6("no_ipv6", "IPv6 packet, but the endpoint or network has no IPv6 address"),
  UNSOLICITED_ND(
      "unsolicited_nd",
      "IPv6 neighbor advertisement, or solicitation for the sender's own address"),
  UNKNOWN_ND_TARGET("unknown_nd_target", "IPv6 neighbor solicitation for an unknown address"),
  MALFORMED_ND("malformed_nd", "IPv6 neighbor solicitation that was routed, truncated or corrupt"),
  ROUTER_DISCOVERY("router_discovery", "IPv6 router discovery; overlay networks have no router"),
  MULTICAST_LISTENER(
      "multicast_listener",
      "IPv6 multicast membership message (MLD); not needed, as multicast reaches all endpoints"),
  UNKNOWN_MAC("unknown_mac", "no endpoint on the network has the destination MAC address"),
  NODE_FLOWS_ONLY(
      "node_flows_only", "the ingress network allows only connections from nodes to tasks"),
  GATEWAY_OFF_NODE(
      "gateway_off_node", "traffic of the gateway address is never forwarded between nodes"),
  NOT_FOR_NODE(
      "not_for_node",
      "sent to the node's MAC address, but not to the gateway's or the node's IP address"),
  POLICY_DENIED("policy_denied", "no rule allows the sender to reach this port of the destination"),
  ROUTED_TO_NODE("routed_to_node", "sent from a routed subnet to a node, which has no route back"),
  PORT_NOT_ATTACHED("port_not_attached", "the destination endpoint has no interface (yet)"),
  PORT_DOWN("port_down", "the destination interface is down or was removed"),
  FRAME_TOO_BIG(
      "frame_too_big",
      "exceeds the path MTU after VXLAN encapsulation, and must not be fragmented"),
  TOO_BIG_LIMITED(
      "too_big_limited", "exceeds the path MTU; no ICMP error was sent because of the rate limit"),
  UNSUPPORTED_OFFLOAD("unsupported_offload", "uses an offload that the interface does not offer"),
  UNDERLAY_BUSY("underlay_busy", "the send buffer of the VXLAN socket is full"),
  UNDERLAY_ERROR("underlay_error", "sending to the other node failed (no route, or link down)"),
  // To virtual addresses.
  NOT_FOR_VIRTUAL(
      "not_for_virtual", "sent to a virtual IP's MAC address, but to a different IP address"),
  VIRTUAL_ICMP("virtual_icmp", "ICMP to a virtual IP that is neither an echo request nor an error"),
  VIRTUAL_RST("virtual_rst", "TCP reset to a virtual IP that matches no flow"),
  VIRTUAL_FRAGMENT(
      "virtual_fragment", "IP fragment to a virtual IP whose first fragment was not seen"),
  LYING_ICMP("lying_icmp", "ICMP error about a packet that its recipient did not send"),
  UNREACHABLE_LIMITED(
      "unreachable_limited",
      "destination unreachable; no ICMP error was sent because of the rate limit"),
  FLOW_TABLE_FULL("flow_table_full", "new flow to a virtual IP, but the flow table is full"),
  CLIENT_SHARE(
      "client_share", "new flow from a client that has used up its share of the flow table"),
  FLOW_CONFLICT(
      "flow_conflict", "new flow whose replies could not be told apart from those of another flow"),
  AWAITS_BACKEND(
      "awaits_backend",
      "new flow while no task is ready but one is expected soon; the client will retransmit"),
  CONNECT_RETRIED(
      "connect_retried", "a backend refused the connection; it is retried on another backend"),
  // With a client's address as source, from nodes.
  CLIENT_NOT_TARGET(
      "client_not_target",
      "preserved client address, but the destination port does not preserve client addresses"),
  CLIENT_OFF_SLICE(
      "client_off_slice",
      "preserved client address with a source port outside the sending node's range"),
  CLIENT_FRAGMENT(
      "client_fragment",
      "IP fragment with a preserved client address whose first fragment was not seen"),
  // From the underlay.
  VIRTUAL_FROM_WIRE(
      "virtual_from_wire",
      "VXLAN frame addressed to a virtual IP; load balancing is done on the client's node"),
  VXLAN_MALFORMED("vxlan_malformed", "the VXLAN header is truncated or lacks the I flag"),
  UNDERLAY_OVERRUN(
      "underlay_overrun", "VXLAN datagrams arrived faster than this node could process them"),
  STRAY_PROBE(
      "stray_probe", "path probe that is corrupt, from an unknown node, or an unexpected response"),
  CONGESTED(
      "congested", "marked as congested (ECN CE) in transit, but the sender does not support ECN"),
  UNKNOWN_VNI("unknown_vni", "VXLAN frame for a network (VNI) that is not on this node"),
  UNKNOWN_VTEP(
      "unknown_vtep", "the VXLAN sender's address does not belong to a node on that network"),
  INNER_MALFORMED("inner_malformed", "the encapsulated frame has malformed headers"),
  INNER_UNSUPPORTED("inner_unsupported", "the encapsulated frame is neither IP nor ARP"),
  INNER_ARP("inner_arp", "ARP inside VXLAN; each node replies to ARP locally"),
  INNER_ND("inner_nd", "IPv6 neighbor discovery, router discovery or MLD message inside VXLAN"),
  SPOOFED_INNER_MAC(
      "spoofed_inner_mac",
      "the encapsulated source MAC address does not belong to the sending node"),
  SPOOFED_INNER_IP(
      "spoofed_inner_ip", "the encapsulated source IP does not belong to the source MAC address"),
  NOT_LOCAL("not_local", "VXLAN frame for a MAC address that is not on this node"),
  // Encrypted networks.
  NO_KEY("no_key", "the network is encrypted, but this node has no key (yet)"),
  NOT_SEALED("not_sealed", "plaintext frame on an encrypted network"),
  SEALED_ON_PLAIN("sealed_on_plain", "encrypted frame on an unencrypted network"),
  UNKNOWN_KEY("unknown_key", "encrypted with a key that this node does not have (yet)"),
  BAD_TAG("bad_tag", "encrypted frame failed authentication: corrupted in transit, or forged"),
  REPLAYED(
      "replayed", "encrypted frame that was already received, or is too old for the replay window"),
  TOO_MANY_EPOCHS(
      "too_many_epochs",
      "encrypted frame from a node that has restarted too often under the current keys");

  private final String label;
  private final String meaning;

  DropReason(String label, String meaning) {
    this.label = label;
    this.meaning = meaning;
  }

  public String label() {
    return label;
  }

  /** A sentence for users. */
  public String meaning() {
    return meaning;
  }
}
