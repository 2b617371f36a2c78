package io.meshd.daemon.network.ingress;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/** One adder per {@link IngressCounter}; any thread. */
final class IngressCounters {
  private final EnumMap<IngressCounter, LongAdder> adders = new EnumMap<>(IngressCounter.class);

  /** By published port; includes ports that preserved clients' addresses earlier. */
  private final Map<String, Preservation> preservations = new ConcurrentSkipListMap<>();

  IngressCounters() {
    for (IngressCounter counter : IngressCounter.values()) {
      adders.put(counter, new LongAdder());
    }
  }

  void add(IngressCounter counter, long amount) {
    adder(counter).add(amount);
  }

  void count(IngressCounter counter) {
    adder(counter).increment();
  }

  /** The adder itself, for hot paths that store it. */
  LongAdder adder(IngressCounter counter) {
    LongAdder adder = adders.get(counter);
    if (adder == null) {
      throw new IllegalStateException("every counter has an adder: " + counter);
    }
    return adder;
  }

  /** New counters for a published port, which are reported until {@link #remove}. */
  Preservation preservation(IngressPort port) {
    Preservation counters = new Preservation();
    counters.apply(port);
    preservations.put(BindError.portLabel(port), counters);
    return counters;
  }

  void remove(IngressPort port) {
    preservations.remove(BindError.portLabel(port));
  }

  /**
   * Label to value, in the order of the enum; then the counters of ports that preserve clients'
   * addresses, such as {@code ingress.preserve.8080/tcp.fallback.ipv6_client}.
   */
  Map<String, Long> snapshot() {
    Map<String, Long> values = new LinkedHashMap<>();
    adders.forEach((counter, adder) -> values.put(counter.label(), adder.sum()));
    preservations.forEach(
        (port, preservation) -> {
          if (preservation.wasEverEnabled()) {
            preservation.forEachCounter(
                (label, value) -> values.put("ingress.preserve." + port + "." + label, value));
          }
        });
    return values;
  }
}
