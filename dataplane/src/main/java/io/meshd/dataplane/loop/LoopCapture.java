package io.meshd.dataplane.loop;

import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.FrameFilter;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.SeenFrame;
import io.meshd.dataplane.capture.FrameRecord;
import io.meshd.dataplane.capture.FrameWatch;
import io.meshd.dataplane.switching.PolicyState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects the frames that the loops recorded, and describes them in words. */
final class LoopCapture {
  private static final Logger LOG = LoggerFactory.getLogger(LoopCapture.class);

  private final List<DataLoop> loops;
  private final Supplier<Names> names;
  private final PolicyState policies;

  /**
   * Finds the names of what the loops know by numbers.
   *
   * @param ports the port that a TAP's slot belongs to, null for none
   * @param vteps the address of a VTEP's key, null for none
   */
  record Names(IntFunction<@Nullable String> ports, IntFunction<@Nullable IpAddress> vteps) {}

  /**
   * @param names supplies the names as they are now
   */
  LoopCapture(List<DataLoop> loops, Supplier<Names> names, PolicyState policies) {
    this.policies = policies;
    this.loops = loops;
    this.names = names;
  }

  /** Implements {@link Dataplane#drops}. */
  List<SeenFrame> drops() {
    return inWords(loops.stream().flatMap(loop -> loop.counters().frames().drops().stream()));
  }

  /** Implements {@link Dataplane#watch}. */
  Dataplane.Watch watch(FrameFilter filter) {
    List<FrameWatch> watches = loops.stream().map(_ -> new FrameWatch(filter)).toList();
    List<Future<?>> added = new ArrayList<>();
    for (int i = 0; i < watches.size(); i++) {
      added.add(loops.get(i).add(watches.get(i)));
    }
    added.forEach(DrainingHandle::await);
    return new Dataplane.Watch() {
      @Override
      public List<SeenFrame> poll() {
        return inWords(watches.stream().flatMap(watch -> watch.poll().stream()));
      }

      @Override
      public void close() {
        for (int i = 0; i < watches.size(); i++) {
          unwatch(loops.get(i), watches.get(i));
        }
      }
    };
  }

  private static void unwatch(DataLoop loop, FrameWatch watch) {
    try {
      DrainingHandle.await(loop.remove(watch));
    } catch (RejectedExecutionException ended) {
      LOG.debug("a data loop stopped before its packet capture was removed", ended);
    }
  }

  private List<SeenFrame> inWords(Stream<FrameRecord> frames) {
    Names now = names.get();
    return frames
        .map(frame -> FrameDescription.of(frame, now.ports(), now.vteps(), policies))
        .sorted(Comparator.comparingLong(SeenFrame::nanos))
        .toList();
  }
}
