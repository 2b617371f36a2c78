package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.PacketSocket.Request;
import io.meshd.dataplane.tap.VirtioNetHeader;
import io.meshd.dataplane.wire.TcpHeader;
import io.meshd.dataplane.wire.TestFrames;
import io.meshd.dataplane.wire.TestFrames.Tcp;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/** Malformed and forged frames from a task that may use packet sockets, as in Docker's default. */
@Timeout(300)
@Tag("root")
class HostileTaskTest {
  private static final long TASK = 0x02420a000103L;
  private static final long PEER = 0x02420a000104L;
  private static final int TASK_IP = 0x0a000103;
  private static final int PEER_IP = 0x0a000104;
  private static final int TCP = 34;
  private static final int TCP_CHECKSUM = 16;

  private final TestNamespaces namespaces = new TestNamespaces();
  private TestNode node;
  private PacketSocket socket;

  @BeforeEach
  void aTask() throws Exception {
    String ours = namespaces.add("nA");
    TestNode.join(ours, "10.99.0.1", namespaces.add("nB"), "10.99.0.2");
    node = new TestNode(namespaces, ours, "10.99.0.1");
    String task = node.task("cA", "10.0.1.3");
    TestNamespaces.in(task, "sysctl", "-qw", "net.ipv6.conf.all.disable_ipv6=1");
    node.remote("10.0.1.4", "10.99.0.2", false);
    node.apply();
    socket = PacketSocket.open(task, "eth0");
  }

  @AfterEach
  void remove() {
    socket.close();
    node.close();
    namespaces.close();
  }

  @InBothSettings
  void dropsAndCountsForgedAndMalformedFrames() throws Exception {
    byte[] good = TestFrames.udp(TASK, PEER, TASK_IP, PEER_IP, 20);
    long before = sent();
    socket.send(good, VirtioNetHeader::clear);
    await().until(() -> sent() == before + 1);

    assertDropped("spoofed_mac", TestFrames.udp(PEER, PEER, TASK_IP, PEER_IP, 20));
    assertDropped("spoofed_ip", TestFrames.udp(TASK, PEER, PEER_IP, PEER_IP, 20));
    assertDropped("unknown_mac", TestFrames.udp(TASK, PEER + 9, TASK_IP, PEER_IP, 20));
    for (int length = 15; length < good.length; length += 5) {
      assertDropped("malformed", Arrays.copyOf(good, length));
    }
    assertDropped("malformed", with(good, 14, 0x4f)); // a header longer than the packet
    assertEquals(before + 1, sent());
  }

  @InBothSettings
  void largeFramesWhoseLengthsLieAreDroppedOrCutAnew() throws Exception {
    byte[] payload = new byte[4000];
    byte[] good =
        new Tcp(TASK, PEER, TASK_IP, PEER_IP, 1, true, 7, TcpHeader.ACK, 0, payload).bytes();
    long before = sent();
    socket.send(good, segments(1000));
    await().until(() -> sent() == before + 4);
    assertDropped("malformed", Arrays.copyOf(good, 3000), segments(1000));
    assertDropped("spoofed_ip", with(good, 29, 9), segments(1000));
    assertEquals(before + 4, sent());
    socket.send(good, segments(3000)); // more than a frame carries
    await().until(() -> sent() == before + 7);
    assertEquals(1, node.counter("path.recut"));
  }

  private static Request segments(int size) {
    return (header, at) ->
        VirtioNetHeader.segments(
            header, at, VirtioNetHeader.GSO_TCPV4, TCP + 20, size, TCP, TCP_CHECKSUM);
  }

  private static byte[] with(byte[] frame, int offset, int value) {
    byte[] changed = frame.clone();
    changed[offset] = (byte) value;
    return changed;
  }

  private long sent() {
    return node.counter("vxlan.tx_datagrams");
  }

  private void assertDropped(String reason, byte[] frame) throws Exception {
    assertDropped(reason, frame, VirtioNetHeader::clear);
  }

  private void assertDropped(String reason, byte[] frame, Request request) throws Exception {
    String counter = "dropped." + reason;
    long before = node.counter(counter);
    socket.send(frame, request);
    await().alias(Arrays.toString(frame)).until(() -> node.counter(counter) == before + 1);
  }
}
