package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.sys.bpf.Assembler.Field;

/** Where the programs find the fields of the packets and of the maps' entries. */
final class Fields {
  private Fields() {}

  /** The kernel's description of a packet, a program's first argument (struct __sk_buff). */
  static final class Packet {
    /** Bytes from the Ethernet header on. */
    static final Field LENGTH = Field.wordAt(0);

    /** To whom it is addressed on the link, relative to the receiving device. */
    static final Field TYPE = Field.wordAt(4);

    static final Field PROTOCOL = Field.wordAt(16);
    static final Field HAS_VLAN = Field.wordAt(20);
    static final Field DEVICE = Field.wordAt(40);

    /** Number of segments that a large packet stands for; 0 for others. */
    static final Field SEGMENTS = Field.wordAt(164);

    /** Payload bytes of each of them. */
    static final Field SEGMENT_SIZE = Field.wordAt(176);

    static final int TYPE_HOST = 0;

    private Packet() {}
  }

  /** Ethernet II. */
  static final class Ethernet {
    static final int DESTINATION = 0;
    static final int SOURCE = 6;
    static final int MAC_BYTES = 6;
    static final Field TYPE = Field.halfAt(12);
    static final int LENGTH = 14;

    static final int IPV4 = Wire.order16(0x0800);
    static final int IPV6 = Wire.order16(0x86dd);

    private Ethernet() {}
  }

  /** RFC 791. */
  static final class Ipv4 {
    static final Field VERSION_AND_LENGTH = Field.byteAt(0);
    static final Field TRAFFIC_CLASS = Field.byteAt(1);
    static final Field TOTAL_LENGTH = Field.halfAt(2);
    static final Field IDENTIFICATION = Field.halfAt(4);
    static final Field FRAGMENT = Field.halfAt(6);
    static final Field TTL = Field.byteAt(8);
    static final Field PROTOCOL = Field.byteAt(9);
    static final Field CHECKSUM = Field.halfAt(10);
    static final Field SOURCE = Field.wordAt(12);
    static final Field DESTINATION = Field.wordAt(16);
    static final int LENGTH = 20;

    static final int WITHOUT_OPTIONS = 0x45;

    /** More fragments, or an offset: all but DF. */
    static final int IS_FRAGMENT = Wire.order16(0xbfff);

    private Ipv4() {}
  }

  /** RFC 8200. */
  static final class Ipv6 {
    static final Field VERSION = Field.byteAt(0);
    static final Field TRAFFIC_CLASS = Field.byteAt(1);
    static final Field PAYLOAD_LENGTH = Field.halfAt(4);
    static final Field NEXT_HEADER = Field.byteAt(6);
    static final Field SOURCE_HIGH = Field.longAt(8);
    static final Field SOURCE_LOW = Field.longAt(16);
    static final Field DESTINATION_HIGH = Field.longAt(24);
    static final Field DESTINATION_LOW = Field.longAt(32);
    static final int ADDRESS_BYTES = 16;
    static final int LENGTH = 40;

    private Ipv6() {}
  }

  /** RFC 768. */
  static final class Udp {
    static final Field SOURCE = Field.halfAt(0);
    static final Field DESTINATION = Field.halfAt(2);
    static final Field DATAGRAM_LENGTH = Field.halfAt(4);
    static final Field CHECKSUM = Field.halfAt(6);
    static final int LENGTH = 8;

    private Udp() {}
  }

  /** RFC 7348 section 5. */
  static final class Vxlan {
    static final Field FLAGS = Field.wordAt(0);

    /** The VNI and a byte that is zero; the maps have it in this form. */
    static final Field VNI = Field.wordAt(4);

    static final int LENGTH = 8;

    private Vxlan() {}
  }

  /** What the map of ports has for a device of this node: a veth's host end, or its TAP. */
  static final class Port {
    static final Field OTHER_DEVICE = Field.wordAt(0);

    /** As in {@link Vxlan#VNI}; 0 for a TAP, and if the kernel is to carry nothing. */
    static final Field VNI = Field.wordAt(4);

    static final int BYTES = 8;

    private Port() {}
  }

  /** What the map of endpoints has for a MAC address of a network. All in network byte order. */
  static final class Endpoint {
    /** The other node's underlay address; 0 for an endpoint of this node, and for a virtual IP. */
    static final Field VTEP = Field.wordAt(0);

    /** Host end of the endpoint's veth, if it is on this node; 0 for all others. */
    static final Field DEVICE = Field.wordAt(4);

    static final Field IP = Field.wordAt(8);

    static final Field FLAGS = Field.wordAt(12);

    /** The other node is on the underlay's link, so that no route is needed. */
    static final int ON_LINK = 1;

    /** The endpoint is on the ingress network: it answers nodes, and talks to nobody else. */
    static final int ANSWERS_NODES = 2;

    /** A node's own address, to which no policy applies. */
    static final int NODE = 4;

    /** Its group is in audit mode or enforces rules. */
    static final int PROTECTED = 8;

    /** Its group enforces rules. */
    static final int ENFORCED = 16;

    /** The MAC address of the node port's device: it stands for this node's own as a source. */
    static final int NODE_DEVICE = 32;

    /** This node's own MAC address: it stands for the device's as a destination. */
    static final int OWN_NODE = 64;

    static final Field IPV6_HIGH = Field.longAt(16);
    static final Field IPV6_LOW = Field.longAt(24);

    /** Number of its group in {@link GrantTable}, in the machine's byte order. */
    static final Field GROUP = Field.wordAt(32);

    /** Number of TCP segments in a row that the underlay has not coalesced for this receiver. */
    static final Field SINGLES = Field.wordAt(36);

    /** The MAC address that a {@link #NODE_DEVICE} or {@link #OWN_NODE} stands for. */
    static final int OTHER_MAC = 40;

    /** Time of CLOCK_MONOTONIC when the last segment that GRO may join went through its veth. */
    static final Field JOINING = Field.longAt(48);

    static final int BYTES = 56;

    private Endpoint() {}
  }

  /**
   * Key and value of the map of grants, in the machine's byte order. A service is in a range if its
   * sum with {@link #minusFirst}, unsigned, is at most the {@link #span}.
   */
  static final class Grant {
    static final Field SOURCE = Field.wordAt(0);
    static final Field TARGET = Field.wordAt(4);
    static final int KEY_BYTES = 8;

    /** The source of rules for all groups. */
    static final int EVERYBODY = 0;

    static final int RANGES = 16;
    static final int BYTES = 16 * RANGES;

    private Grant() {}

    static Field minusFirst(int range) {
      return Field.longAt(16 * range);
    }

    static Field span(int range) {
      return Field.longAt(16 * range + 8);
    }
  }

  /** Key and value of the map of {@link PreservedTable}. Addresses are in network byte order. */
  static final class Preserved {
    static final Field VNI = Field.wordAt(0);

    /**
     * For a target, its protocol in the upper half and its port, as a frame has it, in the lower.
     * Otherwise one of the next three.
     */
    static final Field KIND = Field.wordAt(4);

    /** An address of the network, or a node's alias. */
    static final int NO_CLIENT = 0;

    /** A node's alias. */
    static final int ALIAS = 0xffff;

    /** The slice with the number 0, which the others follow. Their address is zero. */
    static final int FIRST_SLICE = 1;

    static final Field IPV6_HIGH = Field.longAt(8);
    static final Field IPV6_LOW = Field.longAt(16);

    /** In place of an IPv6 address, whose other bytes are zero. */
    static final Field IPV4 = Field.wordAt(20);

    static final int KEY_BYTES = 24;

    /** The value of a slice or an alias: the MAC address of its node. */
    static final int NODE_MAC = 0;

    static final int BYTES = 8;

    private Preserved() {}
  }

  /**
   * Key of the map of flows through virtual IPs: addresses and ports as the frame has them before
   * the program changes it. A flow over IPv6 has the IPv4 addresses of its ends, and another
   * protocol number, as in the switch's flow table.
   */
  static final class FlowKey {
    static final Field VNI = Field.wordAt(0);
    static final Field SOURCE = Field.wordAt(4);
    static final Field DESTINATION = Field.wordAt(8);
    static final Field PORTS = Field.wordAt(12);
    static final Field PROTOCOL = Field.wordAt(16);
    static final int BYTES = 20;

    /** Added to the protocol number of a flow over IPv6. */
    static final int OVER_IPV6 = 0x80;

    private FlowKey() {}
  }

  /** Fields of a flow's map value, with the addresses to write into its frames. */
  static final class Flow {
    /** Time of CLOCK_MONOTONIC after which the switch is to see a frame again. */
    static final Field UNTIL = Field.longAt(0);

    /** See {@link BalancedFlows#checksum}. */
    static final Field CHECKSUM = Field.longAt(32);

    /** Which of the {@link SharedState#GENERATIONS} belongs to the flow's backend. */
    static final Field SLOT = Field.wordAt(8);

    /** Over IPv6, the endpoint with this MAC address has the IPv6 address. */
    static final Field ADDRESS = Field.wordAt(12);

    static final int MAC = 16;

    /** Time of CLOCK_MONOTONIC of the last frame, noted four times a second. */
    static final Field SEEN = Field.longAt(24);

    static final int BYTES = 40;

    private Flow() {}
  }

  /** Addresses and ports of a socket's datagrams (struct bpf_sock_tuple), for a lookup. */
  static final class Tuple {
    static final Field SOURCE = Field.wordAt(0);
    static final Field DESTINATION = Field.wordAt(4);
    static final Field SOURCE_PORT = Field.halfAt(8);
    static final Field DESTINATION_PORT = Field.halfAt(10);
    static final int BYTES = 12;

    private Tuple() {}
  }

  /** Where a packet goes on its link (struct bpf_redir_neigh). */
  static final class NextHop {
    static final Field FAMILY = Field.wordAt(0);
    static final Field ADDRESS = Field.wordAt(4);
    static final int IPV4 = 2;
    static final int BYTES = 20;

    private NextHop() {}
  }

  /** Key of the map of endpoints. */
  static final class EndpointKey {
    static final Field VNI = Field.wordAt(0);
    static final int MAC = 4;
    static final int BYTES = 12;

    private EndpointKey() {}
  }
}
