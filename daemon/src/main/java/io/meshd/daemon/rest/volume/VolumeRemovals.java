package io.meshd.daemon.rest.volume;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.cluster.command.AuditedProposer;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeAuthorizer;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.volume.RemovedVolumes;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineEvents;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;

/**
 * Ends a removed service's record of a volume when this node's Engine reports the volume's removal.
 *
 * <p>The node keeps the names of the latest removed volumes in memory, and tells the leader of one
 * once its state has a record of it. So the service may be removed before or after its volume, and
 * the report waits for a leader, and for the upgrade of all managers. A removal that meshd does not
 * see, or forgets in a restart, leaves the record, which only makes a new service wait.
 */
public final class VolumeRemovals implements AutoCloseable {
  private static final NodeCall<String> FORGET =
      NodeCall.of(Routes.Access.NODES, "volumes/forget", CommandFormat.FORGOTTEN_VOLUMES)
          .withJson(String.class);
  private static final Map<String, List<String>> EVENTS =
      Map.of("type", List.of("volume"), "event", List.of("create", "destroy"));
  private static final int MAX_NAMES = 512;

  private final ClusterAccess cluster;
  private final Engine engine;
  private final ControlLoop loop;
  private final EngineEvents events;

  /** The oldest first. Guarded by itself. */
  private final SequencedSet<String> removed = new LinkedHashSet<>();

  public VolumeRemovals(ClusterAccess cluster, Engine engine) {
    this.cluster = cluster;
    this.engine = engine;
    loop = new ControlLoop("volume-removals", "report removed volumes", this::report).quiet();
    events = new EngineEvents(engine, "volume-events", EVENTS, this::onEngine, this::onEvent);
  }

  /** Adds the leader's end of the call. */
  public static void addTo(Routes routes, ClusterAccess cluster) {
    ClusterAccess.OnLeader handler = (call, proposer) -> forget(cluster, call, proposer);
    routes.add(FORGET.callers(), "GET", FORGET.path(), call -> cluster.dispatch(call, handler));
  }

  /** Returns a listener for the states, whose nodes have the removed services' records. */
  public StateListener start() {
    loop.start();
    events.start();
    return NodeAuthorizer.onChange(loop::wake);
  }

  private void onEngine(boolean present) {
    if (present) {
      loop.wake();
    }
  }

  private void onEvent(JsonNode event) {
    String name = event.at("/Actor/ID").asText();
    // Tasks remove anonymous volumes all the time, and would displace the others.
    boolean keep =
        event.path("Action").asText().equals("destroy")
            && (!EngineVolumes.isAnonymous(name) || hasRecord(cluster.control().state(), name));
    synchronized (removed) {
      removed.remove(name);
      if (keep && removed.add(name) && removed.size() > MAX_NAMES) {
        removed.removeFirst();
      }
    }
    if (keep) {
      loop.wake();
    }
  }

  private boolean hasRecord(ClusterState state, String name) {
    return RemovedVolumes.isRemembered(state, cluster.control().localStatus().nodeId(), name);
  }

  private void report() throws IOException, InterruptedException {
    List<String> names;
    synchronized (removed) {
      names = List.copyOf(removed);
    }
    ClusterState state = cluster.control().state();
    if (names.isEmpty() || CommandFormat.agreed(state) < CommandFormat.FORGOTTEN_VOLUMES) {
      return;
    }
    for (String name : names.stream().filter(one -> hasRecord(state, one)).toList()) {
      try {
        if (engine.find("/volumes/" + Engine.encoded(name)) == null) {
          var _ = FORGET.askLeader(cluster, name);
        }
      } catch (NoEngineException _) {
        return; // its return wakes the loop
      } catch (ApiException e) {
        throw new IOException(e.text(), e);
      }
      synchronized (removed) {
        removed.remove(name);
      }
    }
  }

  /** A node can end only its own records. */
  private static void forget(ClusterAccess cluster, Exchange exchange, Proposer proposer) {
    String name = FORGET.request().apply(exchange);
    String nodeId = cluster.requestingNode(exchange);
    if (name != null && RemovedVolumes.isRemembered(proposer.state(), nodeId, name)) {
      ClusterAccess.propose(
          new AuditedProposer(proposer, cluster.requester(exchange)),
          new Command.ForgetVolumes(cluster.now(), nodeId, List.of(name)));
    }
    exchange.respond(200, null);
  }

  @Override
  public void close() {
    events.close();
    loop.close();
  }
}
