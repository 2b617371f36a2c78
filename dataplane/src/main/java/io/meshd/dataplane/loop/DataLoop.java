package io.meshd.dataplane.loop;

import io.meshd.dataplane.capture.FrameWatch;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.seal.Opener;
import io.meshd.dataplane.seal.ReplayWindowStore;
import io.meshd.dataplane.seal.SealTable;
import io.meshd.dataplane.seal.Sealer;
import io.meshd.dataplane.switching.ForwardingTables;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.VirtualSwitch;
import io.meshd.dataplane.sys.CpuSet;
import io.meshd.dataplane.sys.ProducerCpu;
import io.meshd.dataplane.sys.RealtimePriority;
import io.meshd.dataplane.sys.Scheduling;
import io.meshd.dataplane.tap.TapDevice;
import io.meshd.dataplane.underlay.PathProber;
import io.meshd.dataplane.underlay.UnderlayReceiver;
import io.meshd.dataplane.underlay.UnderlaySender;
import io.meshd.dataplane.vxlan.PathTable;
import io.netty.channel.IoEventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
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

  /** 25,000 a second. */
  private static final RealtimePriority.Wakes WAKES =
      new RealtimePriority.Wakes(250, Duration.ofMillis(10));

  private final IoEventLoop eventLoop;
  private final LoopCounters counters;
  private final VirtualSwitch virtualSwitch;
  private final PortWriter ports;
  private final FramesOut framesOut;
  private final RealtimePriority priority;
  private final CpuAffinity affinity;
  private final BusyPause busyPause;
  private final @Nullable ProducerCpu producer;
  private final Sealer sealer = new Sealer();
  private final PathTable firstPaths;
  private @Nullable Opener opener;
  private @Nullable FramesIn framesIn;

  DataLoop(
      IoEventLoop eventLoop,
      UnderlaySender sender,
      PathTable paths,
      LoadBalancer balancer,
      LoopCounters counters) {
    this.eventLoop = eventLoop;
    this.counters = counters;
    firstPaths = paths;
    CpuSet processors = new CpuSet();
    affinity = new CpuAffinity(binding(processors));
    busyPause = new BusyPause(eventLoop);
    producer = processors.count() > 1 ? producer() : null;
    priority = new RealtimePriority(this::applyPriority, this::later, WAKES);
    eventLoop.execute(priority::makeRealtime);
    virtualSwitch = new VirtualSwitch(ForwardingTables.EMPTY, balancer, counters);
    ports = new PortWriter(counters);
    framesOut = new FramesOut(virtualSwitch, ports, sender, paths, sealer, counters);
  }

  /**
   * Makes this loop the underlay's receiver, not reading yet. Called at most once, and first.
   *
   * @param windows used by this loop only from here on, as is the prober
   */
  UnderlayHandle underlay(
      UnderlayReceiver receiver,
      ReplayWindowStore windows,
      PathProber prober,
      EarlyDatagrams early) {
    Opener opening = new Opener(windows);
    opener = opening;
    FramesIn in =
        new FramesIn(
            receiver,
            virtualSwitch,
            ports,
            framesOut,
            opening,
            prober,
            early,
            firstPaths,
            counters);
    framesIn = in;
    return new UnderlayHandle(
        eventLoop,
        priority,
        affinity,
        busyPause,
        receiver.descriptor(),
        in,
        producer != null && producer.watchSocket(receiver.descriptor()) == 0 ? producer : null);
  }

  /** Creates the handle of a TAP, not reading yet. */
  TapHandle tap(TapDevice tap, int slot, Runnable onGone) {
    ProducerCpu watching = producer != null && producer.watch(tap.fd()) == 0 ? producer : null;
    return new TapHandle(
        eventLoop, priority, affinity, busyPause, tap, slot, framesOut, watching, onGone);
  }

  /** Replaces tables and TAPs. When the future is done, no frame uses the old ones any more. */
  Future<?> use(ForwardingTables tables, SealTable seals, @Nullable TapDevice[] taps) {
    return eventLoop.submit(
        () -> {
          sealer.use(seals);
          if (opener != null) {
            opener.use(seals);
          }
          virtualSwitch.use(tables);
          ports.use(taps);
          retryHeld();
        });
  }

  /** A frame that cannot be handled must not make the change of the tables fail. */
  private void retryHeld() {
    if (framesIn == null) {
      return;
    }
    try {
      framesIn.retryHeld();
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
            if (framesIn != null) {
              framesIn.use(paths);
            }
          });
    } catch (RejectedExecutionException ended) {
      LOG.debug("a data loop stopped before it received the new path table", ended);
    }
  }

  /** Creates the loop's periodic work, not started yet. */
  LoopTimer timer(LoadBalancer balancer, PathProber prober) {
    return new LoopTimer(eventLoop, balancer, prober, this::tickFramesIn);
  }

  private void tickFramesIn() {
    if (framesIn != null) {
      framesIn.tick();
    }
  }

  private void later(Duration delay, Runnable work) {
    Future<?> ignored = eventLoop.schedule(work, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  private static CpuAffinity.Binding binding(CpuSet processors) {
    return new CpuAffinity.Binding() {
      @Override
      public int current() {
        return processors.current();
      }

      @Override
      public boolean bind(int processor) {
        return processors.bind(processor);
      }

      @Override
      public void release() {
        processors.release();
      }
    };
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

  private boolean applyPriority(boolean realtime) {
    boolean now = Scheduling.realtime(realtime);
    affinity.realtime(now);
    return now;
  }

  Executor executor() {
    return eventLoop;
  }

  /** Frees ciphers and shared memory; to be called after the loop has ended. */
  void close() {
    sealer.close();
    if (opener != null) {
      opener.close();
    }
    if (producer != null) {
      producer.close();
    }
  }

  LoopCounters counters() {
    return counters;
  }
}
