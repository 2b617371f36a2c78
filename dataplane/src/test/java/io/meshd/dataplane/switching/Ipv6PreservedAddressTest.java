package io.meshd.dataplane.switching;

import static io.meshd.dataplane.switching.SwitchProbe.address;
import static io.meshd.dataplane.switching.SwitchProbe.ip;
import static io.meshd.dataplane.switching.SwitchProbe.ipv6;
import static io.meshd.dataplane.switching.SwitchProbe.mac;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.NodeSlice;
import io.meshd.dataplane.ForwardingSpec.Preserved;
import io.meshd.dataplane.ForwardingSpec.PreservedTarget;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.PortSlice;
import io.meshd.dataplane.TestSpecs;
import io.meshd.dataplane.wire.TestFrames;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * {@link PreservedAddressTest} over fd00:1::/64: clients keep their IPv6 address. This node is ::2
 * with slice 0, the other one ::9 with slice 1. Tasks are ::3 here and ::5 on the other node; their
 * UDP port 53 is published with the address preserved.
 */
class Ipv6PreservedAddressTest {
  private static final int VNI = 4097;
  private static final int OTHER = 0x0a630002;
  private static final int TASK_SLOT = 0;
  private static final int NODE_SLOT = 1;
  private static final int UDP = 17;
  private static final int FRAGMENT = 44;
  private static final String CLIENT = "2001:db8::7";
  private static final int HERE = new PortSlice(0).first();
  private static final int THERE = new PortSlice(1).last();
  private static final String TO_OWN_NODE = "port 1 as 2420a000101";

  private final SwitchProbe probe =
      new SwitchProbe(
          new ForwardingSpec.Network(
              "n",
              "net",
              VNI,
              new Ipv4Address(ip(1)),
              TestSpecs.nodePort("node", new MacAddress(mac(1)), address(2)),
              List.of(new ForwardingSpec.LocalPort("p3", address(3))),
              List.of(
                  TestSpecs.remote(address(5), new Ipv4Address(OTHER)),
                  new ForwardingSpec.RemoteEndpoint(address(9), new Ipv4Address(OTHER), true)),
              List.of(new Ipv4Address(OTHER)),
              true,
              List.of(),
              new Preserved(
                  List.of(target(3), target(5)), List.of(slice(2, 0), slice(9, 1)), Map.of()),
              false),
          Map.of("p3", TASK_SLOT, "node", NODE_SLOT));

  @Test
  void nodesSendWithClientAddressFromTheirSlices() {
    assertEquals("vtep a630002", probe.port(NODE_SLOT, udp(1, 5, CLIENT, ipv6(5), HERE, 53)));
    assertEquals("port 0", probe.port(NODE_SLOT, udp(1, 3, CLIENT, ipv6(3), HERE, 53)));
    assertEquals("port 0", probe.wire(OTHER, VNI, udp(9, 3, CLIENT, ipv6(3), THERE, 53)));

    assertEquals("client_off_slice", probe.port(NODE_SLOT, udp(1, 5, CLIENT, ipv6(5), THERE, 53)));
    assertEquals("client_not_target", probe.port(NODE_SLOT, udp(1, 5, CLIENT, ipv6(5), HERE, 54)));
    assertEquals("spoofed_ip", probe.port(NODE_SLOT, udp(1, 5, ipv6(3), ipv6(5), HERE, 53)));
    assertEquals("spoofed_ip", probe.port(NODE_SLOT, udp(1, 5, "fe80::7", ipv6(5), HERE, 53)));
    assertEquals("spoofed_ip", probe.port(TASK_SLOT, udp(3, 5, CLIENT, ipv6(5), HERE, 53)));
    assertEquals("client_off_slice", probe.wire(OTHER, VNI, udp(9, 3, CLIENT, ipv6(3), HERE, 53)));
    assertEquals("spoofed_inner_ip", probe.wire(OTHER, VNI, udp(5, 3, CLIENT, ipv6(3), THERE, 53)));
  }

  @Test
  void repliesAndErrorsReachTheRequestingNode() {
    assertEquals("vtep a630002", probe.port(TASK_SLOT, udp(3, 1, ipv6(3), CLIENT, 53, THERE)));
    assertEquals(TO_OWN_NODE, probe.port(TASK_SLOT, udp(3, 1, ipv6(3), CLIENT, 53, HERE)));
    assertEquals(TO_OWN_NODE, probe.wire(OTHER, VNI, udp(5, 2, ipv6(5), CLIENT, 53, HERE)));
    assertEquals("not_for_node", probe.port(TASK_SLOT, udp(3, 1, ipv6(3), CLIENT, 54, HERE)));
    assertEquals("not_for_node", probe.wire(OTHER, VNI, udp(5, 2, ipv6(5), CLIENT, 53, THERE)));

    byte[] asked = udp(1, 3, CLIENT, ipv6(3), THERE, 53);
    assertEquals("vtep a630002", probe.port(TASK_SLOT, error(CLIENT, asked)));
    assertEquals("not_for_node", probe.port(TASK_SLOT, error("2001:db8::8", asked)));
  }

  @Test
  void laterFragmentsFollowTheFirst() {
    byte[] first = fragment(9, 3, CLIENT, ipv6(3), 1, THERE, 53);
    byte[] later = fragment(9, 3, CLIENT, ipv6(3), 8, 0, 0);
    assertEquals("client_fragment", probe.wire(OTHER, VNI, later.clone()));
    assertEquals("port 0", probe.wire(OTHER, VNI, first));
    assertEquals("port 0", probe.wire(OTHER, VNI, later));
  }

  /**
   * To send with a client's address, the node's kernel looks for neighbours from the device's
   * link-local address.
   */
  @Test
  void nodePortFindsNeighboursFromItsLinkLocalAddress() {
    byte[] message = Arrays.copyOf(new byte[] {(byte) 135}, 24);
    System.arraycopy(TestFrames.address(ipv6(5)), 0, message, 8, 16);
    byte[] asks =
        TestFrames.icmpv6(
            mac(1), 0x3333_ff00_0005L, "fe80::42:aff:fe00:101", "ff02::1:ff00:5", message);
    assertEquals("port 1, answer of 86", probe.port(NODE_SLOT, Arrays.copyOf(asks, 120), 78));
  }

  private static byte[] udp(
      int from, int to, String source, String destination, int fromPort, int toPort) {
    return TestFrames.ipv6(
        mac(from), mac(to), source, destination, UDP, datagram(fromPort, toPort));
  }

  private static byte[] datagram(int fromPort, int toPort) {
    return new byte[] {
      (byte) (fromPort >>> 8), (byte) fromPort, (byte) (toPort >>> 8), (byte) toPort, 0, 9, 1, 1, 42
    };
  }

  /** A fragment; {@code offsetAndMore} is the lower byte of that header field. */
  private static byte[] fragment(
      int from,
      int to,
      String source,
      String destination,
      int offsetAndMore,
      int fromPort,
      int toPort) {
    byte[] payload = new byte[24];
    payload[0] = UDP;
    payload[3] = (byte) offsetAndMore;
    payload[7] = 77;
    System.arraycopy(datagram(fromPort, toPort), 0, payload, 8, 9);
    payload[13] = 100;
    return TestFrames.ipv6(mac(from), mac(to), source, destination, FRAGMENT, payload);
  }

  /** ICMPv6 port unreachable from the task ::3, quoting what it received. */
  private static byte[] error(String client, byte[] quoted) {
    byte[] message = new byte[8 + quoted.length - 14];
    message[0] = 1;
    message[1] = 4;
    System.arraycopy(quoted, 14, message, 8, quoted.length - 14);
    return TestFrames.icmpv6(mac(3), mac(1), ipv6(3), client, message);
  }

  private static PreservedTarget target(int last) {
    return new PreservedTarget(new Ipv4Address(ip(last)), UDP, 53);
  }

  private static NodeSlice slice(int last, int number) {
    return new NodeSlice(new Ipv4Address(ip(last)), new PortSlice(number));
  }
}
