package io.meshd.daemon.observe.doctor.traffic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DropLoggerTest {
  @Test
  void logsGrowthOnceAndIgnoresFaultsOfTasks() {
    Map<String, Long> counters = new TreeMap<>(Map.of("dropped.unknown_vtep", 3L));
    try (DropLogger news = new DropLogger(() -> Map.copyOf(counters))) {
      assertEquals(List.of(), news.grownCounters());
      counters.put("dropped.unknown_vtep", 5L);
      counters.put("dropped.spoofed_ip", 7L);
      List<String> said = news.grownCounters();
      assertEquals(1, said.size());
      assertTrue(
          said.getFirst()
              .startsWith("dropped.unknown_vtep increased by 2 in the last minute: VXLAN packets"),
          said.getFirst());
      assertEquals(List.of(), news.grownCounters());
    }
  }
}
