package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.Ipv4Address;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Invalidates the {@link BalancedFlows} of the backends that a new spec removes or changes. Each
 * backend of a virtual IP hashes to a slot with a number, and a copied flow is valid until that
 * number changes. Endpoints and policies need none, since the programs check them for each frame.
 */
final class BackendGenerations {
  /** What the switch's decision about an open flow depends on. */
  private record Backend(
      int vni, ForwardingSpec.Address vip, ForwardingSpec.Address address, boolean silent) {}

  private final SharedState shared;
  private final BitSet changed = new BitSet();
  private Set<Backend> backends = Set.of();

  BackendGenerations(SharedState shared) {
    this.shared = shared;
  }

  static int slot(int vni, int vip, int backend) {
    int hash = (vni * SharedState.HASH_FACTOR + vip) * SharedState.HASH_FACTOR + backend;
    return (hash * SharedState.HASH_FACTOR) >>> (Integer.SIZE - SharedState.SLOT_BITS);
  }

  /** To be called before the switch uses the spec. */
  void forgetOthers(ForwardingSpec spec) {
    Set<Backend> next = new HashSet<>();
    spec.networks().stream()
        .filter(EndpointTable::mayUseKernel)
        .forEach(network -> collect(network, next));
    for (Backend old : backends) {
      if (!next.contains(old)) {
        changed.set(slot(old.vni(), old.vip().ip().bits(), old.address().ip().bits()));
      }
    }
    backends = next;
    changed.stream().forEach(shared::nextGeneration);
  }

  /** To be called when the switch uses it: a loop may have copied a flow by the old tables. */
  void learn() {
    changed.stream().forEach(shared::nextGeneration);
    changed.clear();
  }

  private static void collect(ForwardingSpec.Network network, Set<Backend> into) {
    Map<Ipv4Address, ForwardingSpec.Address> endpoints = new HashMap<>();
    network.remotes().forEach(remote -> endpoints.put(remote.address().ip(), remote.address()));
    network.ports().forEach(port -> endpoints.put(port.address().ip(), port.address()));
    for (ForwardingSpec.VirtualService service : network.services()) {
      for (ForwardingSpec.VipBackend backend : service.backends()) {
        ForwardingSpec.Address address = endpoints.get(backend.ip());
        if (address != null) {
          into.add(new Backend(network.vni(), service.vip(), address, backend.silent()));
        }
      }
    }
  }
}
