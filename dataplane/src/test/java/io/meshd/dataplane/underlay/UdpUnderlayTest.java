package io.meshd.dataplane.underlay;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.sys.bpf.ProducerCpu;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The ports of VXLAN's sockets. */
class UdpUnderlayTest {
  private static final Ipv4Address LOCAL = Ipv4Address.parse("127.0.71.5");

  /** {@link #LOCAL} as /proc/net/udp shows it (proc(5)). */
  private static final String IN_TABLE = "0547007F:";

  @Test
  void sendingSocketsLeavePublishedPortsFree() throws IOException {
    try (UdpUnderlay one = UdpUnderlay.open(LOCAL, 14_789, DescriptorKeeper.NONE, true, true);
        UdpUnderlay other = UdpUnderlay.open(LOCAL, 14_790, DescriptorKeeper.NONE, true, true)) {
      var _ = one.sender(2, new LoopCounters());
      var _ = other.sender(2, new LoopCounters()); // the first ports are taken

      List<Integer> ports = boundPorts();
      assertEquals(2 * (1 + 2), ports.size(), ports.toString());
      assertEquals(
          List.of(), ports.stream().filter(port -> port >= 32_768 && port <= 60_999).toList());
    }
  }

  /** Until its exec, each program has copies of this process's sockets. */
  @Test
  void opensAgainWhileProgramsStart() throws Exception {
    try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
      Future<?> programs =
          executor.submit(
              () -> {
                for (int i = 0; i < 50; i++) {
                  assertEquals(0, new ProcessBuilder("true").start().waitFor());
                }
                return null;
              });
      while (!programs.isDone()) {
        UdpUnderlay.open(LOCAL, 14_791, DescriptorKeeper.NONE, true, true).close();
      }
      programs.get();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("root")
  void socketBesideVxlanPortDropsDatagramsSentToItsOwnPort(boolean reportsCpu) throws IOException {
    try (UdpUnderlay underlay = UdpUnderlay.open(LOCAL, 14_789, DescriptorKeeper.NONE, true, true);
        ProducerCpu producer = ProducerCpu.open();
        DatagramSocket sender = new DatagramSocket()) {
      UnderlayReceiver receiver = underlay.receiver(0);
      int port = underlay.openNext();
      underlay.exchange(Runnable::run);
      if (reportsCpu) {
        assertTrue(receiver.reportTo(producer));
      }

      sender.send(new DatagramPacket(new byte[64], 64, LOCAL.toInetAddress(), port));

      await().until(() -> receiver.overruns() > 0);
      assertTrue(receiver.receive() <= 0);
    }
  }

  /** The table repeats or skips rows when another process binds or closes a socket meanwhile. */
  private static List<Integer> boundPorts() throws IOException {
    List<Integer> ports = readPorts();
    return ports.equals(readPorts()) ? ports : boundPorts();
  }

  private static List<Integer> readPorts() throws IOException {
    return Files.readAllLines(Path.of("/proc/thread-self/net/udp")).stream()
        .map(line -> line.strip().split(" +", 3)[1])
        .filter(local -> local.startsWith(IN_TABLE))
        .map(local -> Integer.parseInt(local.substring(IN_TABLE.length()), 16))
        .toList();
  }
}
