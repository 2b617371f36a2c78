package io.meshd.daemon.tasks.reconcile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.loop.LoopDataplane;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class ContainerTapsTest {
  /** A container may start while orphaned TAPs are being searched. */
  @Test
  void keepsTapsMadeDuringOrphanSearch() throws Exception {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path host = scratch.make("host");
      DataplaneConfig config = TestDataplane.config(Ipv4Address.parse("127.0.0.1"), 4789, 1);
      try (Dataplane dataplane = Netns.call(host, () -> LoopDataplane.open(config))) {
        ContainerTaps taps = new ContainerTaps(dataplane, host);
        String left = make(host, "a");
        String known = make(host, "b");
        String joining = ContainerTaps.device("c".repeat(64));
        taps.removeOthers(
            () -> {
              make(host, "c");
              return Set.of(known);
            });
        assertEquals("", show(host, left));
        assertTrue(show(host, known).contains(known));
        assertTrue(show(host, joining).contains(joining));
      }
    }
  }

  /** Makes a TAP as for a container whose ID consists of this digit. */
  private static String make(Path host, String digit) {
    String device = ContainerTaps.device(digit.repeat(64));
    try {
      ScratchNamespaces.ip(host, "tuntap add dev " + device + " mode tap");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return device;
  }

  private static String show(Path host, String device) throws IOException {
    return ScratchNamespaces.in(host, "ip", "link", "show", device).out();
  }
}
