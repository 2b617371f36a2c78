package io.meshd.dataplane.offload;

import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.SealedHeader;
import io.meshd.dataplane.wire.VxlanHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Cuts a task's burst of UDP datagrams (UDP_SEGMENT) that has arrived as one VXLAN datagram. A
 * sending kernel leaves the cutting to the underlay's device, and a virtual one does not do it. A
 * socket with UDP_GRO then reports the size of the task's datagrams as if it had joined VXLAN
 * datagrams of that size. The first frame tells the two apart: in a burst it fills the message.
 *
 * <p>One per loop.
 */
public final class UncutBurst {
  private static final int LARGEST = 65_536;

  private final MemorySegment copy = Arena.ofAuto().allocate(LARGEST, 8);
  private final FrameView frame = new FrameView();
  private final Segmenter segmenter = new Segmenter();

  /**
   * Keeps a copy of the message if it is such a burst.
   *
   * @param size the segment size that the socket has reported
   * @return the number of datagrams in the burst, or 0 if the message is none
   */
  public int begin(MemorySegment memory, long at, int length, int size) {
    int frameLength = length - VxlanHeader.LENGTH;
    if (size >= length
        || frameLength <= 0
        || !VxlanHeader.hasVni(memory, at)
        || SealedHeader.isSealed(memory, at)
        || frame.parse(memory, at + VxlanHeader.LENGTH, frameLength) != FrameView.Verdict.OK
        || !isBurst(at + length)) {
      return 0;
    }
    MemorySegment.copy(memory, at, copy, 0, length);
    var _ = frame.parse(copy, VxlanHeader.LENGTH, frameLength);
    return segmenter.begin(frame, size);
  }

  private boolean isBurst(long end) {
    return frame.hasPorts()
        && frame.network() + frame.ipLength() == end
        && !frame.hasTcpHeader()
        && !frame.isSourceRouted()
        && frame.hasPartialChecksum();
  }

  /** Writes one datagram with its VXLAN header, and returns its length. */
  public int write(int datagram, MemorySegment to, long at) {
    MemorySegment.copy(copy, 0, to, at, VxlanHeader.LENGTH);
    segmenter.writeHeaders(datagram, to, at + VxlanHeader.LENGTH);
    int headers = VxlanHeader.LENGTH + segmenter.headersLength();
    int payload = segmenter.payloadLength(datagram);
    MemorySegment.copy(copy, segmenter.payloadAt(datagram), to, at + headers, payload);
    return headers + payload;
  }
}
