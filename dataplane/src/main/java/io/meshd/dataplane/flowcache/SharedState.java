package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.dataplane.LightTraffic;
import io.meshd.dataplane.switching.FlowDirections;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Bpf;
import io.meshd.dataplane.sys.socket.SocketChoice;
import io.meshd.dataplane.vxlan.TrafficMarks;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.time.Duration;
import java.util.List;

/**
 * Memory that the programs and this process share: settings, the lease, counters, and which replies
 * may belong to flows through virtual IPs. Reading and writing it takes no system call.
 *
 * <pre>
 * 0 lease (8) | 8 underlay's device (4) | 12 own address (4) | 16 VXLAN port (2)
 * | 18 socket's port (2) | 20 largest frame (4) | 24 datagram seen (4) | 28 probe sent (4)
 * | 32 attended (8) | 40 socket coalesces (4) | 44 underlay's header (4)
 * 64 counters: 16 for each processor | then the number of flows with each hash (4)
 * | then a mark for each TCP port (1) | then a socket's port for each lane (2)
 * | then the directions of flows | then the generations of backends (4)
 * | then a mark for each VTEP with traffic (1)
 * </pre>
 */
final class SharedState implements AutoCloseable {
  /** Time of CLOCK_MONOTONIC until which the maps hold. */
  static final Field LEASE = Field.longAt(0);

  static final Field UNDERLAY = Field.wordAt(8);
  static final Field OWN_ADDRESS = Field.wordAt(12);
  static final Field VXLAN_PORT = Field.halfAt(16);

  /** The port of the switch's socket, unless it is VXLAN's; 0 if it is. */
  static final Field SOCKET_PORT = Field.halfAt(18);

  /** Bytes of a frame that all paths carry; {@link PathLimits} has larger ones. */
  static final Field LARGEST_FRAME = Field.wordAt(20);

  /** Set when the underlay's program sees a datagram to VXLAN's port. */
  static final Field DATAGRAM_SEEN = Field.wordAt(24);

  /** Set when an offload probe has left by the fast path. */
  static final Field PROBE_SENT = Field.wordAt(28);

  /** Time of CLOCK_MONOTONIC until which a daemon certainly runs. */
  static final Field ATTENDED = Field.longAt(32);

  /** Not 0 while the kernel coalesces datagrams that have a checksum for the switch's socket. */
  static final Field SOCKET_COALESCES = Field.wordAt(40);

  /** Bytes before the IP header of the underlay's packets: Ethernet's, or none. */
  static final Field LINK_HEADER = Field.wordAt(44);

  /** Longer than the time between two renewals of the lease. */
  private static final long ATTENDED_NANOS = 1_500_000_000L;

  /** A processor's counters; each is written by its processor alone. */
  enum Counter {
    FRAMES_FROM_PORTS,
    BYTES_FROM_PORTS,
    FRAMES_TO_PORTS,
    BYTES_TO_PORTS,
    DATAGRAMS_IN,
    BATCHES_IN,
    DATAGRAMS_OUT,
    BATCHES_OUT,
    PRESERVED_REQUESTS,
    PRESERVED_REPLIES;

    @SuppressWarnings("EnumOrdinal") // a place in this memory, which ends with the programs
    Field field() {
      return Field.longAt(COUNTERS + Long.BYTES * ordinal());
    }
  }

  private static final int COUNTERS = 64;

  /** Bits of the size of a processor's counters. */
  static final int COUNTERS_SHIFT = 7;

  /** Processors with counters of their own; others share them, and may lose a count. */
  static final int PROCESSORS = 1024;

  /** Offset of the flows' numbers. */
  static final int FLOWS = COUNTERS + (PROCESSORS << COUNTERS_SHIFT);

  private static final int HASH_BITS = 18;

  /** Bits by which a flow's hash of 32 bits is shifted to the right. */
  static final int HASH_SHIFT = Integer.SIZE - HASH_BITS;

  /** An odd number with bits all over, for the flows' hash (Knuth's multiplicative hashing). */
  static final int HASH_FACTOR = 0x61c8_8647;

  /** Offset of the ports' marks: not 0 if a protected endpoint of this node is a server there. */
  static final int SERVER_PORTS = FLOWS + (Integer.BYTES << HASH_BITS);

  /**
   * The low bits of a datagram's source port are its lane; there are no more loops than lanes. The
   * buckets of {@link LightTraffic} follow as further lanes.
   */
  static final int LANES = 64;

  /** Offset of the loopback ports of the sockets that get the lanes; 0 for the first socket. */
  static final int LANE_PORTS = SERVER_PORTS + (1 << Short.SIZE);

  /** Offset of the {@link FlowDirections}. */
  static final int DIRECTIONS = LANE_PORTS + 2 * LANES * Short.BYTES;

  /** Offset of the numbers that {@link BackendGenerations} raises. */
  static final int GENERATIONS = DIRECTIONS + FlowDirections.BYTES;

  static final int SLOT_BITS = 16;

  /** Offset of the {@link TrafficMarks}. */
  static final int TRAFFIC = GENERATIONS + (Integer.BYTES << SLOT_BITS);

  private static final int BYTES = TRAFFIC + TrafficMarks.BYTES;
  private static final VarHandle INTS = JAVA_INT.varHandle();

  private final int map;
  private final MemorySegment memory;
  private final TrafficMarks traffic;

  private SharedState(int map, MemorySegment memory) {
    this.map = map;
    this.memory = memory;
    traffic = new TrafficMarks(memory.asSlice(TRAFFIC, TrafficMarks.BYTES));
  }

  static SharedState open() throws IOException {
    int map = Bpf.sharedValue("meshd_shared", BYTES);
    try {
      return new SharedState(map, Bpf.share(map, BYTES));
    } catch (IOException e) {
      Libc.close(map);
      throw e;
    }
  }

  /** The map's descriptor, for {@link Assembler#shared}. */
  int map() {
    return map;
  }

  /**
   * Sets the underlay.
   *
   * @param device index of the interface that the datagrams use
   * @param address this node's underlay address, first byte highest
   */
  void underlay(int device, boolean ethernet, int address, int port) {
    memory.set(JAVA_INT, LINK_HEADER.offset(), ethernet ? Fields.Ethernet.LENGTH : 0);
    memory.set(JAVA_INT, UNDERLAY.offset(), device);
    memory.set(JAVA_INT, OWN_ADDRESS.offset(), Wire.order(address));
    memory.set(JAVA_SHORT, VXLAN_PORT.offset(), (short) Wire.order16(port));
  }

  void socketCoalesces(boolean on) {
    memory.set(JAVA_INT, SOCKET_COALESCES.offset(), on ? 1 : 0);
  }

  void socketPort(int port) {
    memory.set(JAVA_SHORT, SOCKET_PORT.offset(), (short) Wire.order16(port));
  }

  /** Spreads the lanes over the first socket and those with these loopback ports. */
  void otherSockets(List<Integer> ports, SocketChoice choice) {
    for (int lane = 0; lane < LANES + LightTraffic.BUCKETS; lane++) {
      int socket = lane < LANES ? choice.ofPort(lane) : choice.ofLightBucket(lane - LANES);
      int port = socket == 0 ? 0 : ports.get(socket - 1);
      memory.set(JAVA_SHORT, LANE_PORTS + (long) lane * Short.BYTES, (short) Wire.order16(port));
    }
  }

  /** Whether a probe has left since the last call. */
  boolean probeSent() {
    return (int) INTS.getAndSet(memory, (long) PROBE_SENT.offset(), 0) != 0;
  }

  /** Whether the underlay's program has seen a datagram since the last call. */
  boolean datagramSeen() {
    return (int) INTS.getAndSet(memory, (long) DATAGRAM_SEEN.offset(), 0) != 0;
  }

  void largestFrame(int bytes) {
    memory.set(JAVA_INT, LARGEST_FRAME.offset(), bytes);
  }

  /** Lets the programs use the maps for this long from now on; not at all if it is zero. */
  void lease(Duration time) {
    // The JDK's clock is the programs': both read CLOCK_MONOTONIC.
    long now = System.nanoTime();
    memory.set(JAVA_LONG, ATTENDED.offset(), now + ATTENDED_NANOS);
    memory.set(JAVA_LONG, LEASE.offset(), time.isZero() ? 0 : now + time.toNanos());
  }

  /**
   * Changes the number of flows through virtual IPs. While it is not 0, the programs leave replies
   * with the flow's hash to the switch, unless they know the flow.
   *
   * @param ports the client's in the upper 16 bits, the backend's in the lower
   */
  void count(int client, int backend, int ports, int change) {
    int hash = Wire.order(client) * HASH_FACTOR + Wire.order(backend);
    hash = (hash * HASH_FACTOR + Wire.order(Integer.rotateLeft(ports, Short.SIZE))) * HASH_FACTOR;
    long at = FLOWS + (long) Integer.BYTES * (hash >>> HASH_SHIFT);
    int ignored = (int) INTS.getAndAdd(memory, at, change);
  }

  void serverPort(int port) {
    memory.set(JAVA_BYTE, (long) SERVER_PORTS + port, (byte) 1);
  }

  MemorySegment directions() {
    return memory.asSlice(DIRECTIONS, FlowDirections.BYTES);
  }

  TrafficMarks traffic() {
    return traffic;
  }

  int generation(int slot) {
    return memory.get(JAVA_INT, GENERATIONS + (long) Integer.BYTES * slot);
  }

  void nextGeneration(int slot) {
    memory.set(JAVA_INT, GENERATIONS + (long) Integer.BYTES * slot, generation(slot) + 1);
  }

  long count(Counter counter) {
    long sum = 0;
    for (int i = 0; i < PROCESSORS; i++) {
      sum += memory.get(JAVA_LONG, counter.field().offset() + ((long) i << COUNTERS_SHIFT));
    }
    return sum;
  }

  /** Closes the map's descriptor. The memory stays, as other threads may be reading it. */
  @Override
  public void close() {
    Libc.close(map);
  }
}
