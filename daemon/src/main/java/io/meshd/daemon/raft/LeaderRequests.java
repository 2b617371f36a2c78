package io.meshd.daemon.raft;

import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.ConfigureResponse;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.InstallResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.io.IOException;
import java.net.ConnectException;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles what a leader sends: entries, snapshots and configurations. Each request is one task of
 * the Raft thread, so that term and role cannot change between a check and its consequence.
 *
 * <p>Atomix' role sees entries and snapshots without their content, which makes it record the
 * leader and restart its election timer. {@link FollowerLog} and {@link IncomingSnapshot} take the
 * content.
 */
final class LeaderRequests implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderRequests.class);

  private final SealedContext raft;
  private final Elections elections;
  private final RaftConfiguration membership;
  private final FollowerLog log;
  private final Consumer<String> halt;
  private final IncomingSnapshot incoming;

  LeaderRequests(
      SealedContext raft,
      Elections elections,
      RaftConfiguration membership,
      FollowerLog log,
      DiskSpace disk,
      Consumer<String> halt) {
    this.halt = halt;
    this.raft = raft;
    this.elections = elections;
    this.membership = membership;
    this.log = log;
    this.incoming = new IncomingSnapshot(raft, disk);
  }

  /**
   * Follows the sender, unless its term is over. On a configuration or snapshot, Atomix would take
   * the new term and stay leader or candidate in it.
   */
  private boolean follow(long term) {
    if (term < raft.getTerm()) {
      return false;
    }
    elections.leaderHeard();
    if (raft.getRole() == RaftServer.Role.LEADER || raft.getRole() == RaftServer.Role.CANDIDATE) {
      raft.transition(RaftServer.Role.FOLLOWER);
    }
    return true;
  }

  AppendResponse append(AppendRequest request) throws IOException {
    var _ = follow(request.term()); // the role refuses an old term, and responds with the new one
    AppendResponse heard =
        raft.getRaftRole()
            .onAppend(new AppendRequest(request.term(), request.leader().id(), 0, 0, List.of(), 0))
            .join();
    if (!heard.succeeded()) {
      return heard;
    }
    AppendResponse response;
    try {
      response = log.append(request);
    } catch (ReplicatedLog.HaltException e) {
      halt.accept(String.valueOf(e.getMessage()));
      throw new IOException(e.getMessage(), e);
    }
    if (response.succeeded() && !request.entries().isEmpty()) {
      incoming.close();
    }
    return response;
  }

  InstallResponse install(InstallRequest request) throws IOException {
    if (!follow(request.term())) {
      // The response has no term, and would let the sender believe that it still has a follower.
      throw new ConnectException("term " + request.term() + " is over");
    }
    InstallResponse heard =
        raft.getRaftRole()
            .onInstall(
                new InstallRequest(
                    request.term(), request.leader(), -1, 0, 1, 0, new byte[0], false))
            .join();
    try {
      return heard.status() != RaftResponse.Status.OK || incoming.add(request)
          ? heard
          : refusal("earlier chunks of the snapshot are missing");
    } catch (IOException e) {
      LOG.error("cannot store the leader's snapshot: {}", e.getMessage());
      throw e;
    }
  }

  private static InstallResponse refusal(String reason) {
    return InstallResponse.builder()
        .withStatus(RaftResponse.Status.ERROR)
        .withError(RaftError.Type.PROTOCOL_ERROR, reason)
        .build();
  }

  ConfigureResponse configure(ConfigureRequest request) throws ConnectException {
    boolean led = raft.getRole() == RaftServer.Role.LEADER;
    if (!follow(request.term())) {
      // Atomix would take a former leader's configuration. The response has no term; after this
      // one the sender goes on with entries, and learns the term from their response.
      return ConfigureResponse.builder().withStatus(RaftResponse.Status.OK).build();
    }
    if (!request.members().contains(raft.getCluster().getMember())) {
      // Atomix may send a removal that is not committed yet. This member could then be elected
      // with it, and would lead members that do not count it. It is told once the removal is final.
      throw new ConnectException("this manager is not in the configuration");
    }
    if (led) {
      // A queued task of Atomix may still put this member's own change in force. The sender repeats
      // its request, which then replaces that change.
      throw new ConnectException("this manager has just stepped down");
    }
    membership.dropSuperseded(raft, request);
    ConfigureResponse response = raft.getRaftRole().onConfigure(request).join();
    membership.store(raft);
    return response;
  }

  /** Rises while a snapshot arrives. Callable on any thread. */
  int snapshotProgress() {
    return incoming.mostChunks();
  }

  @Override
  public void close() {
    incoming.close();
  }
}
