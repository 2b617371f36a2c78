package io.meshd.daemon.network.ingress;

import io.meshd.api.Json;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.MemoryFile;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resumes the {@link Handover} of the previous daemon. Closing ends whatever was not resumed. Used
 * by the host thread, and by a loop while that thread waits for it.
 */
final class HandoverReader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HandoverReader.class);

  /** Those that nobody has taken yet, by name. */
  private final Map<String, Integer> descriptors;

  private final Deque<Handover.Connection> connections = new ArrayDeque<>();
  private final Map<String, List<Handover.Session>> sessions = new HashMap<>();

  /** Takes the handover out of the keeper; it is empty if there is none, or none can be read. */
  HandoverReader(SocketKeeper keeper) {
    descriptors = new HashMap<>(keeper.takeAll(Handover.PREFIX));
    descriptors.keySet().forEach(keeper::drop);
    if (descriptors.isEmpty()) {
      return;
    }
    try {
      Handover handover = read();
      connections.addAll(handover.connections().reversed()); // the oldest first
      sessions.putAll(
          handover.sessions().stream().collect(Collectors.groupingBy(Handover.Session::listener)));
    } catch (IOException | RuntimeException e) {
      LOG.warn(
          "cannot resume the connections of published ports, resetting them: {}", e.getMessage());
    }
  }

  private Handover read() throws IOException {
    Integer record = descriptors.get(Handover.RECORD);
    if (record == null) {
      throw new IOException("the previous meshd left them in a newer format");
    }
    File file = MemoryFile.file(record);
    Handover handover = Json.MAPPER.readValue(file, Handover.class);
    // Empties it: if this daemon crashes, the next one must not resume from the same point.
    new FileOutputStream(file).close();
    if (handover.descriptors() != descriptors.size() - 1) {
      throw new IOException("some of their sockets are missing");
    }
    return handover;
  }

  /** This process's descriptor for one of the handover; the caller closes it. */
  int take(int written) {
    return Objects.requireNonNull(descriptors.remove(Handover.PREFIX + written));
  }

  /** The sessions of a UDP socket, the longest silent first. Each is returned once only. */
  List<Handover.Session> sessionsOf(String listener) {
    return Objects.requireNonNullElse(sessions.remove(listener), List.of());
  }

  /**
   * Spreads the TCP connections over the loops. The previous holder must have ended: while it has a
   * socket, closing that neither ends the connection nor removes it from epoll.
   */
  void resumeConnections(
      Collection<PublishedPort> published, ProxyLoops loops, ConnectionShares limiter) {
    if (connections.isEmpty()) {
      return;
    }
    Map<String, PortContext> ports = new HashMap<>();
    for (PublishedPort port : published) {
      if (port instanceof TcpPort tcp) {
        ports.put(tcp.context().name(), tcp.context());
      }
    }
    Map<List<String>, PortContext> unpublished = new HashMap<>();
    int share = Math.ceilDiv(connections.size(), loops.executors().size());
    loops.onEach(
        loop -> {
          for (int i = 0; i < share && !connections.isEmpty(); i++) {
            Handover.Connection each = connections.remove();
            PortContext port = ports.get(each.port());
            if (port != null && !port.admits(each.client())) {
              loop.counters().count(IngressCounter.FAILED_NOT_ALLOWED);
              continue;
            }
            if (port == null || !port.service().equals(each.service())) {
              port =
                  unpublished.computeIfAbsent(
                      List.of(each.port(), each.service()),
                      _ ->
                          PortContext.unpublished(
                              limiter, loops.limits(), each.port(), each.service()));
            }
            if (each.preserved() && each.upstream() != null && !port.preservation().isEnabled()) {
              loop.counters().count(IngressCounter.FAILED_UNPRESERVED);
            } else {
              ProxiedConnection.resume(loop, port, each, this);
            }
          }
        });
  }

  @Override
  public void close() {
    descriptors.values().forEach(Libc::close);
    descriptors.clear();
    connections.clear();
    sessions.clear();
  }
}
