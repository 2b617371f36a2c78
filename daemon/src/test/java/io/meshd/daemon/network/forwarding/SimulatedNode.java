package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.network.dns.SimulatedNames;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.network.peers.SimulatedPeers;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.ForwardingSpec;
import java.util.List;
import java.util.Set;

/** Compiles forwarding tables, published ports and names from each state, as a node does. */
public final class SimulatedNode {
  private final String id;
  private final SimulatedPeers peers;
  private final PreservedPorts preservedPorts = new PreservedPorts();
  private final RemovedServices removedServices = new RemovedServices();
  private final SimulatedNames names;
  private final CompiledNetworks compiled;
  private ClusterState last = ClusterState.empty();
  private ForwardingSpec forwarding = ForwardingSpec.EMPTY;
  private List<IngressPort> published = List.of();
  private Set<String> lost = Set.of();

  public SimulatedNode(String id) {
    this.id = id;
    this.names = new SimulatedNames(id);
    this.compiled = new CompiledNetworks(id);
    this.peers = new SimulatedPeers(id);
  }

  /** Compiles a node's tables and ports anew, so that a compiler's exception reaches the caller. */
  public static void compileWhole(ClusterState state, String nodeId) {
    var _ = ForwardingCompiler.compile(state.withKeys(List.of(), List.of()), nodeId, _ -> true);
    var _ = IngressCompiler.compile(state, nodeId, List.of());
  }

  public String id() {
    return id;
  }

  public SimulatedPeers peers() {
    return peers;
  }

  /** Derives everything as the parts of a node do, in the same order. */
  public void onState(ClusterState newest) {
    ClusterState state = peers.own(newest);
    if (state.hasSameRecords(last)) {
      return;
    }
    last = state;
    var _ = names.onState(state);
    preservedPorts.update(state, /* uninformed= */ false, 0);
    ForwardingSpec spec =
        compiled.compile(removedServices.keep(state), TaskRecord::reachable, preservedPorts);
    if (!spec.equals(forwarding)) {
      forwarding = spec;
    }
    List<IngressPort> ports = IngressCompiler.compile(state, id, List.of());
    Set<String> gone = IngressCompiler.lost(state);
    if (!ports.equals(published) || !gone.equals(lost)) {
      published = ports;
      lost = gone;
    }
  }

  /** How many networks were compiled for the switch so far. */
  public long networksCompiled() {
    return compiled.count();
  }
}
