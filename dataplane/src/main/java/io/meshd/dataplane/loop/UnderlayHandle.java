package io.meshd.dataplane.loop;

import io.meshd.dataplane.switching.ConcurrencyCounter;
import io.meshd.dataplane.sys.ProducerCpu;
import io.meshd.dataplane.underlay.UnderlayReceiver;
import io.netty.channel.IoEventLoop;
import org.jspecify.annotations.Nullable;

/** Reads the underlay's receiving socket. */
final class UnderlayHandle extends DrainingHandle {
  private final @Nullable ProducerCpu producer;
  private final FramesIn frames;

  UnderlayHandle(
      IoEventLoop eventLoop,
      LoopScheduler scheduler,
      ConcurrencyCounter concurrency,
      int descriptor,
      FramesIn frames,
      @Nullable ProducerCpu producer) {
    super(eventLoop, scheduler, concurrency, descriptor);
    this.producer = producer;
    this.frames = frames;
  }

  /** Receives from another socket, after all datagrams of this one. */
  void exchangeSocket(Runnable exchange) {
    exchange(
        () -> {
          exchange.run();
          if (producer != null) {
            producer.watchSocket(fd().intValue());
          }
        });
  }

  @Override
  int producer() {
    return producer == null ? ProducerCpu.UNKNOWN : producer.last();
  }

  @Override
  int drain() {
    int found = 0;
    long bytes = 0;
    while (found < BUDGET && bytes < BUDGET_BYTES) {
      int received = Math.max(0, frames.receive());
      found += received;
      if (received < UnderlayReceiver.MESSAGES) {
        return found;
      }
      bytes += frames.receivedBytes();
    }
    return unfinished(bytes);
  }
}
