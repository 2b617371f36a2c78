package io.meshd.dataplane.loop;

import io.meshd.dataplane.seal.SealTable;
import io.meshd.dataplane.seal.Sealer;
import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.underlay.UnderlaySender;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.stream.Stream;

/**
 * Seals the frames that a loop sends on encrypted networks. One that cannot be sealed is dropped.
 *
 * <p>Each lane of the sender has its own source port and epoch. The receiver gives a source port to
 * one loop. With one epoch for all, a loop that lags would find its datagrams behind the replay
 * window that the others have moved on.
 */
final class SealedFrames implements UnderlaySender.Sealing {
  private final List<Sealer> sealers;
  private final LoopCounters counters;

  SealedFrames(UnderlaySender underlay, LoopCounters counters) {
    sealers = Stream.generate(Sealer::new).limit(underlay.lanes()).toList();
    this.counters = counters;
  }

  void use(SealTable seals) {
    sealers.forEach(sealer -> sealer.use(seals));
  }

  boolean hasKey(int lane, int vni, int vtep) {
    return sealers.get(lane).hasKey(vni, vtep);
  }

  @Override
  public boolean seal(int lane, int vni, int vtep, MemorySegment memory, long at, int length) {
    if (sealers.get(lane).seal(vni, vtep, memory, at, length) < 0) {
      counters.dropTo(vtep, DropReason.NO_KEY, 1);
      return false;
    }
    counters.count(TrafficCounter.SEALED, 1);
    return true;
  }

  void close() {
    sealers.forEach(Sealer::close);
  }
}
