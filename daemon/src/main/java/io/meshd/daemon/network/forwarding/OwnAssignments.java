package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.OwnTasks;
import io.meshd.dataplane.sys.thread.ControlLoop;
import io.meshd.gossip.wire.Bytes;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the signed {@link Assignment}s of this node's tasks, endpoints and addresses, on a thread
 * of its own. Nothing waits for them: only nodes without the current state need them. They are
 * fetched again when the CA has been replaced. Thread-safe.
 *
 * <p>Limit: The node learns of a new task only if a manager has signed that task's addresses. The
 * task's node needs a manager for that, and again after each restart of its meshd. Workaround:
 * Unlock or start a manager.
 */
public final class OwnAssignments implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OwnAssignments.class);

  /** A manager signs so many well within the time limit of a call. */
  private static final int BATCH = 64;

  /** Far below the limit of a gossip record. */
  private static final int MAX_BYTES = 16 << 10;

  /** Asks a manager. */
  @FunctionalInterface
  public interface Source {
    /** Returns base64 by ID, without what has ended since that {@code version} of the state. */
    Map<String, String> fetch(long version, List<String> ids)
        throws IOException, InterruptedException;
  }

  /** {@code of}: the value of {@link #wanted} for which it was fetched. */
  private record Signed(String of, Bytes bytes) {}

  private final String nodeId;
  private final Runnable changed;
  private final ControlLoop loop =
      new ControlLoop("assignments", "fetch this node's assignments", this::fetchSome)
          .onPlatformThread()
          .quiet();
  private final Map<String, Signed> signed = new ConcurrentHashMap<>();

  private volatile Source source = (_, _) -> Map.of();

  // Guarded by this.
  private final OwnTasks own;
  private long version;

  /** By ID; the value changes when the assignment has to be signed again. */
  private Map<String, String> wanted = Map.of();

  /** {@code changed}: run when assignments have arrived. */
  public OwnAssignments(String nodeId, Runnable changed) {
    this.nodeId = nodeId;
    this.changed = changed;
    own = new OwnTasks(nodeId);
  }

  public void start(Source manager) {
    source = manager;
    loop.start();
  }

  /** Does not block. */
  public synchronized void onState(ClusterState state) {
    Map<String, String> now = wantedIn(state);
    version = state.version();
    if (!now.equals(wanted)) {
      wanted = now;
      loop.wake();
    }
  }

  private Map<String, String> wantedIn(ClusterState state) {
    NodeRecord node = state.nodes().get(nodeId);
    Authority authority = state.cluster() == null ? null : state.cluster().authority();
    if (node == null || authority == null || state.nodes().size() == 1) {
      return Map.of();
    }
    String ca = Integer.toHexString(authority.root().hashCode());
    Map<String, String> all = new HashMap<>();
    for (TaskRecord task : own.in(state)) {
      if (!task.status().state().terminal() && !task.attachments().isEmpty()) {
        all.put(task.id(), ca);
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (endpoint.nodeId().equals(nodeId)) {
        all.put(endpoint.id(), ca + " " + endpoint.version()); // a container gets its names later
      }
    }
    for (NodeAddress address : state.nodeAddresses().values()) {
      if (address.nodeId().equals(nodeId)) {
        // A new one also tells other nodes that a restart, which their state shows, is over.
        all.put(address.key(), ca + " " + address.attachment().address() + " " + node.up());
      }
    }
    return all;
  }

  /** Empty while there is none. */
  Bytes of(String id) {
    Signed found = signed.get(id);
    return found == null ? Bytes.EMPTY : found.bytes;
  }

  private void fetchSome() throws IOException, InterruptedException {
    Map<String, String> missing = new HashMap<>();
    long known;
    synchronized (this) {
      known = version;
      signed.keySet().retainAll(wanted.keySet());
      wanted.forEach(
          (id, of) -> {
            Signed have = signed.get(id);
            if (missing.size() < BATCH && (have == null || !have.of.equals(of))) {
              missing.put(id, of);
            }
          });
    }
    if (missing.isEmpty()) {
      return;
    }
    Map<String, String> fetched = source.fetch(known, List.copyOf(missing.keySet()));
    missing.forEach(
        (id, of) -> signed.put(id, new Signed(of, decode(id, fetched.getOrDefault(id, "")))));
    changed.run();
    loop.wake(); // more may be missing
  }

  private static Bytes decode(String id, String base64) {
    byte[] bytes = Base64.getDecoder().decode(base64);
    if (bytes.length <= MAX_BYTES) {
      return Bytes.owning(bytes);
    }
    LOG.warn(
        "{} has too many networks and aliases for gossip: only nodes with a manager learn of it",
        id);
    return Bytes.EMPTY;
  }

  @Override
  public void close() {
    loop.close();
  }
}
