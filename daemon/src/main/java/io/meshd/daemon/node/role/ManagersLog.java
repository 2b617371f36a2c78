package io.meshd.daemon.node.role;

import io.meshd.daemon.raft.AtomixLog;
import io.meshd.daemon.raft.transport.ManagerTransport;

/** The managers' log with the transport that connects its members. */
record ManagersLog(AtomixLog log, ManagerTransport transport) implements AutoCloseable {
  @Override
  public void close() {
    log.close();
    transport.close();
  }
}
