package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.tasks.runtime.HostPort;
import java.util.List;
import org.junit.jupiter.api.Test;

class PortBindingsTest {
  @Test
  void portThatIsBoundOnEachAddressIsReportedOnce() {
    HostPort dns = new HostPort("udp", null, 53, 53);
    HostPort single = new HostPort("tcp", "192.0.2.1", 80, 80);
    List<HostPort> bound =
        List.of(
            new HostPort("udp", "127.0.0.1", 53, 53),
            new HostPort("udp", "192.0.2.1", 53, 53),
            single);
    assertEquals(List.of(dns, single), PortBindings.reported(List.of(dns, single), bound));
  }
}
