package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.flowcache.Fields.Flow;
import io.meshd.dataplane.flowcache.Fields.FlowKey;
import io.meshd.dataplane.lb.BalancedFlow;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.bpf.Bpf;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.SplittableRandom;

/**
 * Lets the kernel carry flows through virtual IPs. A BPF map has two entries for each flow, one for
 * the client's requests and one for the backend's replies, with the addresses that the programs
 * write into the frames. A TCP connection is entered when its backend accepts it, a UDP flow when
 * its client sends again after an answer.
 *
 * <p>The switch's flow table still decides when a flow is idle, and what happens when its backend
 * is gone. So the switch gets each connection's SYN, first ACK, FIN and RST, and every ten seconds
 * another frame, with which it renews the entry. After a change of a flow's backend it gets all its
 * frames until it has renewed the entry. While no daemon runs, entries hold until the lease ends.
 */
final class BalancedFlows implements LoadBalancer.FlowCopies, AutoCloseable {
  private static final Duration LIFETIME = Duration.ofSeconds(10);

  /** Makes it unlikely that the marks of an earlier daemon, whose copies are gone, look valid. */
  private final int firstMark = new SplittableRandom().nextInt();

  private final int map;
  private final SharedState shared;
  private final MemorySegment key = Arena.ofAuto().allocate(FlowKey.BYTES, 8);
  private final MemorySegment value = Arena.ofAuto().allocate(Flow.BYTES, 8);

  /** {@code capacity}: of the switch's flow table. The kernel takes 32 bytes for each at once. */
  BalancedFlows(SharedState shared, int capacity) throws IOException {
    this.shared = shared;
    map = Bpf.hashMap("meshd_flows", FlowKey.BYTES, Flow.BYTES, 2 * capacity);
  }

  int map() {
    return map;
  }

  @Override
  public void opened(BalancedFlow flow) {
    shared.count(flow.client(), flow.backend(), flow.ports(), 1);
  }

  @Override
  public void removed(BalancedFlow flow) {
    shared.count(flow.client(), flow.backend(), flow.ports(), -1);
    if (flow.state().mayBeCopied()) {
      ended(flow); // it was idle, or had to make room; the client may send again
    }
  }

  @Override
  public int mark(BalancedFlow flow) {
    return 1 + ((firstMark + shared.generation(slot(flow))) & 0x7f);
  }

  private static int slot(BalancedFlow flow) {
    return BackendGenerations.slot(flow.vni(), flow.vip(), flow.backend());
  }

  /** Adds a flow whose next request goes to the switch, which has yet to see it established. */
  @Override
  public void accepted(BalancedFlow flow, long backendMac, long virtualMac) {
    put(flow, backendMac, virtualMac, 0);
  }

  @Override
  public void seen(BalancedFlow flow, long backendMac, long virtualMac) {
    put(flow, backendMac, virtualMac, System.nanoTime() + LIFETIME.toNanos());
  }

  private synchronized void put(
      BalancedFlow flow, long backendMac, long virtualMac, long requestsUntil) {
    long now = System.nanoTime();
    value.set(JAVA_INT, Flow.SLOT.offset(), slot(flow));
    value.set(JAVA_LONG, Flow.SEEN.offset(), now);
    value.set(JAVA_LONG, Flow.UNTIL.offset(), now + LIFETIME.toNanos());
    reply(flow, key);
    address(flow.vip(), virtualMac);
    Bpf.put(map, key, value);
    value.set(JAVA_LONG, Flow.UNTIL.offset(), requestsUntil);
    request(flow, key);
    address(flow.backend(), backendMac);
    Bpf.put(map, key, value);
  }

  @Override
  public synchronized void ended(BalancedFlow flow) {
    request(flow, key);
    Bpf.remove(map, key);
    reply(flow, key);
    Bpf.remove(map, key);
  }

  /** Takes no lock: the loops need theirs for frames, and would wait for whoever lists flows. */
  @Override
  public long carriedNanos(BalancedFlow flow) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment asked = arena.allocate(FlowKey.BYTES, 8);
      MemorySegment found = arena.allocate(Flow.BYTES, 8);
      request(flow, asked);
      long requestNanos = seenNanos(asked, found);
      reply(flow, asked);
      return Math.max(requestNanos, seenNanos(asked, found));
    }
  }

  private long seenNanos(MemorySegment asked, MemorySegment found) {
    return Bpf.get(map, asked, found) < 0 ? 0 : found.get(JAVA_LONG, Flow.SEEN.offset());
  }

  private static void request(BalancedFlow flow, MemorySegment to) {
    key(flow, flow.client(), flow.vip(), flow.ports(), to);
  }

  private static void reply(BalancedFlow flow, MemorySegment to) {
    int ports = Integer.rotateLeft(flow.ports(), Short.SIZE);
    key(flow, flow.backend(), flow.client(), ports, to);
  }

  private static void key(
      BalancedFlow flow, int source, int destination, int ports, MemorySegment to) {
    to.set(JAVA_INT, FlowKey.VNI.offset(), Wire.order(flow.vni() << Byte.SIZE));
    to.set(JAVA_INT, FlowKey.SOURCE.offset(), Wire.order(source));
    to.set(JAVA_INT, FlowKey.DESTINATION.offset(), Wire.order(destination));
    to.set(JAVA_INT, FlowKey.PORTS.offset(), Wire.order(ports));
    to.set(JAVA_INT, FlowKey.PROTOCOL.offset(), flow.protocol());
  }

  private void address(int ip, long mac) {
    value.set(JAVA_INT, Flow.ADDRESS.offset(), Wire.order(ip));
    Wire.writeMac(value, Flow.MAC, mac);
    value.set(JAVA_LONG, Flow.CHECKSUM.offset(), checksum());
  }

  /**
   * Ties the value's addresses to its key and its backend's generation. The kernel reuses the
   * memory of a replaced or removed entry immediately, so a program on another CPU may read parts
   * of another flow's value. It therefore checks what it has read, in {@link FlowProgram}.
   */
  private long checksum() {
    long sum = Integer.toUnsignedLong(shared.generation(value.get(JAVA_INT, Flow.SLOT.offset())));
    for (int at = 0; at < FlowKey.BYTES; at += Integer.BYTES) {
      sum = sum * SharedState.HASH_FACTOR + Integer.toUnsignedLong(key.get(JAVA_INT, at));
    }
    long address = Integer.toUnsignedLong(value.get(JAVA_INT, Flow.ADDRESS.offset()));
    sum = sum * SharedState.HASH_FACTOR + address;
    return sum * SharedState.HASH_FACTOR + value.get(JAVA_LONG, Flow.MAC);
  }

  @Override
  public void close() {
    Libc.close(map);
  }
}
