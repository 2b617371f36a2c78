package io.meshd.daemon.network.peers;

import io.meshd.daemon.network.peers.PeerFacts.Announcer;
import io.meshd.daemon.security.Pem;
import io.meshd.daemon.security.SignedStatement;
import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.view.NewerAssignments;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the assignments in other nodes' announcements, and adds them to the state. A node whose
 * state is current verifies next to none, as they tell it nothing new. Used by one thread; any may
 * read {@link #rejected}.
 */
final class HeardAssignments {
  private static final Logger LOG = LoggerFactory.getLogger(HeardAssignments.class);

  private final NewerAssignments newer = new NewerAssignments();
  private final LongAdder rejected = new LongAdder();
  private Map<String, Map<String, Presence>> announced = Map.of();
  private @Nullable Authority authority;
  private boolean followsLeader;

  /** The last call's input; null after an assignment was added. */
  private @Nullable ClusterState input;

  private ClusterState result = ClusterState.empty();

  /** Takes over what the previous daemon has verified with that state's CA. */
  void resume(ClusterState state, List<Assignment> verified) {
    authority = authorityOf(state);
    verified.forEach(newer::add);
  }

  /**
   * A node that follows a leader ignores the assignments of another history: they are a second
   * cluster's, which gives out the same addresses.
   */
  void setFollowsLeader(boolean now) {
    input = now == followsLeader ? input : null;
    followsLeader = now;
  }

  ClusterState addTo(ClusterState state, PeerFacts facts) {
    Authority now = authorityOf(state);
    if (!roots(now).equals(roots(authority))) {
      // Whoever has a replaced CA's key could have signed for any version.
      newer.clear();
      announced = Map.of();
    }
    authority = now;
    RecordMap.changes(
        announced,
        facts.announced(),
        (announcer, before, all) ->
            RecordMap.changes(
                before == null ? Map.<String, Presence>of() : before,
                all == null ? Map.<String, Presence>of() : all,
                (id, old, presence) -> {
                  if (presence != null
                      && (old == null || !old.assignment().equals(presence.assignment()))) {
                    hear(announcer, id, presence, state);
                  }
                }));
    announced = facts.announced();
    if (input == null || input.version() != state.version() || !input.hasSameRecords(state)) {
      input = state;
      if (followsLeader) {
        newer.dropOtherHistories(state);
      }
      result = newer.applyTo(state);
    }
    return result;
  }

  private void hear(String announcer, String id, Presence presence, ClusterState state) {
    ClusterRecord cluster = state.cluster();
    if (presence.assignment().isEmpty() || cluster == null) {
      return;
    }
    try {
      SignedStatement statement = SignedStatement.parse(presence.assignment().toArray());
      Assignment assignment = StateCodec.decodeAssignment(statement.content());
      if (!NewerAssignments.isNews(assignment, state)) {
        return;
      }
      if (!assignment.id().equals(id) || !isAnnouncedBy(assignment, announcer, presence)) {
        throw new IOException("it is for another endpoint or node");
      }
      verify(statement, cluster.id());
      newer.add(assignment);
      input = null;
    } catch (IOException | RuntimeException e) { // unverified JSON may lack any field
      rejected.increment();
      if (Long.bitCount(rejected.sum()) == 1) {
        LOG.warn(
            "ignoring the assignment of {} from node and network {}: {}",
            id,
            announcer,
            e.getMessage());
      }
    }
  }

  private static boolean isAnnouncedBy(Assignment assignment, String announcer, Presence presence) {
    return assignment.addresses().stream()
        .anyMatch(
            at ->
                at.ip().equals(presence.address())
                    && new Announcer(assignment.node().id(), at.network()).key().equals(announcer));
  }

  private void verify(SignedStatement statement, String clusterId) throws IOException {
    for (String root : roots(authority)) {
      if (statement.isSignedBy(Pem.certificate(root), clusterId)) {
        return;
      }
    }
    throw new IOException("it is not signed by the cluster's CA");
  }

  private static @Nullable Authority authorityOf(ClusterState state) {
    return state.cluster() == null ? null : state.cluster().authority();
  }

  private static List<String> roots(@Nullable Authority of) {
    if (of == null) {
      return List.of();
    }
    return of.next() == null ? List.of(of.root()) : List.of(of.root(), of.next().root());
  }

  /** Those that are newer than the state. */
  List<Assignment> all() {
    return newer.all();
  }

  long rejected() {
    return rejected.sum();
  }
}
