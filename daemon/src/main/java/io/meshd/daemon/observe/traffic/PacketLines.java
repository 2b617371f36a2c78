package io.meshd.daemon.observe.traffic;

import io.meshd.api.Traffic;
import io.meshd.api.Traffic.Headers;
import io.meshd.api.Traffic.Packet;
import io.meshd.daemon.observe.trace.PolicyText;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.FrameFilter;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.SeenFrame;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Writes the packets between two endpoints as this node sees them. The data plane's loops watch for
 * them only during this call.
 */
final class PacketLines {
  private static final long POLL_MILLIS = 50;

  private final EndpointNames names;
  private final Dataplane dataplane;
  private final LineWriter lines;

  PacketLines(EndpointNames names, Dataplane dataplane, LineWriter lines) {
    this.names = names;
    this.dataplane = dataplane;
    this.lines = lines;
  }

  void write(Traffic.Packets asked) throws IOException, InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(asked.seconds());
    int written = 0;
    FrameFilter filter =
        new FrameFilter(
            addresses(asked.ones()), addresses(asked.others()), asked.protocol(), asked.port());
    try (Dataplane.Watch watch = dataplane.watch(filter)) {
      while (written < asked.most() && System.nanoTime() - end < 0) {
        Thread.sleep(POLL_MILLIS);
        names.refresh();
        for (SeenFrame frame : watch.poll()) {
          Headers headers = FrameText.headers(names, frame, frame.packet());
          if (headers != null && written++ < asked.most()) {
            lines.write(packet(frame, headers));
          }
        }
      }
    }
  }

  private static Set<Ipv4Address> addresses(List<String> texts) {
    return texts.stream().map(Ipv4Address::parse).collect(Collectors.toSet());
  }

  private Packet packet(SeenFrame frame, Headers headers) {
    Headers became = FrameText.headers(names, frame, frame.became());
    return new Packet(
        names.ownHostname(),
        frame.unixMicros(),
        frame.count(),
        names.network(frame.vni()),
        headers,
        names.owner(frame.from().port()),
        names.node(frame.from().vtep()),
        headers.equals(became) ? null : became,
        names.owner(frame.to().port()),
        names.node(frame.to().vtep()),
        frame.dropped(),
        PolicyText.meaning(frame));
  }
}
