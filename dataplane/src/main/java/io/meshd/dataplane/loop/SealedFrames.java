package io.meshd.dataplane.loop;

import io.meshd.dataplane.offload.Pieces;
import io.meshd.dataplane.seal.SealTable;
import io.meshd.dataplane.seal.Sealer;
import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.underlay.UnderlaySender;
import io.meshd.dataplane.wire.SealedHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends frames to nodes of encrypted networks. A frame is copied for each receiver, sealed in
 * place, and kept until the batch is sent; one that cannot be sealed is dropped. One per loop.
 *
 * <p>A flow's hash chooses one of four lanes, each with its own source port and epoch. The receiver
 * gives a source port to one loop. With one epoch for all, a loop that lags would find its
 * datagrams behind the replay window that the others have moved on.
 */
final class SealedFrames {
  private static final int LARGEST = 66 * 1024;
  private static final int MEMORY = 8 * LARGEST;

  /** With four loops, these are as many epochs as earlier versions keep ciphers for. */
  private static final int LANES = 4;

  private final List<Sealer> sealers = Stream.generate(Sealer::new).limit(LANES).toList();
  private final UnderlaySender underlay;
  private final LoopCounters counters;
  private @Nullable MemorySegment memory;
  private long used;

  SealedFrames(UnderlaySender underlay, LoopCounters counters) {
    this.underlay = underlay;
    this.counters = counters;
  }

  void use(SealTable seals) {
    sealers.forEach(sealer -> sealer.use(seals));
  }

  void send(int vni, int vtep, int hash, MemorySegment from, long frame, int length) {
    MemorySegment to = room();
    MemorySegment.copy(from, frame, to, used + SealedHeader.LENGTH, length);
    seal(vni, vtep, hash, to, length);
  }

  /**
   * @param pieces those of a frame in {@code from}
   */
  void sendPieces(int vni, int vtep, int hash, Pieces pieces, int count, MemorySegment from) {
    int headers = pieces.headersLength();
    for (int i = 0; i < count; i++) {
      MemorySegment to = room();
      long at = used + SealedHeader.LENGTH;
      int payload = pieces.payloadLength(i);
      pieces.writeHeaders(i, to, at);
      MemorySegment.copy(from, pieces.payloadAt(i), to, at + headers, payload);
      seal(vni, vtep, hash, to, headers + payload);
    }
  }

  /** Memory with room for one more datagram at {@link #used}. */
  private MemorySegment room() {
    if (memory == null) {
      memory = Arena.ofAuto().allocate(MEMORY, 64);
    }
    if (used + LARGEST > MEMORY) {
      underlay.flush();
      used = 0;
    }
    return memory;
  }

  private void seal(int vni, int vtep, int hash, MemorySegment memory, int length) {
    int lane = hash & LANES - 1;
    int datagram = sealers.get(lane).seal(vni, vtep, memory, used, length);
    if (datagram < 0) {
      counters.drop(DropReason.NO_KEY);
      return;
    }
    counters.count(TrafficCounter.SEALED, 1);
    underlay.prepare(lane);
    underlay.add(vtep, memory.address() + used, datagram);
    used += datagram;
  }

  /** Frees the memory, after the batch was sent. */
  void flushed() {
    used = 0;
  }

  void close() {
    sealers.forEach(Sealer::close);
  }
}
