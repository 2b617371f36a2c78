package io.meshd.dataplane.underlay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.meshd.dataplane.sys.socket.UdpSocket;
import io.meshd.dataplane.underlay.SendingPorts.Use;
import io.meshd.dataplane.vxlan.PortLossCheck;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each socket's descriptor is its index. Nothing is sent. */
class SendingPortsTest {
  /** 192.0.2.1, whose key is negative. */
  private static final int PEER = 0xc000_0201;

  private static final int OTHER_PEER = PEER + 1;
  private static final int LANE = 1;
  private static final int LIGHT = 3;
  private static final int SPARE_FOR_PROBES = 6;

  private final SendingPorts ports = new SendingPorts();

  @BeforeEach
  void addPorts() {
    for (Use use :
        List.of(
            Use.PROBES, Use.FRAMES, Use.FRAMES, Use.LIGHT, Use.FRAMES, Use.FRAMES, Use.PROBES)) {
      int index = ports.count();
      ports.add(UdpSocket.of(index, InetAddress.getLoopbackAddress()), index, use, index > LIGHT);
    }
  }

  @Test
  void replacesOnlyTheLostPortsOfThatPeer() {
    lose(SendingPorts.PROBER, LIGHT, 5);
    assertEquals(4, ports.socketFor(PEER, LIGHT));
    assertEquals(SPARE_FOR_PROBES, ports.forSizes(PEER).fd());
    assertEquals(LANE, ports.socketFor(PEER, LANE));
    assertEquals(LIGHT, ports.socketFor(OTHER_PEER, LIGHT));
    assertEquals(SendingPorts.PROBER, ports.forProbes(OTHER_PEER).fd());

    ports.forget(PEER);
    assertEquals(LIGHT, ports.socketFor(PEER, LIGHT));
  }

  @Test
  void replacementStaysUntilItIsLostItself() {
    lose(LANE, 5);
    lose(LANE);
    assertEquals(4, ports.socketFor(PEER, LANE));
    lose(LANE, 4);
    assertEquals(5, ports.socketFor(PEER, LANE));
    lose();
    assertEquals(LANE, ports.socketFor(PEER, LANE));
  }

  @Test
  void bulkTrafficTakesTheLightPortOnlyIfNoOtherWorks() {
    lose(LANE, 4, 5);
    assertEquals(2, ports.socketFor(PEER, LANE));
    lose(SendingPorts.PROBER, LANE, 2, 4, 5, SPARE_FOR_PROBES);
    assertEquals(LIGHT, ports.socketFor(PEER, LANE));
    assertEquals(LIGHT, ports.forProbes(PEER).fd());
    assertNotEquals(LIGHT, ports.forSizes(PEER).fd(), "without DF, any size would pass");
  }

  /** Runs a check of a path that loses these ports, and applies its result. */
  private void lose(Integer... lost) {
    PortLossCheck check =
        new PortLossCheck(ports.count(), ports.inUse(), new SplittableRandom(7), 0);
    check.request();
    for (long now = 0; check.waits(); now += 100_000_000L) {
      List<Integer> sent = new ArrayList<>();
      check.advance(now, (port, _) -> sent.add(port));
      sent.removeAll(Set.of(lost));
      sent.forEach(port -> check.answered(port, 0));
    }
    ports.avoidLost(PEER, check);
  }
}
