package io.meshd.daemon.network.floating;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.host.link.HostAddress;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.network.floating.Claim.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Another program removes a holder's addresses. Then the holder stalls, after it has listed its
 * addresses, until the kernel has removed them.
 */
@Tag("root")
class LateRenewalTest {
  @Test
  void holderBringsBackRemovedAddressButNotExpiredOne() throws Exception {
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

    void main() throws IOException, InterruptedException {
      Awaitility.setDefaultTimeout(Duration.ofSeconds(90));
      for (HostAddress address : await().until(this::tickBoth, a -> floating(a).size() == 2)) {
        address.delete(); // as a network manager does, which restores only the node's own address
      }
      assertEquals(2, floating(tickBoth()).size());
      assertEquals(Role.HOLDING, continuing.claim().role());
      assertEquals(
          0,
          new ProcessBuilder("ip", "addr", "add", "192.0.2.1/24", "dev", "eth0").start().waitFor());

      List<HostAddress> beforeStall = tickBoth();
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
      address.tick(
          new Participant.Situation(new Contact(Set.of(), 1), Map.of(), 1, 0, false, false),
          List.of(),
          listed);
    }

    private static List<String> floating(List<HostAddress> all) {
      return all.stream().filter(HostAddress::floating).map(HostAddress::address).toList();
    }
  }
}
