package io.meshd.daemon.rest.request;

import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.format.Command;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Accepts changes of specs from clients that have missed only the cluster's own changes.
 *
 * <p>A client reads a record, and sends its spec back with the record's version, so that no change
 * of another client is lost. But the leader changes records too, for example when an update
 * completes or a node is ready. Docker's client would fail with "update out of sequence" then. This
 * class remembers which versions of a record clients have read here with its present spec. Any
 * other version must be the newest.
 */
public final class SpecVersions {
  /** Versions that are kept of each record; older ones are refused. */
  private static final int KEPT = 32;

  /** The versions that clients have read with a record's present spec, oldest first, by its ID. */
  private final Map<String, Deque<Long>> seen = new HashMap<>();

  private @Nullable ClusterState last;

  /** Must get each state that a client reads services or nodes from. */
  public synchronized ClusterState read(ClusterState state) {
    ClusterState before = last;
    if (before == null || !before.sameCluster(state)) {
      seen.clear();
      compare(Map.of(), state.services(), ServiceRecord::spec, ServiceRecord::version);
      compare(Map.of(), state.nodes(), NodeRecord::spec, NodeRecord::version);
    } else if (before.version() >= state.version()) {
      return state;
    } else {
      compare(before.services(), state.services(), ServiceRecord::spec, ServiceRecord::version);
      compare(before.nodes(), state.nodes(), NodeRecord::spec, NodeRecord::version);
    }
    last = state;
    return state;
  }

  private <T> void compare(
      Map<String, T> old,
      Map<String, T> next,
      Function<T, Object> spec,
      Function<T, Long> version) {
    RecordMap.changes(
        old,
        next,
        (id, before, now) -> {
          if (now == null || before == null || !spec.apply(before).equals(spec.apply(now))) {
            seen.remove(id);
          }
          if (now != null) {
            Deque<Long> versions = seen.computeIfAbsent(id, _ -> new ArrayDeque<>());
            versions.add(version.apply(now));
            if (versions.size() > KEPT) {
              versions.remove();
            }
          }
        });
  }

  /**
   * Proposes the change of a spec, again if the cluster itself has changed the record meanwhile.
   *
   * @param read the version that the client has sent
   * @param newest the record's version in a state
   * @param change makes the command for a version
   */
  public void propose(
      Proposer proposer,
      String id,
      long read,
      Function<ClusterState, Long> newest,
      LongFunction<Command> change) {
    long version = current(proposer, id, read, newest);
    for (; ; ) {
      Outcome outcome = proposer.propose(change.apply(version));
      if (!(outcome instanceof Outcome.Refused refused)) {
        return;
      }
      long now = current(proposer, id, read, newest);
      if (refused.reason() != Outcome.Reason.OUT_OF_SEQUENCE || now == version) {
        throw ClusterAccess.error(refused, true);
      }
      version = now;
    }
  }

  /** The record's newest version if its spec is known to be that of the version {@code read}. */
  private long current(
      Proposer proposer, String id, long read, Function<ClusterState, Long> newest) {
    ClusterState state = read(proposer.state());
    long version = newest.apply(state);
    return hasSpecOf(id, read) ? Math.max(read, version) : read;
  }

  private synchronized boolean hasSpecOf(String id, long version) {
    return seen.getOrDefault(id, new ArrayDeque<>()).contains(version);
  }
}
