package io.meshd.daemon.network.ingress;

import io.meshd.api.Json;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.MemoryFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects a {@link Handover}, and owns the descriptors in it. One thread at a time. */
final class HandoverWriter {
  private static final Logger LOG = LoggerFactory.getLogger(HandoverWriter.class);

  private final List<Handover.Connection> connections = new ArrayList<>();
  private final List<Handover.Session> sessions = new ArrayList<>();
  private final Map<String, Integer> descriptors = new HashMap<>();

  void add(Handover.Connection connection) {
    connections.add(connection);
    own(connection.client().fd());
    if (connection.upstream() != null) {
      own(connection.upstream().fd());
    }
    for (Handover.Relay relay : List.of(connection.toBackend(), connection.toClient())) {
      if (relay.unsent() > 0) {
        own(relay.pipeOut());
        own(relay.pipeIn());
      }
    }
  }

  void add(Handover.Session session) {
    sessions.add(session);
    own(session.upstream().fd());
  }

  private void own(int fd) {
    descriptors.put(Handover.PREFIX + fd, fd);
  }

  /** Leaves everything to the next daemon. If that fails, the connections are reset. */
  void leaveTo(SocketKeeper keeper) {
    if (descriptors.isEmpty()) {
      return;
    }
    try {
      Handover handover = new Handover(descriptors.size(), connections, sessions);
      int record = MemoryFile.create("meshd-handover");
      descriptors.put(Handover.RECORD, record);
      Json.MAPPER.writeValue(MemoryFile.file(record), handover);
      keeper.leave(descriptors);
      LOG.info(
          "left {} connections and {} UDP sessions of published ports to the next meshd",
          connections.size(),
          sessions.size());
    } catch (IOException e) {
      LOG.warn(
          "cannot hand over {} connections and {} UDP sessions of published ports, ending them: {}",
          connections.size(),
          sessions.size(),
          e.getMessage());
    } finally {
      descriptors.values().forEach(Libc::close);
    }
  }
}
