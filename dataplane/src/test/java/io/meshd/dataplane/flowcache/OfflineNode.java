package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.flowcache.SharedState.Counter;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.switching.ForwardingDecision;
import io.meshd.dataplane.switching.ForwardingTables;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.PolicyState;
import io.meshd.dataplane.switching.VirtualSwitch;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.wire.TestFrames;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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

  private final int vtep;
  private final @Nullable Programs programs;
  private final LoadBalancer balancer = LoadBalancer.open(null, 1 << 14, () -> 1_000_000_000_000L);
  private final PolicyState policies = new PolicyState(null);
  private final VirtualSwitch virtualSwitch =
      new VirtualSwitch(ForwardingTables.EMPTY, balancer, new LoopCounters());
  private ForwardingTables tables = ForwardingTables.EMPTY;

  /** The last frame from a port, as it leaves the node. */
  byte[] sent = new byte[0];

  /** Frames that the switch has seen. */
  int switched;

  OfflineNode(int vtep, boolean kernel) throws IOException {
    this.vtep = vtep;
    programs = kernel ? new Programs(1 << 14) : null;
    if (programs != null) {
      programs.port(LOOPBACK, LOOPBACK, VNI);
      programs.shared.underlay(LOOPBACK, vtep, 4789);
      programs.shared.largestFrame(1464);
      programs.shared.lease(Duration.ofHours(1));
      policies.shareWith(programs.shared.directions(), programs.shared::serverPort);
      balancer.report(programs.flows);
    }
  }

  void apply(ForwardingSpec.Network network) {
    ForwardingSpec spec = new ForwardingSpec(List.of(network));
    tables = tables.next(spec, Integer::parseInt, balancer, policies);
    virtualSwitch.use(tables);
    policies.keepOnly(tables);
    if (programs != null) {
      Set<IpAddress> vteps = Set.copyOf(network.vteps());
      programs.grants.forgetOthers(spec);
      Map<EndpointTable.Key, EndpointTable.Entry> entries =
          EndpointTable.compile(
              spec,
              _ -> LOOPBACK,
              new UnderlayRoutes("lo", LOOPBACK, 1500, vteps, vteps),
              programs.grants);
      programs.endpoints.forgetOthers(entries);
      programs.generations.forgetOthers(spec);
      programs.generations.learn();
      programs.grants.learn();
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
      byte[] datagram = TestFrames.udp(0, 0, source, vtep, 8 + frame.length);
      ByteBuffer.wrap(datagram)
          .putShort(36, (short) 4789)
          .putInt(42, 0x0800_0000)
          .putInt(46, VNI << 8)
          .put(OUTER_HEADERS, frame);
      if (run(programs.fromUnderlay, datagram).length == frame.length) {
        return Fate.DELIVERED;
      }
    }
    MemorySegment memory = Arena.ofAuto().allocateFrom(JAVA_BYTE, frame);
    return fate(virtualSwitch.fromUnderlay(source, VNI, false, memory, 0, frame.length));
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
