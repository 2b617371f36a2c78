package io.meshd.dataplane.offload;

import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.Ipv4Header;
import io.meshd.dataplane.wire.Ipv6Header;
import io.meshd.dataplane.wire.TcpHeader;
import io.meshd.dataplane.wire.UdpHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Cuts a frame of its own and joins it again, until HotSpot's first compiler has compiled that
 * work. Uncompiled it takes a hundred times as long, which would delay a node's first frames. The
 * last compiler follows as soon as there is traffic; most nodes that start have none yet.
 */
public final class JitWarmup {
  /** Much less than on a wire: the compiler counts calls, and bytes only make each take longer. */
  static final int SEGMENT_SIZE = 42;

  static final int SEGMENTS = 44;
  private static final int TCP_HEADER = 32;
  private static final int PAYLOAD = SEGMENTS * SEGMENT_SIZE;
  private static final long CUT = 64 * 1024;

  private static final int ROUNDS = 14;

  /** Rounds per run of the rarer protocols, so that no branch of theirs counts as never taken. */
  private static final int ROUNDS_PER_RARE_RUN = 8;

  private final int headers;
  private final MemorySegment memory;
  private final MemorySegment joined = Arena.ofAuto().allocate(128, 8);
  private final FrameView view = new FrameView();
  private final Segmenter segmenter = new Segmenter();
  private final Coalescer coalescer = new Coalescer();

  JitWarmup(boolean ipv6, boolean tcp) {
    int network = ipv6 ? Ipv6Header.LENGTH : Ipv4Header.MIN_LENGTH;
    int transport = tcp ? TCP_HEADER : UdpHeader.LENGTH;
    int protocol = tcp ? Ipv4Header.PROTOCOL_TCP : Ipv4Header.PROTOCOL_UDP;
    headers = EthernetHeader.LENGTH + network + transport;
    memory = Arena.ofAuto().allocate(CUT + (long) SEGMENTS * (headers + SEGMENT_SIZE), 64);
    long ip = EthernetHeader.LENGTH;
    if (ipv6) {
      EthernetHeader.etherType(memory, 0, EthernetHeader.ETHERTYPE_IPV6);
      Ipv6Header.initialize(memory, ip);
      Ipv6Header.payloadLength(memory, ip, transport + PAYLOAD);
      Ipv6Header.nextHeader(memory, ip, protocol);
    } else {
      EthernetHeader.etherType(memory, 0, EthernetHeader.ETHERTYPE_IPV4);
      Ipv4Header.initialize(memory, ip, network);
      Ipv4Header.totalLength(memory, ip, network + transport + PAYLOAD);
      Ipv4Header.protocol(memory, ip, protocol);
      Ipv4Header.updateChecksum(memory, ip, network);
    }
    if (tcp) {
      TcpHeader.headerLength(memory, ip + network, TCP_HEADER);
      TcpHeader.flags(memory, ip + network, TcpHeader.ACK);
    }
  }

  /** Takes some hundredths of a second of one processor. */
  public static void run() {
    JitWarmup tcpOverIpv4 = new JitWarmup(false, true);
    JitWarmup[] others = {
      new JitWarmup(true, true), new JitWarmup(false, false), new JitWarmup(true, false)
    };
    for (int i = 0; i < ROUNDS; i++) {
      tcpOverIpv4.cutAndJoin();
      if (i % ROUNDS_PER_RARE_RUN == 0) {
        for (JitWarmup other : others) {
          other.cutAndJoin();
        }
      }
    }
  }

  /**
   * @return how many of {@link #SEGMENTS} were joined again
   */
  int cutAndJoin() {
    view.parse(memory, 0, headers + PAYLOAD);
    int count = segmenter.begin(view, SEGMENT_SIZE);
    for (int i = 0; i < count; i++) {
      segmenter.writeHeaders(i, memory, at(i));
      MemorySegment.copy(
          memory, segmenter.payloadAt(i), memory, at(i) + headers, segmenter.payloadLength(i));
    }
    view.parse(memory, at(0), headers + SEGMENT_SIZE);
    if (!coalescer.begin(view)) {
      return 0;
    }
    for (int i = 1; i < count; i++) {
      if (!coalescer.append(at(i), headers + SEGMENT_SIZE)) {
        break;
      }
    }
    coalescer.writeHeaders(joined, 0);
    return coalescer.segments();
  }

  private long at(int segment) {
    return CUT + (long) segment * (headers + SEGMENT_SIZE);
  }
}
