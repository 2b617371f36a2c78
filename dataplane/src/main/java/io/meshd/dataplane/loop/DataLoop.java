package io.meshd.dataplane.loop;

import io.meshd.dataplane.capture.FrameWatch;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.seal.Opener;
import io.meshd.dataplane.seal.ReplayWindowStore;
import io.meshd.dataplane.seal.SealTable;
import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.ForwardingTables;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.switching.VirtualSwitch;
import io.meshd.dataplane.sys.bpf.ProducerCpu;
import io.meshd.dataplane.sys.thread.CpuSet;
import io.meshd.dataplane.tap.QueueSteering;
import io.meshd.dataplane.tap.TapDevice;
import io.meshd.dataplane.underlay.PathProber;
import io.meshd.dataplane.underlay.UnderlayReceiver;
import io.meshd.dataplane.underlay.UnderlaySender;
import io.meshd.dataplane.vxlan.PathTable;
import io.netty.channel.IoEventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One thread of the data plane, and the objects that its frames need, which no other thread uses.
 * The loop processes each frame that it reads to completion. A task on the loop replaces tables and
 * TAPs, and so runs between two frames.
 */
final class DataLoop {
  private static final Logger LOG = LoggerFactory.getLogger(DataLoop.class);

  private final IoEventLoop eventLoop;
  private final LoopCounters counters;
  private final VirtualSwitch virtualSwitch;
  private final PortWriter ports;
  private final FramesOut framesOut;
  private final LoopScheduler scheduler;
  private final @Nullable ProducerCpu producer;
  private final SealedFrames sealed;
  private final Opener opener;
  private final UnderlayReceiver receiver;
  private final EarlyDatagrams early;
  private final FramesIn framesIn;
  private final UnderlayHandle receiving;

  /**
   * What all loops share.
   *
   * @param hold how long a datagram of an unknown sender waits
   * @param steering null if there is no light loop
   */
  record Shared(
      LoadBalancer balancer,
      ReplayWindowStore windows,
      PathProber prober,
      PathTable firstPaths,
      Duration hold,
      @Nullable QueueSteering steering) {}

  DataLoop(
      IoEventLoop eventLoop,
      UnderlaySender sender,
      UnderlayReceiver receiver,
      Shared shared,
      boolean light,
      LoopCounters counters) {
    this.receiver = receiver;
    this.eventLoop = eventLoop;
    this.counters = counters;
    scheduler = LoopScheduler.ofDataLoop(eventLoop, counters.concurrency());
    producer = new CpuSet().count() > 1 ? producer() : null;
    virtualSwitch = new VirtualSwitch(ForwardingTables.EMPTY, shared.balancer, counters);
    ports = new PortWriter(shared.steering, counters);
    sealed = new SealedFrames(sender, counters);
    framesOut = new FramesOut(virtualSwitch, ports, sender, shared.firstPaths, sealed, counters);
    if (shared.steering != null && !light) {
      framesOut.holdMovingFlows(shared.steering, eventLoop);
    }
    opener = new Opener(shared.windows);
    early = new EarlyDatagrams(shared.hold);
    framesIn =
        new FramesIn(
            receiver,
            virtualSwitch,
            ports,
            framesOut,
            opener,
            shared.prober,
            early,
            shared.firstPaths,
            counters);
    receiving = new UnderlayHandle(eventLoop, scheduler, receiver, framesIn, producer);
  }

  /** See {@link LoopScheduler#onWindow}. */
  void onWindow(IntConsumer action) {
    eventLoop.execute(() -> scheduler.onWindow(action));
  }

  /** Reads this loop's socket, once it is registered. */
  UnderlayHandle receiving() {
    return receiving;
  }

  /** Has a TAP report the CPU of its frames here; null if it cannot. A TAP has one such place. */
  @Nullable ProducerCpu watch(TapDevice tap) {
    return producer != null && producer.watch(tap.fd()) == 0 ? producer : null;
  }

  /** Creates the handle of a TAP's queue, not reading yet. */
  TapHandle tap(TapDevice queue, int slot, @Nullable ProducerCpu watching, Runnable onGone) {
    return new TapHandle(eventLoop, scheduler, queue, slot, framesOut, watching, onGone);
  }

  /**
   * Replaces tables and TAPs for frames from ports. All loops do so before any {@link #use}s them
   * for the underlay: the answer to a frame of a new sender may come to any loop.
   */
  Future<?> useForPorts(ForwardingTables tables, SealTable seals, @Nullable TapDevice[] taps) {
    return eventLoop.submit(
        () -> {
          sealed.use(seals);
          virtualSwitch.useForPorts(tables);
          ports.use(taps);
        });
  }

  /** When the future is done, no frame uses older tables any more. */
  Future<?> use(ForwardingTables tables, SealTable seals) {
    return eventLoop.submit(
        () -> {
          opener.use(seals);
          virtualSwitch.use(tables);
          guarded(framesIn::retryHeld);
        });
  }

  /** A frame that cannot be handled must not make the change of the tables fail. */
  private static void guarded(Runnable retry) {
    try {
      retry.run();
    } catch (RuntimeException | Error e) {
      LOG.error("failed to process a frame that was queued until its sender was known", e);
    }
  }

  /** When the future is done, the loop has finished the frame that it handles now. */
  Future<?> finishFrame() {
    return eventLoop.submit(() -> {});
  }

  /** Adds a watch, which sees frames when the future is done. */
  Future<?> add(FrameWatch watch) {
    return eventLoop.submit(() -> counters.frames().add(watch));
  }

  Future<?> remove(FrameWatch watch) {
    return eventLoop.submit(() -> counters.frames().remove(watch));
  }

  /** Has the loop use another path table soon. */
  void use(PathTable paths) {
    try {
      eventLoop.execute(
          () -> {
            framesOut.use(paths);
            framesIn.use(paths);
          });
    } catch (RejectedExecutionException ended) {
      LOG.debug("a data loop stopped before it received the new path table", ended);
    }
  }

  /** Creates the periodic work of all loops, which runs on this one; not started yet. */
  LoopTimer timer(Shared shared, List<DataLoop> all) {
    return new LoopTimer(
        eventLoop, shared.balancer, shared.prober, () -> all.forEach(DataLoop::tick));
  }

  /**
   * Drops datagrams that were held too long, and counts those that the kernel has dropped because
   * this loop did not take them in time. Runs on the timer's loop, and wakes this one only for
   * work.
   */
  void tick() {
    if (scheduler.restoreAfterDemotion()) {
      eventLoop.execute(() -> counters.count(TrafficCounter.REALTIME_DEMOTIONS, 1));
    }
    int lost = receiver.overruns();
    if (lost != 0) {
      eventLoop.execute(() -> counters.dropUnread(DropReason.UNDERLAY_OVERRUN, lost));
    }
    if (!early.isEmpty()) {
      eventLoop.execute(() -> guarded(framesIn::dropExpired));
    }
  }

  /** Returns null if BPF is not permitted; the loop then runs where the kernel puts it. */
  private static @Nullable ProducerCpu producer() {
    try {
      return ProducerCpu.open();
    } catch (IOException e) {
      LOG.debug("data loops cannot follow their tasks' CPUs (needs CAP_BPF): {}", e.getMessage());
      return null;
    }
  }

  Executor executor() {
    return eventLoop;
  }

  /** Frees ciphers and shared memory; to be called after the loop has ended. */
  void close() {
    scheduler.close();
    sealed.close();
    opener.close();
    if (producer != null) {
      producer.close();
    }
  }

  LoopCounters counters() {
    return counters;
  }
}
