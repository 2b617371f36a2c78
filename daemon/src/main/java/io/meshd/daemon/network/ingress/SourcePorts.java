package io.meshd.daemon.network.ingress;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Scanner;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Shares the source ports of UDP sessions between the published ports of this node. The kernel
 * gives each session's socket a port that no other UDP socket of the node namespace has, so all
 * sessions together are limited. Any thread.
 *
 * <p>A published port may have as many sessions as source ports are free. So a single busy one gets
 * half of them, two get a third each, and some are always left for others. Sessions with their
 * client's own address count too, although they have ports of a slice.
 */
final class SourcePorts {
  /** The range that the kernel chooses from: two numbers (ip(7)). */
  private static final Path RANGE = Path.of("/proc/sys/net/ipv4/ip_local_port_range");

  private final AtomicInteger free;

  /** {@code count}: how many source ports there are. */
  SourcePorts(int count) {
    free = new AtomicInteger(count);
  }

  /** The source ports of the calling thread's network namespace. */
  static SourcePorts ofThisThread() throws IOException {
    // Not by Files, whose first read is of one byte: the kernel answers only one read(2).
    try (Scanner range = new Scanner(RANGE, StandardCharsets.US_ASCII)) {
      int first = range.nextInt();
      return new SourcePorts(range.nextInt() - first + 1);
    }
  }

  int free() {
    return free.get();
  }

  void take() {
    free.decrementAndGet();
  }

  void giveBack() {
    free.incrementAndGet();
  }
}
