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

  private int resumed;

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
    if (!handover.sessions().isEmpty()
        || handover.connections().stream().anyMatch(each -> each.offsets() == null)) {
      // Empties it: if this daemon crashes, the next one must not resume from the same point.
      new FileOutputStream(file).close();
    }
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

  /** Spreads the TCP connections over the loops. */
  void resumeConnections(
      Collection<PublishedPort> published, ProxyLoops loops, ConnectionShares limiter) {
    connections.removeIf(this::hadEnded);
    if (connections.isEmpty()) {
      return;
    }
    int total = connections.size();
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
            if (!isIntact(each)) {
              loop.counters().count(IngressCounter.FAILED_CRASH);
              continue;
            }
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
              resumed++;
            }
          }
        });
    LOG.info(
        "resumed {} and reset {} of the connections that the previous meshd had kept",
        resumed,
        total - resumed);
  }

  private int peek(int written) {
    return Objects.requireNonNull(descriptors.get(Handover.PREFIX + written));
  }

  /**
   * Whether the crashed daemon had ended the connection itself. Its last bytes may still be on
   * their way.
   */
  private boolean hadEnded(Handover.Connection each) {
    return each.offsets() != null && !SocketTuning.resetsOnClose(peek(each.client().fd()));
  }

  private boolean isIntact(Handover.Connection each) {
    return each.offsets() == null
        || (each.upstream() != null
            && each.offsets()
                .equals(ByteOffsets.of(peek(each.client().fd()), peek(each.upstream().fd()))));
  }

  @Override
  public void close() {
    descriptors.values().forEach(Libc::close);
    descriptors.clear();
    connections.clear();
    sessions.clear();
  }
}
