package io.meshd.daemon.observe.traffic;

import io.meshd.api.HostAndPort;
import io.meshd.api.Traffic;
import io.meshd.api.Traffic.End;
import io.meshd.api.Traffic.Flow;
import io.meshd.daemon.network.ingress.ConnectionInfo;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.VirtualFlow;
import io.meshd.ipam.Ipv6;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a node's flows to virtual IPs, UDP sessions and TCP connections. A follower learns of TCP
 * connections from the ingress as they open and end, however short they are. Flows and sessions
 * stay in their tables for a while after their end, so they are polled twice a second.
 */
final class FlowLines {
  /** Limit for the flows of each kind. */
  private static final int MAX_FLOWS = 10_000;

  /** Limit for connection events that a slow reader has not taken yet. */
  private static final int MAX_EVENTS = 4096;

  private static final long POLL_MILLIS = 500;

  /** How long after its end a flow is still reported to followers. They poll much more often. */
  private static final int ENDED_SECONDS = 5;

  private final EndpointNames names;
  private final Dataplane dataplane;
  private final Ingress ingress;
  private final Traffic.Flows asked;
  private final LineWriter lines;

  FlowLines(
      EndpointNames names,
      Dataplane dataplane,
      Ingress ingress,
      Traffic.Flows asked,
      LineWriter lines) {
    this.names = names;
    this.dataplane = dataplane;
    this.ingress = ingress;
    this.asked = asked;
    this.lines = lines;
  }

  void write() throws IOException, InterruptedException {
    if (!asked.follow()) {
      for (Flow flow : poll().values()) {
        if (flow.open()) {
          lines.write(flow);
        }
      }
      writeConnections();
      return;
    }
    BlockingQueue<ConnectionInfo> events = new ArrayBlockingQueue<>(MAX_EVENTS);
    AtomicLong missed = new AtomicLong();
    Consumer<ConnectionInfo> watcher =
        connection -> {
          if (!events.offer(connection)) {
            missed.incrementAndGet();
          }
        };
    ingress.watch(watcher);
    try {
      writeConnections();
      follow(events, missed);
    } finally {
      ingress.unwatch(watcher);
    }
  }

  private void follow(BlockingQueue<ConnectionInfo> events, AtomicLong missed)
      throws IOException, InterruptedException {
    Map<Object, Flow> before = null;
    while (true) {
      names.refresh();
      Map<Object, Flow> now = poll();
      writeChanges(before, now);
      before = now;
      long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS);
      for (long left = POLL_MILLIS; left > 0; ) {
        ConnectionInfo connection = events.poll(left, TimeUnit.MILLISECONDS);
        if (connection != null && wants(connection.service())) {
          lines.write(flow(connection));
        }
        left = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
      }
      long lost = missed.getAndSet(0);
      if (lost > 0) {
        lines.write(
            new Traffic.Note(
                names.ownHostname(),
                lost + " connection events are not shown: they came too fast"));
      }
    }
  }

  /**
   * Writes what changed.
   *
   * @param before null for the first poll, which writes only open flows
   */
  private void writeChanges(@Nullable Map<Object, Flow> before, Map<Object, Flow> now)
      throws IOException {
    Map<Object, Flow> known = before == null ? Map.of() : before;
    for (Map.Entry<Object, Flow> entry : now.entrySet()) {
      Flow old = known.get(entry.getKey());
      Flow flow = entry.getValue();
      if (old == null ? flow.open() || before != null : old.open() && !flow.open()) {
        lines.write(flow);
      }
    }
    for (Map.Entry<Object, Flow> entry : known.entrySet()) {
      Flow gone = entry.getValue();
      if (gone.open() && !now.containsKey(entry.getKey())) {
        lines.write(ended(gone));
      }
    }
  }

  private static Flow ended(Flow last) {
    return new Flow(
        last.node(),
        last.way(),
        last.protocol(),
        last.service(),
        last.network(),
        last.client(),
        last.asked(),
        last.backend(),
        "ended",
        false,
        last.ageMillis(),
        last.idleMillis());
  }

  private boolean wants(String service) {
    return names.isService(asked.service(), service);
  }

  private void writeConnections() throws IOException {
    for (ConnectionInfo connection : ingress.connections(MAX_FLOWS, this::wants)) {
      lines.write(flow(connection));
    }
  }

  /** Polls the flows to virtual IPs and the UDP sessions, each with its unique key. */
  private Map<Object, Flow> poll() throws IOException {
    Map<Object, Flow> found = new LinkedHashMap<>();
    AtomicLong more = new AtomicLong();
    dataplane.flows(
        each -> {
          if (!isShown(each, asked.follow())) {
            return;
          }
          Flow flow = flow(each);
          if (wants(flow.service())) {
            if (found.size() < MAX_FLOWS) {
              found.put(each.id(), flow);
            } else {
              more.incrementAndGet();
            }
          }
        });
    if (more.get() > 0 && !asked.follow()) {
      lines.write(new Traffic.Note(names.ownHostname(), more + " more flows are not shown"));
    }
    for (ConnectionInfo each : ingress.sessions(this::wants)) {
      found.put(each.port() + each.client() + each.clientPort(), flow(each));
    }
    return found;
  }

  /**
   * Whether a flow belongs in an answer. Those that have ended stay in the table for minutes. On a
   * node with many short connections they would fill the answer, and leave no room for open ones.
   */
  static boolean isShown(VirtualFlow flow, boolean follow) {
    return flow.open() || (follow && flow.idleSeconds() <= ENDED_SECONDS);
  }

  private Flow flow(VirtualFlow flow) {
    End vip = names.end(flow.vni(), flow.vip().toString(), flow.port());
    boolean ipv6 = flow.protocol() >= 0x80;
    return new Flow(
        names.ownHostname(),
        "virtual-ip",
        ((flow.protocol() & 0x7f) == 6 ? "tcp" : "udp") + (ipv6 ? "6" : ""),
        Objects.requireNonNullElse(vip.name(), ""),
        names.network(flow.vni()),
        names.end(flow.vni(), flow.client().toString(), flow.clientPort()),
        vip,
        names.end(flow.vni(), flow.backend().toString(), flow.port()),
        flow.state(),
        flow.open(),
        flow.ageMillis(),
        flow.idleSeconds() * 1000L);
  }

  /** {@code port}: such as 8080, 10.0.0.1:8080 or [fd00::1]:8080. */
  static End published(String service, String port) {
    HostAndPort parts = HostAndPort.split(port.contains(":") ? port : ":" + port);
    return new End(service, parts.host(), parts.portNumber());
  }

  private Flow flow(ConnectionInfo connection) {
    int slash = connection.port().indexOf('/');
    Backend backend = connection.backend();
    return new Flow(
        names.ownHostname(),
        "port",
        connection.port().substring(slash + 1),
        connection.service(),
        null,
        names.outside(Ipv6.textOf(connection.client()), connection.clientPort()),
        published(connection.service(), connection.port().substring(0, slash)),
        backend == null
            ? null
            : new End(names.backend(backend.taskId()), backend.address(), backend.port()),
        connection.state(),
        connection.open(),
        connection.ageMillis(),
        connection.idleMillis());
  }
}
