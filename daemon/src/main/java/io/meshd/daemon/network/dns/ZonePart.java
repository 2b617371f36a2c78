package io.meshd.daemon.network.dns;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Some of a zone's names. A chosen name wins over a generated one, also of another part, and names
 * of the same kind share their addresses.
 *
 * @param others PTR and SRV records
 * @param lastResort see {@link Zone#lastResort}
 */
record ZonePart(
    Map<DomainName, NameRecords> others,
    Map<DomainName, NameRecords> generated,
    Map<DomainName, NameRecords> chosen,
    @Nullable ZonePart lastResort) {
  static final ZonePart EMPTY = new ZonePart(Map.of(), Map.of(), Map.of(), null);

  /** The names of all parts, without their last resorts. */
  static Map<DomainName, NameRecords> merge(List<ZonePart> parts) {
    int count = 0;
    for (ZonePart part : parts) {
      count += part.others.size() + part.generated.size() + part.chosen.size();
    }
    Map<DomainName, NameRecords> names = HashMap.newHashMap(count);
    for (ZonePart part : parts) {
      names.putAll(part.others);
      names.putAll(part.generated);
      names.putAll(part.chosen);
    }
    if (names.size() < count) { // some name has several sources
      names.putAll(shared(parts, ZonePart::generated));
      names.putAll(shared(parts, ZonePart::chosen));
    }
    return names;
  }

  private static Map<DomainName, NameRecords> shared(
      List<ZonePart> parts, Function<ZonePart, Map<DomainName, NameRecords>> kind) {
    Map<DomainName, NameRecords> names = new HashMap<>();
    for (ZonePart part : parts) {
      kind.apply(part).forEach((name, records) -> names.merge(name, records, ZonePart::union));
    }
    return names;
  }

  static NameRecords union(NameRecords one, NameRecords other) {
    return new NameRecords.Addresses(
        IntStream.concat(addresses(one), addresses(other)).sorted().distinct().toArray());
  }

  private static IntStream addresses(NameRecords records) {
    return IntStream.of(((NameRecords.Addresses) records).addresses());
  }
}
