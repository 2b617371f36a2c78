package io.meshd.daemon.network.dns;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** One adder per {@link DnsCounter}, and the latest {@link EmptyLookup}s; any thread. */
final class DnsCounters {
  private static final int MAX_EMPTY_LOOKUPS = 256;

  private record Lookup(String client, DomainName name) {}

  private final LinkedHashMap<Lookup, Long> empty = new LinkedHashMap<>();
  private final EnumMap<DnsCounter, LongAdder> adders = new EnumMap<>(DnsCounter.class);

  DnsCounters() {
    for (DnsCounter counter : DnsCounter.values()) {
      adders.put(counter, new LongAdder());
    }
  }

  void count(DnsCounter counter) {
    Objects.requireNonNull(adders.get(counter)).increment();
  }

  synchronized void noteEmpty(String client, DomainName name) {
    empty.putLast(new Lookup(client, name), System.nanoTime());
    if (empty.size() > MAX_EMPTY_LOOKUPS) {
      empty.pollFirstEntry();
    }
  }

  synchronized List<EmptyLookup> emptyLookups() {
    return empty.entrySet().stream()
        .map(
            one -> new EmptyLookup(one.getKey().client(), "" + one.getKey().name(), one.getValue()))
        .toList();
  }

  /** Label to value, in the order of the enum. */
  Map<String, Long> snapshot() {
    Map<String, Long> values = new LinkedHashMap<>();
    adders.forEach((counter, adder) -> values.put(counter.label(), adder.sum()));
    return values;
  }
}
