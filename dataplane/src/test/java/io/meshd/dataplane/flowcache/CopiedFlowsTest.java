package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.TestSpecs;
import io.meshd.dataplane.sys.bpf.Bpf;
import io.meshd.dataplane.wire.TestFrames;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When the programs use a copied flow through a virtual IP, and when they ask the switch. */
@Tag("root")
class CopiedFlowsTest {
  private static final Ipv4Address PEER = Ipv4Address.parse("10.99.0.2");
  private static final Address VIP = address(2);
  private static final Address CLIENT = address(3);
  private static final Address FIRST = address(4);
  private static final Address SECOND = address(5);
  private static final int PORTS = 0x9c40_0035;

  private OfflineNode node;

  @BeforeEach
  void openFlow() throws IOException {
    node = new OfflineNode(0x0a630001, true);
    apply(backend(FIRST, false));
    request();
    reply();
    request();
  }

  @AfterEach
  void close() {
    node.close();
  }

  @Test
  void flowStaysInTheKernelWhileOtherBackendsChange() throws IOException {
    int before = node.switched;
    apply(backend(FIRST, false), backend(SECOND, false));
    assertRequestReaches(FIRST);
    apply(backend(FIRST, false));
    assertRequestReaches(FIRST);
    reply();
    assertEquals(before, node.switched);
  }

  @Test
  void flowLeavesARemovedBackendThatStillReplies() throws IOException {
    apply(backend(SECOND, false));
    reply();
    assertRequestReaches(SECOND);
  }

  @Test
  void flowLeavesASilentBackend() throws IOException {
    apply(backend(FIRST, true), backend(SECOND, false));
    assertRequestReaches(SECOND);
  }

  /** A program sees this if the kernel reuses the entry's memory while the program reads it. */
  @Test
  void ignoresAnEntryWithTheAddressOfAnotherFlow() throws IOException {
    Arena arena = Arena.ofAuto();
    int[] words = {
      Wire.order(OfflineNode.VNI << Byte.SIZE),
      Wire.order(CLIENT.ip().bits()),
      Wire.order(VIP.ip().bits()),
      Wire.order(PORTS),
      17
    };
    MemorySegment key = arena.allocateFrom(JAVA_INT, words);
    MemorySegment value = arena.allocate(Fields.Flow.BYTES, 8);
    assertEquals(0, Bpf.get(node.flowMap(), key, value));
    value.set(JAVA_INT, Fields.Flow.ADDRESS.offset(), Wire.order(SECOND.ip().bits()));
    assertEquals(0, Bpf.put(node.flowMap(), key, value));

    assertRequestReaches(FIRST);
  }

  private void assertRequestReaches(Address backend) throws IOException {
    request();
    assertEquals(backend.ip(), new Ipv4Address(ByteBuffer.wrap(node.sent).getInt(30)));
  }

  private void request() throws IOException {
    assertEquals(OfflineNode.Fate.SENT_ON, node.fromPort(0, datagram(CLIENT, VIP, PORTS)));
  }

  private void reply() throws IOException {
    node.fromUnderlay(PEER.bits(), datagram(FIRST, CLIENT, Integer.rotateLeft(PORTS, Short.SIZE)));
  }

  private static byte[] datagram(Address from, Address to, int ports) {
    byte[] frame =
        TestFrames.udp(from.mac().bits(), to.mac().bits(), from.ip().bits(), to.ip().bits(), 12);
    return ByteBuffer.wrap(frame).putInt(34, ports).array();
  }

  private void apply(ForwardingSpec.VipBackend... backends) {
    node.apply(
        TestSpecs.network(
            "n",
            "net",
            OfflineNode.VNI,
            address(1).ip(),
            null,
            List.of(new ForwardingSpec.LocalPort("0", CLIENT)),
            List.of(TestSpecs.remote(FIRST, PEER), TestSpecs.remote(SECOND, PEER)),
            List.of(PEER),
            false,
            List.of(
                new ForwardingSpec.VirtualService(
                    "s", "s", VIP, ForwardingSpec.Balancing.DEFAULT, List.of(backends), true))));
  }

  private static ForwardingSpec.VipBackend backend(Address at, boolean silent) {
    return new ForwardingSpec.VipBackend("t" + at.ip(), at.ip(), 100, silent, 0, silent);
  }

  private static Address address(int last) {
    int ip = 0x0a000100 | last;
    return new Address(new Ipv4Address(ip), new MacAddress(0x0242_0000_0000L | ip));
  }
}
