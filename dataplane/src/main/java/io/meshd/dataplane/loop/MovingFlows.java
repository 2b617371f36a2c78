package io.meshd.dataplane.loop;

import io.meshd.dataplane.tap.QueueSteering;
import io.meshd.dataplane.tap.VirtioNetHeader;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.TcpHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds the frames of TCP flows that have come to this main loop while their earlier frames are
 * still on their way through the light loops of both nodes. Overtaking those would cause
 * retransmissions. A flow continues when they are acknowledged, which takes about a round trip, or
 * when it has waited too long or too much is held. Other flows do not wait.
 *
 * <p>Used by its loop only.
 */
final class MovingFlows {
  /** Outlasts the light loops' queues, also on a path whose round trip is longer. */
  private static final long LONGEST_WAIT = Duration.ofMillis(20).toNanos();

  private static final long POLL_MICROS = 100;

  /** The default limit of a socket's send buffer (net.ipv4.tcp_wmem). */
  private static final long MOST_BYTES = 4 << 20;

  private static final int MOST_FLOWS = 32;

  /** Forwards the frames of a TAP, each with its virtio header. */
  @FunctionalInterface
  interface Sink {
    void forward(int slot, List<MemorySegment> frames);
  }

  /** {@code sequence}: of the first held frame. */
  private record Flow(
      int slot, int ports, int sequence, long until, Arena arena, List<MemorySegment> frames) {}

  private final QueueSteering steering;
  private final ScheduledExecutorService loop;
  private final Sink sink;
  private final FrameView view = new FrameView();
  private final List<Flow> flows = new ArrayList<>();
  private long bytes;
  private boolean polling;

  MovingFlows(QueueSteering steering, ScheduledExecutorService loop, Sink sink) {
    this.steering = steering;
    this.loop = loop;
    this.sink = sink;
  }

  /**
   * Takes a frame that was read from a TAP, if its flow is moving.
   *
   * @param length bytes of virtio header and frame
   * @return whether it did; the memory is free then
   */
  boolean take(int slot, MemorySegment memory, long at, int length) {
    int header = VirtioNetHeader.LENGTH;
    if (view.parse(memory, at + header, length - header) != FrameView.Verdict.OK
        || !view.hasTcpHeader()) {
      return false;
    }
    Flow flow = find(slot, view.ports());
    if (flow == null) {
      if (!steering.takeEarlyMove(view.ports()) || flows.size() == MOST_FLOWS) {
        return false;
      }
      flow = begin(slot, view.ports(), TcpHeader.sequence(memory, view.transport()));
    }
    flow.frames.add(flow.arena.allocate(length).copyFrom(memory.asSlice(at, length)));
    bytes += length;
    if (bytes > MOST_BYTES) {
      release(flow);
    }
    return true;
  }

  private @Nullable Flow find(int slot, int ports) {
    for (int i = 0; i < flows.size(); i++) {
      Flow flow = flows.get(i);
      if (flow.slot == slot && flow.ports == ports) {
        return flow;
      }
    }
    return null;
  }

  private Flow begin(int slot, int ports, int sequence) {
    long until = System.nanoTime() + LONGEST_WAIT;
    Flow flow = new Flow(slot, ports, sequence, until, Arena.ofConfined(), new ArrayList<>());
    flows.add(flow);
    pollSoon();
    return flow;
  }

  private void pollSoon() {
    if (!polling && !flows.isEmpty()) {
      polling = true;
      var _ = loop.schedule(this::poll, POLL_MICROS, TimeUnit.MICROSECONDS);
    }
  }

  private void poll() {
    polling = false;
    pollSoon(); // first, so that a frame that fails leaves no other flow waiting
    long now = System.nanoTime();
    for (int i = flows.size() - 1; i >= 0; i--) {
      Flow flow = flows.get(i);
      if (steering.acknowledged(flow.ports) - flow.sequence >= 0 || now - flow.until >= 0) {
        release(flow);
      }
    }
  }

  private void release(Flow flow) {
    flows.remove(flow);
    flow.frames.forEach(frame -> bytes -= frame.byteSize());
    try (Arena _ = flow.arena) {
      sink.forward(flow.slot, flow.frames);
    }
  }
}
