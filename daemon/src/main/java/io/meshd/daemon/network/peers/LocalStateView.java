package io.meshd.daemon.network.peers;

import com.google.common.collect.Sets;
import io.meshd.daemon.network.peers.LiveState.Heard;
import io.meshd.daemon.network.peers.PeerFacts.Announcer;
import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RecordGroups;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.NodePart;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePSet;
import org.pcollections.PMap;
import org.pcollections.PSet;

/**
 * Makes of each version of the state what one node acts on: its part ({@link NodePart}) with the
 * newer assignments ({@link HeardAssignments}), corrected by what other nodes announce ({@link
 * LiveState}). Only tasks that a change or an announcement touches are corrected again. A record
 * that comes out as before stays the same object, and so does a map of such records: what was
 * compiled from them stays. Not thread-safe.
 */
@SuppressWarnings("ReferenceEquality") // versions of the state and of the facts share what is same
final class LocalStateView {
  private final String self;
  private final NodePart parts;
  private final RecordGroups<TaskRecord> tasksByAnnouncer =
      new RecordGroups<>(
          task ->
              task.attachments().stream()
                  .map(at -> new Announcer(task.nodeId(), at.networkId()).key())
                  .toList());

  private final HeardAssignments assignments = new HeardAssignments();

  /** By task ID. */
  private final Map<String, Heard> heard = new HashMap<>();

  /** IDs of the tasks that are {@link Heard#WITHDRAWN}. */
  private PSet<String> withdrawn = HashTreePSet.empty();

  /** Selects from a role's state while that is older than the newest one. */
  private @Nullable NodePart olderParts;

  /** See {@link PeerView#caughtUp}. */
  private boolean caughtUp;

  // The last call's input and result.
  private ClusterState part = ClusterState.empty();
  private PeerFacts facts = PeerFacts.NONE;
  private ClusterState corrected = part;

  /** {@code self}: the node's ID. */
  LocalStateView(String self) {
    this.self = self;
    this.parts = new NodePart(self);
  }

  /** Takes over what the previous daemon knew beyond its state; see {@link PeerView}. */
  void resume(ClusterState state, List<Assignment> verified, Set<String> ended) {
    assignments.resume(state, verified);
    ended.forEach(id -> heard.put(id, Heard.WITHDRAWN));
  }

  /** Notes that the states are current from now on. */
  void setCaughtUp() {
    caughtUp = true;
  }

  /** {@code newest} and {@code given}: whole states, as {@link NewestState} has them. */
  PeerView view(ClusterState newest, @Nullable ClusterState given, PeerFacts newFacts) {
    ClusterState own = parts.of(newest);
    ClusterState live = correct(assignments.addTo(own, newFacts), newFacts);
    ClusterState fromManagers = given == null ? null : own;
    if (given == null || given == newest) {
      olderParts = null;
    } else {
      olderParts = olderParts == null ? new NodePart(self) : olderParts;
      fromManagers = olderParts.of(given);
    }
    caughtUp = caughtUp || areReadyTasksConfirmed();
    return new PeerView(own, live, fromManagers, assignments.all(), withdrawn, caughtUp);
  }

  private boolean areReadyTasksConfirmed() {
    LiveState live = new LiveState(part, facts, self);
    return part.tasks().values().stream()
        .filter(task -> task.serving() && !task.attachments().isEmpty())
        .allMatch(task -> task.nodeId().equals(self) || live.isConfirmed(task));
  }

  void setFollowsLeader(boolean now) {
    assignments.setFollowsLeader(now);
  }

  long rejectedAssignments() {
    return assignments.rejected();
  }

  private ClusterState correct(ClusterState newPart, PeerFacts newFacts) {
    LiveState live = new LiveState(newPart, newFacts, self);
    boolean sameNodes = newPart.nodes() == part.nodes() && newFacts.hasSameNodes(facts);
    PMap<String, NodeRecord> nodes =
        sameNodes ? corrected.nodes() : reuse(corrected.nodes(), live.nodes());
    PMap<String, TaskRecord> tasks = corrected.tasks();
    for (String id : touchedTasks(newPart, newFacts, sameNodes)) {
      TaskRecord task = newPart.tasks().get(id);
      Heard before = heard.remove(id);
      Heard now = task == null ? null : live.heard(task, before, part.version() == 0);
      if (now != null) {
        heard.put(id, now);
      }
      withdrawn = now == Heard.WITHDRAWN ? withdrawn.plus(id) : withdrawn.minus(id);
      tasks = task == null ? tasks.minus(id) : put(tasks, id, live.task(task, now));
    }
    PMap<String, EndpointRecord> endpoints =
        sameNodes
                && newFacts.announced() == facts.announced()
                && newPart.endpoints() == part.endpoints()
            ? corrected.endpoints()
            : reuse(corrected.endpoints(), live.endpoints());

    part = newPart;
    facts = newFacts;
    corrected = newPart.with(nodes, tasks, endpoints);
    return corrected;
  }

  /** IDs of the tasks that may come out differently than in the last call, removed ones too. */
  private Set<String> touchedTasks(ClusterState newPart, PeerFacts newFacts, boolean sameNodes) {
    Set<String> touched = new HashSet<>();
    RecordMap.changes(part.tasks(), newPart.tasks(), (id, _, _) -> touched.add(id));
    if (!sameNodes) {
      touched.addAll(newPart.tasks().keySet());
      return touched;
    }
    RecordMap.changes(
        facts.announced(),
        newFacts.announced(),
        (announcer, _, _) ->
            tasksByAnnouncer.of(newPart.tasks(), announcer).forEach(t -> touched.add(t.id())));
    return touched;
  }

  /** A map that equals {@code next}, and shares with {@code last} all that is equal in both. */
  private static <V> PMap<String, V> reuse(PMap<String, V> last, PMap<String, V> next) {
    PMap<String, V> map = last.minusAll(Sets.difference(last.keySet(), next.keySet()));
    for (Map.Entry<String, V> each : next.entrySet()) {
      map = put(map, each.getKey(), each.getValue());
    }
    return map;
  }

  private static <V> PMap<String, V> put(PMap<String, V> map, String id, V record) {
    V old = map.get(id);
    return record == old || record.equals(old) ? map : map.plus(id, record);
  }
}
