package io.meshd.dataplane.underlay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.sys.socket.UdpSocket;
import io.meshd.dataplane.vxlan.PathSearch;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.OffloadProbe;
import io.meshd.dataplane.wire.VxlanHeader;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchProbeTest {
  private static final Ipv4Address LOOPBACK = Ipv4Address.parse("127.0.0.1");
  private static final int COUNT = BatchProbe.DATAGRAMS;

  @ParameterizedTest
  @CsvSource({PathSearch.LEAST + ", true", PathSearch.MOST + ", false"})
  void sumOfIntactBytesTellsTheBatchFromTheSingles(int mtu, boolean ipv6) throws IOException {
    int each = BatchProbe.bytesEach(mtu, ipv6);
    int[] bytes = intactBytes(each);
    for (int arrived = 0; arrived < 1 << bytes.length; arrived++) {
      int sum = 0;
      for (int i = 0; i < bytes.length; i++) {
        sum += ((arrived >> i) & 1) * bytes[i];
      }
      int singles = Integer.bitCount(arrived >> COUNT);
      assertTrue(sum <= 0xffff);
      assertEquals(COUNT - singles, BatchProbe.lostSingles(sum, each));
      assertEquals(COUNT - Integer.bitCount(arrived) + singles, BatchProbe.lostInBatch(sum, each));
    }
  }

  /** What a peer counts for each datagram of a probe, those of the batch first. */
  private static int[] intactBytes(int each) throws IOException {
    try (DatagramSocket peer = new DatagramSocket(0, LOOPBACK.toInetAddress());
        UdpSocket socket = UdpSocket.bind(LOOPBACK.toInetAddress(), 0, "a sender")) {
      peer.setSoTimeout(60_000);
      SendingPorts ports = new SendingPorts();
      ports.add(socket, socket.port(), SendingPorts.Use.PROBES, false);
      BatchProbe probe = new BatchProbe(ports, peer.getLocalPort(), new OuterAddresses(false));
      assertTrue(probe.send(LOOPBACK.vtepKey(), 4711, each, true));
      int[] bytes = new int[2 * COUNT];
      FrameView frame = new FrameView();
      for (int i = 0; i < bytes.length; i++) {
        DatagramPacket packet = new DatagramPacket(new byte[2000], 2000);
        peer.receive(packet);
        MemorySegment m = MemorySegment.ofArray(packet.getData());
        int length = packet.getLength() - VxlanHeader.LENGTH;
        assertEquals(FrameView.Verdict.OK, frame.parse(m, VxlanHeader.LENGTH, length));
        bytes[i] = OffloadProbe.intactBytes(frame);
      }
      Arrays.sort(bytes);
      return bytes;
    }
  }
}
