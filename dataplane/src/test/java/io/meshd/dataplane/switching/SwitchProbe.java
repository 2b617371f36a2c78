package io.meshd.dataplane.switching;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.ForwardingSpec.Address;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.Ipv6Address;
import io.meshd.dataplane.MacAddress;
import io.meshd.dataplane.lb.LoadBalancer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** A switch with one network. Each frame's result is returned as text. */
final class SwitchProbe {
  private final LoopCounters counters = new LoopCounters();
  private final VirtualSwitch virtualSwitch;
  private final LoadBalancer balancer;
  private final Map<String, Integer> slots;
  private final PolicyState policies = new PolicyState(null);
  private ForwardingTables tables = ForwardingTables.EMPTY;
  private long nanos = System.nanoTime();

  /**
   * @param slots slots of the ports that have a TAP
   */
  SwitchProbe(ForwardingSpec.Network network, Map<String, Integer> slots) {
    this.slots = slots;
    try {
      balancer = LoadBalancer.open(null, 1024, () -> nanos);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    virtualSwitch = new VirtualSwitch(tables, balancer, counters);
    apply(network);
  }

  void apply(ForwardingSpec.Network network) {
    tables =
        tables.next(
            new ForwardingSpec(List.of(network)),
            port -> slots.getOrDefault(port, ForwardingTables.NO_SLOT),
            balancer,
            policies);
    virtualSwitch.use(tables);
  }

  void age(int seconds) {
    for (int i = 0; i < seconds; i++) {
      policies.tick();
    }
  }

  /** Advances all clocks; {@link #age} advances only that of the flows' directions. */
  void idle(int seconds) {
    age(seconds);
    nanos += TimeUnit.SECONDS.toNanos(seconds);
    balancer.tick();
  }

  /** Sends a frame from a TAP; the switch may change the array. */
  String port(int slot, byte[] frame) {
    Map<String, Long> before = dropped();
    MemorySegment memory = MemorySegment.ofArray(frame);
    return words(virtualSwitch.fromPort(slot, memory, 0, frame.length, false), before);
  }

  /** Sends a frame at the start of a longer array from a TAP. */
  String port(int slot, byte[] memory, int length) {
    Map<String, Long> before = dropped();
    MemorySegment segment = MemorySegment.ofArray(memory);
    return words(virtualSwitch.fromPort(slot, segment, 0, length, false), before);
  }

  String wire(int vtep, int vni, byte[] frame) {
    Map<String, Long> before = dropped();
    MemorySegment memory = MemorySegment.ofArray(frame);
    return words(virtualSwitch.fromUnderlay(vtep, vni, false, memory, 0, frame.length), before);
  }

  /** The decision, or the drop reason that was counted. */
  private String words(ForwardingDecision decision, Map<String, Long> before) {
    List<String> words = new ArrayList<>();
    String as =
        decision.destinationMac() == 0 ? "" : " as " + Long.toHexString(decision.destinationMac());
    String answer = decision.answerLength() == 0 ? "" : ", answer of " + decision.answerLength();
    for (int i = 0; i < decision.slotCount(); i++) {
      words.add("port " + decision.slot(i) + as + answer);
    }
    for (int i = 0; i < decision.vtepCount(); i++) {
      words.add("vtep " + Integer.toHexString(decision.vtep(i)));
    }
    dropped()
        .forEach(
            (reason, count) -> {
              if (count > before.getOrDefault(reason, 0L)) {
                words.add(reason);
              }
            });
    return String.join(", ", words);
  }

  private Map<String, Long> dropped() {
    Map<String, Long> drops = new TreeMap<>();
    for (DropReason reason : DropReason.values()) {
      drops.put(reason.label(), counters.dropped(reason));
    }
    return drops;
  }

  /**
   * Addresses of an endpoint on the tests' network, 10.0.1.0/24 and fd00:1::/64, by their last
   * part.
   */
  static Address address(int last) {
    return new Address(
        new Ipv4Address(ip(last)), new MacAddress(mac(last)), Ipv6Address.parse(ipv6(last)));
  }

  static int ip(int last) {
    return 0x0a000100 | last;
  }

  static long mac(int last) {
    return 0x0242_0000_0000L | ip(last);
  }

  static String ipv6(int last) {
    return "fd00:1::" + last;
  }
}
