package io.meshd.daemon.host.socket;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class PortReservationTest {
  /** Reserves a port, and one that it may not have; prints what came of it. */
  static final class Program {
    public static void main(String[] args) throws Exception {
      for (String protocol : List.of("tcp", "udp")) {
        try (PortReservation _ = PortReservation.hold(null, protocol, null, 5300)) {
          System.out.println(protocol + " reserved");
          if (protocol.equals("tcp")) {
            new ServerSocket(5300).close();
          }
        } catch (BindException e) {
          System.out.println(e.getMessage());
        }
      }
      try {
        PortReservation.hold(null, "tcp", null, 80).close();
      } catch (IOException e) {
        System.out.println(e.getMessage());
      }
    }
  }

  /** A new network namespace has no IPv6 address, as if IPv6 were switched off on the machine. */
  @Test
  void machineWithoutIpv6ReservesPortsAndOthersHearTheReason() throws Exception {
    Process process =
        new ProcessBuilder(
                "unshare",
                "--net",
                "setpriv",
                "--bounding-set=-net_bind_service",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Program.class.getName())
            .redirectErrorStream(true)
            .start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(
        List.of(
            "tcp reserved",
            "Address already in use",
            "udp reserved",
            "port 80/tcp cannot be published: Permission denied"),
        said.lines().toList());
  }
}
