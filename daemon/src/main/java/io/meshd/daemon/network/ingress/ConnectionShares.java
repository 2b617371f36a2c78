package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.linux.DescriptorLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many TCP connections and UDP sessions the published ports of this node carry, and
 * shares them fairly between clients. Any thread.
 *
 * <p>Dynamic thresholds (Choudhury and Hahne, IEEE/ACM Transactions on Networking 6, 1998): a
 * client may hold {@value #SHARE} times as many connections as are free. A single client, such as a
 * load balancer in front of the nodes, gets 15 of 16. A client with few connections is refused only
 * when nothing is free. Greedy clients end up with equal shares as their connections end. Far below
 * the limit nobody is refused.
 */
final class ConnectionShares {
  private static final int SHARE = 15;

  /** Connections may take a quarter of the heap; one with relays and sockets takes 512 bytes. */
  private static final int HEAP_DIVISOR = 4;

  private static final int BYTES_PER_CONNECTION = 512;

  /** Connections may take half of the machine's memory; the kernel keeps 8 KiB for an idle one. */
  private static final int MEMORY_PER_CONNECTION = 16 << 10;

  /** Connections that the machine's memory never rules out. */
  private static final int ON_ANY_MACHINE = 81_920;

  /** Assumed where the descriptor limit cannot be read. */
  private static final long DEFAULT_DESCRIPTORS = 1024;

  private final int limit;
  private final AtomicInteger open = new AtomicInteger();
  private final Map<Long, Integer> openByClient = new ConcurrentHashMap<>();

  /** {@code limit}: for open connections. */
  ConnectionShares(int limit) {
    this.limit = limit;
  }

  /**
   * The limit for this process: two descriptors for each connection, with an eighth of all
   * descriptors left for other things, a quarter of the heap, and half of the machine's memory.
   */
  static int limitOfThisProcess() {
    return Math.min(
        limit(descriptors(), Runtime.getRuntime().maxMemory()), limitOfMachine(memory()));
  }

  static int limitOfMachine(long memory) {
    return Math.clamp(memory / MEMORY_PER_CONNECTION, ON_ANY_MACHINE, Integer.MAX_VALUE);
  }

  /** MemTotal, the first line of proc_meminfo(5); 0 where it cannot be read. */
  private static long memory() {
    try {
      String total = Files.readAllLines(Path.of("/proc/meminfo")).getFirst();
      return Long.parseLong(total.replaceAll("\\D", "")) << 10;
    } catch (IOException | NumberFormatException _) {
      return 0;
    }
  }

  static int limit(long descriptors, long heap) {
    long byDescriptors = (descriptors - descriptors / 8) / 2;
    return (int)
        Math.clamp(byDescriptors, 1, Math.max(1, heap / HEAP_DIVISOR / BYTES_PER_CONNECTION));
  }

  private static long descriptors() {
    try {
      return DescriptorLimit.ofThisProcess();
    } catch (IOException e) {
      return DEFAULT_DESCRIPTORS;
    }
  }

  /**
   * Counts a connection in, or returns why it is refused.
   *
   * @param client of {@link Client#limitKey}
   */
  @Nullable IngressCounter enter(long client) {
    int free = limit - open.getAndIncrement();
    if (free <= 0) {
      open.decrementAndGet();
      return IngressCounter.FAILED_LIMIT;
    }
    int own = Objects.requireNonNull(openByClient.merge(client, 1, Integer::sum));
    if (own > (long) SHARE * free) {
      leave(client);
      return IngressCounter.FAILED_SHARE;
    }
    return null;
  }

  /** Counts in a connection that takes the place of one that has just left; never refuses. */
  void replace(long client) {
    open.incrementAndGet();
    openByClient.merge(client, 1, Integer::sum);
  }

  void leave(long client) {
    openByClient.computeIfPresent(client, (_, count) -> count == 1 ? null : count - 1);
    open.decrementAndGet();
  }

  int limit() {
    return limit;
  }

  int open() {
    return open.get();
  }
}
