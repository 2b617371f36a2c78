package io.meshd.dataplane.underlay;

import io.meshd.dataplane.PathTiming;
import io.meshd.dataplane.Underlay;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.sys.socket.UdpSocket;

/** The parts of an underlay with an invalid descriptor: all that they send counts as an error. */
public record SocketlessUnderlay(
    UnderlayReceiver receiver, UnderlaySender sender, PathProber prober) {
  private static final int PORT = 4789;

  /** {@code link}: with an IPv4 address. */
  public static SocketlessUnderlay of(Underlay link, LoopCounters counters) {
    UdpSocket none = UdpSocket.of(-1, link.address().toInetAddress());
    OuterAddresses addresses = new OuterAddresses(false);
    SendingPorts ports = new SendingPorts();
    ports.add(none, 0, SendingPorts.Use.PROBES, false);
    return new SocketlessUnderlay(
        new UnderlayReceiver(none, PORT, addresses),
        new UnderlaySender(new int[] {-1, -1}, ports, PORT, true, addresses, counters),
        new PathProber(
            ports,
            PORT,
            link,
            addresses,
            true,
            true,
            PathTiming.DEFAULT,
            _ -> {},
            (_, _) -> 0,
            () -> null,
            counters));
  }
}
