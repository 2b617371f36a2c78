package io.meshd.daemon.floating;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.floating.Claim.Role;
import io.meshd.daemon.host.linux.HostAddress;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A holder stalls, after it has listed its addresses, until the kernel has removed them. */
@Tag("root")
class LateRenewalTest {
  @Test
  void stalledHolderDoesNotBringBackExpiredAddress() throws Exception {
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path node = scratch.make("node");
      ScratchNamespaces.ip(
          node,
          "link add eth0 up type veth peer name switch",
          "link set switch up",
          "addr add 192.0.2.1/24 dev eth0");
      Process holder =
          new ProcessBuilder(
                  "nsenter",
                  "--net=" + node,
                  System.getProperty("java.home") + "/bin/java",
                  "--enable-native-access=ALL-UNNAMED",
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Holder.class.getName())
              .redirectErrorStream(true)
              .start();
      String output = new String(holder.getInputStream().readAllBytes(), UTF_8);
      assertEquals(0, holder.waitFor(), output);
    }
  }

  /** Runs in its own process, because {@link HostAddress} acts on the process's namespace. */
  static final class Holder {
    private final FloatingAddress continuing = new FloatingAddress("192.0.2.50", "n1");
    private final FloatingAddress restarting = new FloatingAddress("192.0.2.51", "n1");

    void main() throws IOException {
      Awaitility.setDefaultTimeout(Duration.ofSeconds(90));
      List<HostAddress> beforeStall = await().until(this::tickBoth, a -> floating(a).size() == 2);
      // The kernel may remove an address some milliseconds early.
      await().during(Duration.ofMillis(250)).until(() -> floating(HostAddress.list()).isEmpty());

      tick(continuing, beforeStall);
      restarting.keepFor(Duration.ofSeconds(30));

      assertEquals(List.of(), floating(HostAddress.list()));
      tick(continuing, HostAddress.list());
      assertEquals(Role.STANDBY, continuing.claim().role());
    }

    private List<HostAddress> tickBoth() throws IOException {
      tick(continuing, HostAddress.list());
      tick(restarting, HostAddress.list());
      return HostAddress.list();
    }

    private static void tick(FloatingAddress address, List<HostAddress> listed) {
      address.tick(new FloatingAddress.Node(Map.of(), listed, false, false, false), Map.of(), 1, 0);
    }

    private static List<String> floating(List<HostAddress> all) {
      return all.stream().filter(HostAddress::floating).map(HostAddress::address).toList();
    }
  }
}
