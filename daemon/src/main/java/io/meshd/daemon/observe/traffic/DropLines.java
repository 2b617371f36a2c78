package io.meshd.daemon.observe.traffic;

import io.meshd.api.Traffic.Drop;
import io.meshd.daemon.observe.trace.PolicyText;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.PolicyVerdict;
import io.meshd.dataplane.SeenFrame;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Writes the frames that this node dropped lately, or keeps dropping. */
final class DropLines {
  private static final long POLL_MILLIS = 250;

  private final EndpointNames names;
  private final Dataplane dataplane;
  private final LineWriter lines;

  DropLines(EndpointNames names, Dataplane dataplane, LineWriter lines) {
    this.names = names;
    this.dataplane = dataplane;
    this.lines = lines;
  }

  void write(boolean follow) throws IOException, InterruptedException {
    Set<Long> written = Set.of();
    do {
      List<SeenFrame> now = dataplane.drops();
      names.refresh();
      for (SeenFrame frame : now) {
        if (!written.contains(frame.nanos())) {
          lines.write(drop(frame));
        }
      }
      written = now.stream().map(SeenFrame::nanos).collect(Collectors.toSet());
      if (follow) {
        Thread.sleep(POLL_MILLIS);
      }
    } while (follow);
  }

  private Drop drop(SeenFrame frame) {
    PolicyVerdict verdict = frame.policy();
    return new Drop(
        names.ownHostname(),
        frame.unixMicros(),
        Objects.requireNonNullElse(frame.dropped(), ""),
        Objects.requireNonNullElse(PolicyText.meaning(frame), ""),
        frame.count(),
        names.network(frame.vni()),
        FrameText.sender(names, frame),
        names.node(frame.to().vtep()),
        FrameText.headers(names, frame, frame.packet()),
        verdict == null ? null : PolicyText.rule(verdict));
  }
}
