package io.meshd.daemon.http;

import java.util.concurrent.Semaphore;

/**
 * Limits the bytes of large request bodies that are handled at the same time. A parsed body takes
 * up to 40 times its size, so a burst of valid requests could exhaust the heap. Further ones wait
 * in order; small requests never wait.
 */
final class BodyBudget {
  private static final int SMALL_BYTES = 64 << 10;
  private static final int HEAP_DIVISOR = 128;

  private final int total;
  private final Semaphore free;

  BodyBudget(long heap) {
    total = Math.clamp(heap / HEAP_DIVISOR, 1, Integer.MAX_VALUE);
    free = new Semaphore(total, true);
  }

  /** Runs the handler when its body fits; a body larger than the budget runs alone. */
  void handle(Handler handler, Exchange exchange) throws Exception {
    int bytes = exchange.body().length;
    if (bytes <= SMALL_BYTES) {
      handler.handle(exchange);
      return;
    }
    int taken = Math.min(bytes, total);
    free.acquire(taken);
    try {
      handler.handle(exchange);
    } finally {
      free.release(taken);
    }
  }
}
