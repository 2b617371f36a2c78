package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.RemoteReports;
import io.meshd.daemon.host.disk.DataKeys;
import io.meshd.daemon.raft.AtomixLog;
import io.meshd.daemon.raft.AtomixLog.Start;
import io.meshd.daemon.raft.RaftTransport;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.raft.transport.ManagerTransport;
import io.meshd.daemon.security.CertifiedNode;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The Raft log with its transport. Outside {@code raft}, only this class names the library. */
public record ManagersLog(ReplicatedLog log, ManagerTransport transport) implements AutoCloseable {

  /**
   * @param first whether to begin a new cluster's log
   * @param listener gets the transport before the log is open, to pass connections to it
   */
  record Source(Path directory, boolean first, Consumer<ManagerTransport> listener) {}

  static boolean existsIn(Path directory) {
    return AtomixLog.holds(directory);
  }

  /** Makes this manager the only member of its closed log. */
  public static void forceAlone(Path directory, DataKeys keys) throws IOException {
    var _ = AtomixLog.forceAlone(directory, keys);
  }

  /** Without a log on its disk, a manager that is not the first joins that of the others. */
  static ManagersLog open(
      Source source,
      NodeContext context,
      StateMachine machine,
      StateRelay states,
      RemoteReports others)
      throws IOException, InterruptedException {
    Start start = source.first ? new Start.First() : new Start.Again();
    Map<String, String> seeds = Map.of();
    if (!source.first && !existsIn(source.directory)) {
      AgentMessages.MembersAnswer known = others.members();
      start = new Start.Join(known.members());
      seeds = known.addresses();
    }
    Directory peers = new Directory(states, seeds);
    ManagerTransport transport =
        new ManagerTransport(
            context.identity().nodeId(), context.credentials(), peers::addressOf, peers::admits);
    source.listener.accept(transport);
    try {
      var settings = AtomixLog.Settings.of(source.directory, context.store().dataKeys());
      ReplicatedLog log = AtomixLog.open(settings, transport, machine, start);
      peers.follow(log);
      log.onMembers(_ -> transport.recheck());
      return new ManagersLog(log, transport);
    } catch (IOException | RuntimeException e) {
      transport.close();
      throw e;
    }
  }

  @Override
  public void close() {
    log.close();
    transport.close();
  }

  /** Knows the managers' addresses, and which nodes may connect to the log. */
  private static final class Directory {
    private final StateRelay states;
    private final Map<String, String> seeds;
    private volatile @Nullable ReplicatedLog log;

    /** {@code seeds}: node ID to host:port, used until there is a state. */
    Directory(StateRelay states, Map<String, String> seeds) {
      this.states = states;
      this.seeds = seeds;
    }

    void follow(ReplicatedLog opened) {
      log = opened;
    }

    @Nullable String addressOf(String nodeId) {
      NodeRecord node = states.state().nodes().get(nodeId);
      return node == null ? seeds.get(nodeId) : node.controlAddress();
    }

    /**
     * Whether a node may connect to the log. A demoted manager may until it is out of the log: it
     * can be the leader, which has to hand over first.
     */
    boolean admits(CertifiedNode peer) {
      ReplicatedLog current = log;
      if (current == null ? seeds.containsKey(peer.nodeId()) : isMember(current, peer.nodeId())) {
        return true;
      }
      if (current == null || !states.live() || current.leader() == null) {
        return StaleState.mayBeManager(states.state(), peer, Instant.now());
      }
      NodeRecord node = states.state().nodes().get(peer.nodeId());
      return node != null && node.manager();
    }

    private static boolean isMember(ReplicatedLog log, String nodeId) {
      return log.members().stream().anyMatch(member -> RaftTransport.nodeOf(member).equals(nodeId));
    }
  }
}
