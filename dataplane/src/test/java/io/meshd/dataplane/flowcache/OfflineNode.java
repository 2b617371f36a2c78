package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.flowcache.SharedState.Counter;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.switching.ForwardingDecision;
import io.meshd.dataplane.switching.ForwardingTables;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.PolicyState;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.switching.VirtualSwitch;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.TestFrames;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A node's switch and BPF programs without devices. The kernel runs the programs on given frames
 * (BPF_PROG_TEST_RUN), and the switch gets those that they leave. A port's name is its slot.
 */
final class OfflineNode implements AutoCloseable {
  static final int VNI = 4097;

  private static final int TEST_RUN = 10;
  private static final int OUTER_HEADERS = 50;

  /** The device from which a test run's frames come. */
  private static final int LOOPBACK = 1;

  /** What became of a frame. */
  enum Fate {
    DROPPED,
    DELIVERED,
    SENT_ON
  }

  /**
   * Where a frame went, and how it looked there.
   *
   * @param vtep of another node, or 0
   * @param mac of the device of a port of this node, or 0
   * @param frame in hexadecimal
   * @param counted the rise of the counters of preserved requests and replies
   */
  record Output(int vtep, long mac, String frame, List<Long> counted) {}

  private final int vtep;
  private final @Nullable Programs programs;
  private final LoadBalancer balancer = LoadBalancer.open(null, 1 << 14, () -> 1_000_000_000_000L);
  private final PolicyState policies = new PolicyState(null);
  private final LoopCounters counters = new LoopCounters();
  private final VirtualSwitch virtualSwitch =
      new VirtualSwitch(ForwardingTables.EMPTY, balancer, counters);
  private final Map<Counter, Long> lastCounts = new EnumMap<>(Counter.class);
  private final Map<Integer, Long> macOfSlot = new HashMap<>();
  private Map<EndpointTable.Key, EndpointTable.Entry> entries = Map.of();
  private ForwardingTables tables = ForwardingTables.EMPTY;

  /** The last frame from a port, as it leaves the node. */
  byte[] sent = new byte[0];

  /** Frames that the switch has seen. */
  int switched;

  OfflineNode(int vtep, boolean kernel) throws IOException {
    this(vtep, kernel ? new Programs(1 << 14, 1 << 10) : null);
  }

  OfflineNode(int vtep, @Nullable Programs programs) throws IOException {
    this.vtep = vtep;
    this.programs = programs;
    if (programs != null) {
      programs.port(LOOPBACK, LOOPBACK, VNI);
      programs.shared.underlay(LOOPBACK, true, vtep, 4789);
      programs.shared.largestFrame(1464);
      programs.shared.lease(Duration.ofHours(1));
      policies.shareWith(programs.shared.directions(), programs.shared::serverPort);
      balancer.report(programs.flows);
    }
  }

  void apply(ForwardingSpec.Network network) {
    forgetOthers(network, _ -> true);
    useInSwitch(network);
    learn();
  }

  /**
   * The first step of {@link #apply}.
   *
   * @param sends the ports from whose device the frames for the programs come
   */
  void forgetOthers(ForwardingSpec.Network network, Predicate<String> sends) {
    if (programs != null) {
      ForwardingSpec spec = new ForwardingSpec(List.of(network));
      Set<IpAddress> vteps = Set.copyOf(network.vteps());
      programs.grants.forgetOthers(spec);
      programs.preserved.forgetOthers(spec);
      entries =
          EndpointTable.compile(
              spec,
              port -> sends.test(port) ? LOOPBACK : LOOPBACK + 1,
              new UnderlayRoutes("lo", LOOPBACK, true, 1500, vteps, vteps),
              programs.grants);
      programs.endpoints.forgetOthers(entries);
      programs.generations.forgetOthers(spec);
    }
  }

  /** The second step. */
  void useInSwitch(ForwardingSpec.Network network) {
    ForwardingSpec spec = new ForwardingSpec(List.of(network));
    tables = tables.next(spec, Integer::parseInt, balancer, policies);
    virtualSwitch.use(tables);
    policies.keepOnly(tables);
    for (ForwardingSpec.LocalPort port : network.ports()) {
      macOfSlot.put(Integer.valueOf(port.port()), port.address().mac().bits());
    }
    ForwardingSpec.NodePort own = network.nodePort();
    if (own != null) {
      macOfSlot.put(Integer.valueOf(own.port()), own.deviceMac().bits());
    }
  }

  /** The third step. */
  void learn() {
    if (programs != null) {
      programs.generations.learn();
      programs.grants.learn();
      programs.preserved.learn();
      programs.endpoints.learn(entries);
    }
  }

  /** The map of {@link BalancedFlows}. */
  int flowMap() {
    return Objects.requireNonNull(programs).flows.map();
  }

  Fate fromPort(int slot, byte[] frame) throws IOException {
    if (programs != null) {
      long delivered = programs.shared.count(Counter.FRAMES_TO_PORTS);
      byte[] result = run(programs.fromPort, frame);
      if (result.length > frame.length) {
        sent = Arrays.copyOfRange(result, OUTER_HEADERS, result.length);
        return Fate.SENT_ON;
      }
      if (programs.shared.count(Counter.FRAMES_TO_PORTS) > delivered) {
        return Fate.DELIVERED;
      }
    }
    MemorySegment memory = Arena.ofAuto().allocate(2048, 8).copyFrom(MemorySegment.ofArray(frame));
    Fate fate = fate(virtualSwitch.fromPort(slot, memory, 0, frame.length, false));
    sent = memory.asSlice(0, frame.length).toArray(JAVA_BYTE);
    return fate;
  }

  Fate fromUnderlay(int source, byte[] frame) throws IOException {
    if (programs != null) {
      if (run(programs.fromUnderlay, datagram(source, frame)).length == frame.length) {
        return Fate.DELIVERED;
      }
    }
    MemorySegment memory = Arena.ofAuto().allocateFrom(JAVA_BYTE, frame);
    return fate(virtualSwitch.fromUnderlay(source, VNI, false, memory, 0, frame.length));
  }

  private byte[] datagram(int source, byte[] frame) {
    return ByteBuffer.wrap(TestFrames.udp(0, 0, source, vtep, 8 + frame.length))
        .putShort(36, (short) 4789)
        .putInt(42, 0x0800_0000)
        .putInt(46, VNI << 8)
        .put(OUTER_HEADERS, frame)
        .array();
  }

  /**
   * Runs only a program. A test run does not tell the device to which it redirects, so the frame's
   * destination stands for it.
   *
   * @param source the sending node's VTEP, or 0 for a frame from a port
   * @return null if it leaves the frame to the switch
   */
  @Nullable Output throughPrograms(int source, byte[] frame) throws IOException {
    Programs loaded = Objects.requireNonNull(programs);
    byte[] packet = source == 0 ? frame : datagram(source, frame);
    byte[] result = run(source == 0 ? loaded.fromPort : loaded.fromUnderlay, packet);
    boolean sentOn = result.length > packet.length;
    if (!sentOn && rise(loaded, Counter.FRAMES_TO_PORTS) == 0) {
      assertArrayEquals(packet, result, "the switch gets the packet unchanged");
      return null;
    }
    return new Output(
        sentOn ? ByteBuffer.wrap(result).getInt(30) : 0,
        sentOn ? 0 : ByteBuffer.wrap(result).getLong() >>> Short.SIZE,
        HexFormat.of().formatHex(result, sentOn ? OUTER_HEADERS : 0, result.length),
        List.of(rise(loaded, Counter.PRESERVED_REQUESTS), rise(loaded, Counter.PRESERVED_REPLIES)));
  }

  /** Since the last call. Reading a counter takes longer than running a program. */
  private long rise(Programs loaded, Counter counter) {
    long now = loaded.shared.count(counter);
    return now - Objects.requireNonNullElse(lastCounts.put(counter, now), 0L);
  }

  /** Runs only the switch, as {@link #throughPrograms}; null unless the frame goes to one place. */
  @Nullable Output throughSwitch(int source, int slot, byte[] frame) {
    long requests = counters.counted(TrafficCounter.PRESERVED_REQUESTS);
    long replies = counters.counted(TrafficCounter.PRESERVED_REPLIES);
    MemorySegment memory = MemorySegment.ofArray(new long[256]);
    memory.copyFrom(MemorySegment.ofArray(frame));
    ForwardingDecision decision =
        source == 0
            ? virtualSwitch.fromPort(slot, memory, 0, frame.length, false)
            : virtualSwitch.fromUnderlay(source, VNI, false, memory, 0, frame.length);
    if (decision.slotCount() + decision.vtepCount() != 1 || decision.answerLength() != 0) {
      return null;
    }
    if (decision.destinationMac() != 0) {
      EthernetHeader.destination(memory, 0, decision.destinationMac());
    }
    boolean local = decision.slotCount() == 1;
    return new Output(
        local ? 0 : decision.vtep(0),
        local ? macOfSlot.getOrDefault(decision.slot(0), 0L) : 0,
        HexFormat.of().formatHex(memory.asSlice(0, frame.length).toArray(JAVA_BYTE)),
        List.of(
            counters.counted(TrafficCounter.PRESERVED_REQUESTS) - requests,
            counters.counted(TrafficCounter.PRESERVED_REPLIES) - replies));
  }

  private Fate fate(ForwardingDecision decision) {
    switched++;
    if (decision.vtepCount() > 0) {
      return Fate.SENT_ON;
    }
    return decision.slotCount() > 0 && decision.answerLength() == 0 ? Fate.DELIVERED : Fate.DROPPED;
  }

  /** The sum of the counters whose names begin like this. */
  long counted(String prefix) {
    Map<String, Long> totals = new HashMap<>();
    policies.addTo(totals);
    totals.keySet().removeIf(name -> !name.startsWith(prefix));
    return totals.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Attributes: program, result, bytes in, bytes out, data in, data out. */
  private static byte[] run(int program, byte[] packet) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment out = arena.allocate(256);
      MemorySegment attributes = arena.allocate(40, 8);
      attributes.set(JAVA_INT, 0, program);
      attributes.set(JAVA_INT, 8, packet.length);
      attributes.set(JAVA_INT, 12, (int) out.byteSize());
      attributes.set(JAVA_LONG, 16, arena.allocateFrom(JAVA_BYTE, packet).address());
      attributes.set(JAVA_LONG, 24, out.address());
      Errno.check(Libc.bpf(TEST_RUN, attributes), "cannot run a BPF program");
      return out.asSlice(0, attributes.get(JAVA_INT, 12)).toArray(JAVA_BYTE);
    }
  }

  @Override
  public void close() {
    balancer.close();
    if (programs != null) {
      programs.close();
    }
  }
}
