package io.meshd.daemon.observe.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.daemon.network.dns.DnsCounter;
import io.meshd.daemon.network.ingress.IngressCounter;
import io.meshd.dataplane.switching.DropReason;
import io.meshd.dataplane.switching.TrafficCounter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How counters appear in the metrics. */
class CounterFamiliesTest {

  @Test
  void dropReasonIsALabel() {
    for (DropReason reason : DropReason.values()) {
      assertEquals(
          "meshd_dropped_frames{reason=" + reason.label() + "}",
          metric("dropped." + reason.label()));
    }
  }

  @Test
  void connectionFailureReasonIsALabel() {
    assertEquals(
        "meshd_ingress_failed_connections{reason=limit}",
        metric(IngressCounter.FAILED_LIMIT.label()));
    assertEquals("meshd_ingress_connections{stage=accepted}", metric("ingress.accepted"));
    assertEquals(
        "meshd_ingress_unpreserved{port=10.0.0.1:8080/tcp,reason=no_slice}",
        metric("ingress.preserve.10.0.0.1:8080/tcp.fallback.no_slice"));
    for (IngressCounter counter : IngressCounter.values()) {
      assertFalse(metric(counter.label()).startsWith("meshd_events"), counter.label());
    }
  }

  @Test
  void eachFamilyHasOneSetOfLabels() {
    assertEquals("meshd_dns_refusals{reason=malformed}", metric("dns.malformed"));
    assertEquals("meshd_tap_bytes{direction=rx}", metric("tap.rx_bytes"));
    assertEquals("meshd_lost_log_lines{kind=audit}", metric("log.lost.audit"));
    assertEquals("meshd_flows{}", metric("flows.active"));
    assertEquals("meshd_path_mtu_bytes{vtep=10.0.0.2}", metric("path.mtu.10.0.0.2"));
    assertEquals("meshd_path_gso_broken{vtep=fd00::2}", metric("path.gso_broken.fd00::2"));
    assertEquals("meshd_path_lost_source_ports{vtep=fd00::2}", metric("path.lost_ports.fd00::2"));
    assertEquals("meshd_path_events{event=recut}", metric("path.recut"));
    assertEquals(
        "meshd_refused_connections{door=control,reason=not-tls}",
        metric("control.refused.not-tls"));
    assertEquals("meshd_refused_users{door=api.socket}", metric("api.socket.refused"));
    assertEquals(
        "meshd_gossip_bytes{over=stream,direction=sent}", metric("gossip.stream_bytes_sent"));
  }

  @Test
  void counterWithoutFamilyAppearsUnderItsName() {
    assertEquals("meshd_events{counter=some.new_one}", metric("some.new_one"));
    assertEquals(
        7,
        CounterFamilies.of(Map.of("some.new_one", 7L))
            .values()
            .iterator()
            .next()
            .getFirst()
            .value());
  }

  @Test
  void groupsCountersByFamily() {
    Map<String, Long> all = new TreeMap<>();
    for (TrafficCounter counter : TrafficCounter.values()) {
      all.put(counter.label(), 1L);
    }
    Map<CounterFamilies.Family, List<CounterFamilies.Point>> families = CounterFamilies.of(all);
    assertEquals(
        2,
        families.entrySet().stream()
            .filter(family -> family.getKey().name().equals("meshd_tap_frames"))
            .mapToInt(family -> family.getValue().size())
            .sum());
    assertEquals(all.size(), families.values().stream().mapToInt(List::size).sum(), "none is lost");
  }

  /** Dashboards, alerts and scripts read these names: no line of the list may go. */
  @Test
  void everyReleasedMetricAndCounterExists() throws IOException {
    Set<String> today = metrics();
    try (InputStream in = CounterFamiliesTest.class.getResourceAsStream("/released/metrics.txt")) {
      String released =
          new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      assertEquals(List.of(), released.lines().filter(line -> !today.contains(line)).toList());
    }
  }

  private static Set<String> metrics() {
    Set<String> today = new TreeSet<>();
    for (CounterFamilies.Family family : CounterFamilies.FAMILIES) {
      today.add(
          "%s %s %s"
              .formatted(family.gauge() ? "gauge" : "counter", family.name(), family.labels()));
    }
    Stream.of(
            Arrays.stream(DropReason.values()).map(reason -> "dropped." + reason.label()),
            Arrays.stream(TrafficCounter.values()).map(TrafficCounter::label),
            Arrays.stream(IngressCounter.values()).map(IngressCounter::label),
            Arrays.stream(DnsCounter.values()).map(DnsCounter::label))
        .flatMap(labels -> labels)
        .forEach(label -> today.add("name " + label));
    return today;
  }

  private static String metric(String counter) {
    Map.Entry<CounterFamilies.Family, List<CounterFamilies.Point>> only =
        CounterFamilies.of(Map.of(counter, 1L)).entrySet().iterator().next();
    List<String> names = only.getKey().labels();
    List<String> values = only.getValue().getFirst().labels();
    return only.getKey().name()
        + IntStream.range(0, names.size())
            .mapToObj(i -> names.get(i) + "=" + values.get(i))
            .collect(Collectors.joining(",", "{", "}"));
  }
}
