package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.host.link.ReplyRoutes;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.NetworkParts;
import io.meshd.daemon.state.view.OwnTasks;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.sys.thread.Failures;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The switch tables of one node as {@link ForwardingCompiler} makes them, each network only when
 * something on it has changed. Not thread-safe.
 */
final class CompiledNetworks {
  private final String nodeId;
  private final OwnTasks own;
  private final NetworkParts parts = new NetworkParts();
  private final Map<String, Compiled> compiled = new HashMap<>();
  private Map<String, Set<ReplyRoutes.Port>> preserved = Map.of();
  private long count;

  /**
   * @param here the node's own tasks that it forwards for
   * @param network null if the node is not on it
   */
  private record Compiled(
      ClusterState from, Set<String> here, ForwardingSpec.@Nullable Network network) {}

  CompiledNetworks(String nodeId) {
    this.nodeId = nodeId;
    this.own = new OwnTasks(nodeId);
  }

  /** See {@link ForwardingCompiler#compile(ClusterState, String, Predicate, PreservedPorts)}. */
  ForwardingSpec compile(
      ClusterState state, Predicate<TaskRecord> hasPlaceHere, PreservedPorts ports) {
    if (!ports.all().equals(preserved)) {
      preserved = ports.all();
      compiled.clear();
    }
    Map<String, Set<String>> here = here(state, hasPlaceHere);
    parts.retain(here.keySet());
    compiled.keySet().retainAll(here.keySet());
    here.forEach(
        (id, tasks) -> {
          ClusterState part = parts.of(state, id);
          Compiled last = compiled.get(id);
          if (last == null || !last.from.hasSameRecords(part) || !last.here.equals(tasks)) {
            count++;
            ForwardingSpec.Network network = last == null ? null : last.network;
            try {
              network = ForwardingCompiler.compile(part, id, nodeId, hasPlaceHere, ports);
            } catch (RuntimeException e) {
              Failures.record("network " + id, e); // it keeps its last table
            }
            // An equal network stays the same object, which later comparisons see at once.
            if (last != null && Objects.equals(last.network, network)) {
              network = last.network;
            }
            compiled.put(id, new Compiled(part, tasks, network));
          }
        });
    return new ForwardingSpec(
        here.keySet().stream()
            .map(id -> Objects.requireNonNull(compiled.get(id)).network)
            .flatMap(Stream::ofNullable)
            .toList(),
        ForwardingCompiler.dataKeys(state));
  }

  /** How many networks were compiled so far. */
  long count() {
    return count;
  }

  /** The networks that the node may be on, in order, with its own tasks there. */
  private Map<String, Set<String>> here(ClusterState state, Predicate<TaskRecord> hasPlaceHere) {
    Map<String, Set<String>> here = new TreeMap<>();
    for (TaskRecord task : own.in(state)) {
      if (hasPlaceHere.test(task)) {
        for (Attachment at : task.attachments()) {
          here.computeIfAbsent(at.networkId(), id -> new HashSet<>()).add(task.id());
        }
      }
    }
    for (EndpointRecord endpoint : state.endpoints().values()) {
      if (endpoint.nodeId().equals(nodeId)) {
        here.computeIfAbsent(endpoint.attachment().networkId(), id -> new HashSet<>());
      }
    }
    for (NodeAddress address : state.nodeAddresses().values()) {
      if (address.nodeId().equals(nodeId)) {
        here.computeIfAbsent(address.attachment().networkId(), id -> new HashSet<>());
      }
    }
    return here;
  }
}
