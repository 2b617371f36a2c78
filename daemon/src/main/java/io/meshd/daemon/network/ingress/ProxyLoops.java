package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.epoll.Poller;
import io.meshd.dataplane.loop.EventLoopGuard;
import io.meshd.dataplane.loop.IdleLoops;
import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The threads that carry connections; sockets made on them belong to the node namespace. */
final class ProxyLoops {

  private final MultiThreadIoEventLoopGroup group;
  private final List<ProxyLoop> loops = new ArrayList<>();
  private final IngressCounters counters;
  private final SourcePorts sourcePorts;
  private final BackendLimits limits;
  private final List<Consumer<ConnectionInfo>> watchers = new CopyOnWriteArrayList<>();

  /** {@code buffersPerLoop}: limit for the buffers of each loop. */
  ProxyLoops(
      int count, int buffersPerLoop, ThreadFactory nodeNamespaceThreads, IngressCounters counters) {
    this(count, buffersPerLoop, nodeNamespaceThreads, counters, BackendLimits.ORDINARY);
  }

  /** {@code limits}: for the connections that the loops carry. */
  ProxyLoops(
      int count,
      int buffersPerLoop,
      ThreadFactory nodeNamespaceThreads,
      IngressCounters counters,
      BackendLimits limits) {
    this.counters = counters;
    this.limits = limits;
    ThreadFactory threads =
        task ->
            nodeNamespaceThreads.newThread(
                () -> FastThreadLocalThread.runWithFastThreadLocal(task));
    List<Poller> pollers = new ArrayList<>();
    group =
        EventLoopGuard.newGroup(
            "published ports",
            count,
            threads,
            executor -> {
              Poller poller = new Poller(executor);
              pollers.add(poller);
              return poller;
            });

    for (EventExecutor executor : group) {
      loops.add(
          new ProxyLoop(
              (IoEventLoop) executor,
              pollers.get(loops.size()),
              counters,
              watchers,
              new BufferPool(buffersPerLoop),
              new Pipes(count)));
    }
    // Starts the threads now, so that a namespace that cannot be entered is reported at once.
    onEach(loop -> loop.start(loops));
    sourcePorts = group.next().submit(SourcePorts::ofThisThread).syncUninterruptibly().getNow();
    group.forEach(IdleLoops::letSleep);
  }

  /** A loop for descriptors other than proxied connections. */
  IoEventLoop nextForHandles() {
    return group.next();
  }

  List<ProxyLoop> all() {
    return loops;
  }

  ProxyLoop first() {
    return loops.getFirst();
  }

  List<Executor> executors() {
    return loops.stream().<Executor>map(ProxyLoop::executor).toList();
  }

  IngressCounters counters() {
    return counters;
  }

  BackendLimits limits() {
    return limits;
  }

  /** The source ports of the node namespace, for UDP sessions. */
  SourcePorts sourcePorts() {
    return sourcePorts;
  }

  /**
   * Runs a task on each loop in turn and waits for it. It misses no connection that changes loops
   * meanwhile, because those leave the first loop for a later one, but it may see one twice.
   */
  void onEach(Consumer<ProxyLoop> task) {
    for (ProxyLoop loop : loops) {
      loop.executor().submit(() -> task.accept(loop)).syncUninterruptibly();
    }
  }

  /** Runs a task on each loop, before any later one, and does not wait for it. */
  void postToEach(Consumer<ProxyLoop> task) {
    loops.forEach(loop -> loop.executor().execute(() -> task.accept(loop)));
  }

  /** Called on the loops when connections open and end; must not block. */
  List<Consumer<ConnectionInfo>> watchers() {
    return watchers;
  }

  /** The loop for a connection that {@code accepting} has accepted. */
  ProxyLoop forNew(ProxyLoop accepting) {
    return LoopPlacement.forNew(loops, accepting);
  }

  /** Resets every connection and ends the threads; waits 5 s at most. */
  void close() {
    onEach(ProxyLoop::close);
    group.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(5, TimeUnit.SECONDS);
  }
}
