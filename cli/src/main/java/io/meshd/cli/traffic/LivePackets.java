package io.meshd.cli.traffic;

import io.meshd.api.Paths;
import io.meshd.api.Traffic.Headers;
import io.meshd.api.Traffic.Packet;
import io.meshd.cli.command.Session;
import io.meshd.cli.format.Template;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Prints the packets between two endpoints as they pass the nodes. The reports of several nodes are
 * collected for a moment and sorted by time, so that a packet is sent before it arrives.
 */
public final class LivePackets {
  private static final long MOMENT_MILLIS = 300;

  /** Time after the end for late reports. A node that died meanwhile never ends its report. */
  private static final long LATE_SECONDS = 3;

  private final Session session;
  private final @Nullable Template template;
  private int nodeWidth;

  /**
   * @param format json or a template for each packet and node; null for text
   */
  public LivePackets(Session session, @Nullable String format) {
    this.session = session;
    template =
        format == null || format.isEmpty()
            ? null
            : Template.parse(format.equals("json") ? "{{json .}}" : format);
  }

  /**
   * Prints packets until {@code count} were sent or the time is over.
   *
   * @param port 0 for all
   * @return the exit code, 1 if there was no packet
   */
  public int show(
      String source, String destination, int port, String protocol, int count, long seconds) {
    String path =
        "%s?src=%s&dst=%s&port=%d&protocol=%s&seconds=%d"
            .formatted(
                Paths.PACKETS,
                ApiClient.encode(source),
                ApiClient.encode(destination),
                port,
                protocol,
                Math.max(1, seconds));
    BlockingQueue<Packet> received = new LinkedBlockingQueue<>();
    AtomicReference<@Nullable Failure> failure = new AtomicReference<>();
    Thread reader =
        Thread.ofVirtual()
            .start(
                () -> {
                  try {
                    JsonLines.read(session, path, Packet.class, received::add);
                  } catch (Failure e) {
                    failure.set(e);
                  }
                });
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Math.max(1, seconds) + LATE_SECONDS);
    int sent = 0;
    boolean more = true;
    while (more) {
      more = reader.isAlive() && System.nanoTime() - end < 0;
      for (Packet packet : collect(received)) {
        if (packet.from() != null && sent++ >= count) {
          more = false;
          break;
        }
        print(packet);
      }
      more &= sent < count;
      session.out().flush();
    }
    Failure failed = failure.get();
    if (failed != null) {
      throw failed;
    }
    if (sent == 0) {
      session.err().println("no matching packets captured in " + seconds + " s");
      return 1;
    }
    return 0;
  }

  /** Waits for a packet and collects those of the next moment, sorted by time. */
  private static List<Packet> collect(BlockingQueue<Packet> received) {
    List<Packet> all = new ArrayList<>();
    try {
      Packet first = received.poll(MOMENT_MILLIS, TimeUnit.MILLISECONDS);
      if (first != null) {
        all.add(first);
        Thread.sleep(MOMENT_MILLIS);
        received.drainTo(all);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    all.sort(Comparator.comparingLong(Packet::unixMicros));
    return all;
  }

  private void print(Packet packet) {
    if (template != null) {
      session.out().println(template.execute(packet));
      return;
    }
    Headers headers = packet.headers();
    String ends =
        "%s > %s  %s, %d bytes"
            .formatted(
                TrafficText.named(headers.source(), false),
                TrafficText.named(headers.destination(), false),
                (headers.protocol() + " " + headers.detail()).strip(),
                headers.length());
    String time = TrafficText.time(packet.unixMicros());
    if (packet.fromNode() == null) {
      line(time, packet.node(), "from", TrafficText.name(packet.from(), false) + ": " + ends);
    } else {
      line(time, packet.node(), "vxlan", "from " + packet.fromNode() + ": " + ends);
    }
    String later = " ".repeat(time.length());
    Headers became = packet.became();
    if (became != null) {
      changed(later, packet.node(), headers, became);
    }
    if (packet.toNode() != null) {
      line(later, packet.node(), "vxlan", "to " + packet.toNode());
    }
    if (packet.to() != null) {
      line(later, packet.node(), "deliver", "to " + TrafficText.name(packet.to(), false));
    }
    if (packet.dropped() != null) {
      line(
          later,
          packet.node(),
          "dropped",
          "dropped.%s (%s)".formatted(packet.dropped(), packet.meaning()));
    }
  }

  private void changed(String time, String node, Headers before, Headers after) {
    boolean sameSource = before.source().equals(after.source());
    boolean sameDestination = before.destination().equals(after.destination());
    if (sameSource && !sameDestination) {
      line(
          time,
          node,
          "virtual-ip",
          "%s selects %s"
              .formatted(
                  TrafficText.name(before.destination().name(), false),
                  TrafficText.named(after.destination(), false)));
    } else if (sameDestination && !sameSource) {
      line(time, node, "answer", "source rewritten to " + TrafficText.named(after.source(), false));
    } else {
      line(
          time,
          node,
          "answer",
          "the switch replies: " + (after.protocol() + " " + after.detail()).strip());
    }
  }

  private void line(String time, String node, String step, String text) {
    nodeWidth = Math.max(nodeWidth, node.length());
    session
        .out()
        .println(
            "%s  %s%s  %-10s  %s"
                .formatted(time, node, " ".repeat(nodeWidth - node.length()), step, text));
  }
}
