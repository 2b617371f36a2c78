package io.meshd.dataplane.offload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.OffloadProbe;
import io.meshd.dataplane.wire.TcpHeader;
import io.meshd.dataplane.wire.TestFrames;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A frame's headers, and its segmentation, coalescing and fragmentation, compared with {@link
 * ReferenceFrame}. An input is the segment size in one byte, and a frame.
 */
@Tag("network-input")
class OffloadFuzzTest {
  private final FrameView view = new FrameView();
  private final Segmenter segmenter = new Segmenter();
  private final Coalescer coalescer = new Coalescer();
  private final Fragmenter fragmenter = new Fragmenter();

  static Stream<byte[]> seeds() {
    SplittableRandom random = new SplittableRandom(1);
    byte[] syn = TestFrames.tcp(random, TcpHeader.SYN, 4, 0).bytes();
    ByteBuffer.wrap(syn).putInt(54, 0x0204_2328); // MSS 9000
    byte[] probe = new byte[OffloadProbe.HEADERS + 40];
    OffloadProbe.write(MemorySegment.ofArray(probe), 0, 1, 1, 0, 40);
    byte[] segment = TestFrames.tcp(random, TcpHeader.ACK | TcpHeader.PSH, 12, 40).bytes();
    byte[] behindOptions = {17, 0, 1, 4, 0, 0, 0, 0, 3, 4, 5, 6, 0, 10, 9, 9, 1, 2};
    return Stream.of(
            syn,
            probe,
            segment,
            TestFrames.udp(1, 2, 3, 4, 40),
            TestFrames.arp(1, 2, 3, 4),
            TestFrames.icmpEcho(1, 2, 3, 4, 8),
            TestFrames.ipv6(1, 2, "::3", "::4", 60, behindOptions),
            TestFrames.ipv6(1, 2, "::3", "::4", 6, Arrays.copyOfRange(segment, 34, 100)))
        .map(frame -> ByteBuffer.allocate(1 + frame.length).put((byte) 15).put(frame).array());
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void handlesOrRefusesFrame(byte[] input) {
    if (input.length > 0) {
      int size = 1 + (input[0] & 0xff);
      byte[] frame = Arrays.copyOfRange(input, 1, input.length);
      handle(frame.clone(), size);
      TestFrames.repair(MemorySegment.ofArray(frame));
      handle(frame, size);
    }
  }

  private void handle(byte[] frame, int size) {
    MemorySegment memory = MemorySegment.ofArray(frame);
    int length = FrameView.unpaddedLength(memory, 0, frame.length);
    if (view.parse(memory, 0, length) != FrameView.Verdict.OK) {
      return;
    }
    var _ = view.flowHash();
    var _ = view.opensFlow();
    var _ = OffloadProbe.intactBytes(view);
    if (Fragmenter.mayCut(view)) {
      fragmentsKeepPayload(frame, size);
    }
    ReferenceFrame reference = ReferenceFrame.of(frame);
    if (reference != null && view.isSyn() && reference.transportChecksumVerifies()) {
      var _ = MssClamp.apply(view, false, 1280);
      assertTrue(reference.transportChecksumVerifies());
    }
    if (reference != null && !view.isSourceRouted()) {
      List<byte[]> segments = cut(segmenter, segmenter.begin(view, size), frame);
      assertArrayEquals(reference.cut(size).toArray(), segments.toArray());
      coalescesAsReference(segments);
    }
  }

  private static List<byte[]> cut(Pieces pieces, int count, byte[] frame) {
    List<byte[]> all = new ArrayList<>();
    int headers = pieces.headersLength();
    for (int i = 0; i < count; i++) {
      byte[] piece = new byte[headers + pieces.payloadLength(i)];
      pieces.writeHeaders(i, MemorySegment.ofArray(piece).asSlice(0, headers), 0);
      System.arraycopy(frame, (int) pieces.payloadAt(i), piece, headers, piece.length - headers);
      all.add(piece);
    }
    return all;
  }

  private void fragmentsKeepPayload(byte[] frame, int size) {
    int headers = fragmenter.headersLength();
    ByteArrayOutputStream payload = new ByteArrayOutputStream();
    for (byte[] fragment : cut(fragmenter, fragmenter.begin(view, headers + 7 + size), frame)) {
      assertEquals(0, TestFrames.slowChecksum(fragment, 0, 0, 0, EthernetHeader.LENGTH, 20));
      payload.write(fragment, headers, fragment.length - headers);
    }
    assertArrayEquals(
        Arrays.copyOfRange(frame, headers, EthernetHeader.LENGTH + view.ipLength()),
        payload.toByteArray());
  }

  private void coalescesAsReference(List<byte[]> segments) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    segments.forEach(all::writeBytes);
    byte[] bytes = all.toByteArray();
    int size = segments.getFirst().length;
    assertEquals(FrameView.Verdict.OK, view.parse(MemorySegment.ofArray(bytes), 0, size));
    if (!coalescer.begin(view)) {
      return;
    }
    int count = 1;
    while (count < segments.size()
        && coalescer.append((long) count * size, segments.get(count).length)) {
      count++;
    }
    ReferenceFrame expected =
        ReferenceFrame.join(segments.stream().limit(count).map(ReferenceFrame::known).toList());
    expected.makeChecksumPartial();
    byte[] headers = new byte[coalescer.headersLength()];
    coalescer.writeHeaders(MemorySegment.ofArray(headers), 0);
    ByteArrayOutputStream joined = new ByteArrayOutputStream();
    joined.writeBytes(headers);
    for (int i = 0; i < coalescer.segments(); i++) {
      joined.write(bytes, (int) coalescer.payloadAt(i), coalescer.payloadLength(i));
    }
    assertArrayEquals(expected.bytes(), joined.toByteArray());
  }
}
