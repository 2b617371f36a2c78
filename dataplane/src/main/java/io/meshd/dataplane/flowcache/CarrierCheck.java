package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.FlowCarrier;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.PortSlice;
import io.meshd.dataplane.ProbeStep;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Finds out who carries the frames between a port and another address, by what was compiled. */
final class CarrierCheck {
  private CarrierCheck() {}

  /**
   * @param entries what the programs know of the spec
   * @param hasVeth whether the port can send past the switch
   * @param other address of an endpoint on the port's network
   * @param bypassed see {@link BypassDetector}
   */
  static FlowCarrier check(
      ForwardingSpec spec,
      Map<EndpointTable.Key, EndpointTable.Entry> entries,
      String port,
      boolean hasVeth,
      Ipv4Address other,
      PeerSafety safety,
      boolean bypassed) {
    ForwardingSpec.Network network = networkOf(spec, port);
    if (network == null || network.gateway().equals(other)) {
      return FlowCarrier.GATEWAY;
    }
    if (network.encrypted()) {
      return FlowCarrier.ENCRYPTED;
    }
    Set<Ipv4Address> routers = EndpointTable.routers(network);
    if (routers.contains(other)
        || network.ports().stream()
            .anyMatch(each -> each.port().equals(port) && routers.contains(each.address().ip()))) {
      return FlowCarrier.ROUTER;
    }
    if (!hasVeth) {
      return FlowCarrier.OLD_INTERFACE;
    }
    boolean known =
        entries.entrySet().stream()
            .anyMatch(
                each ->
                    each.getKey().vni() == network.vni() && each.getValue().ip() == other.bits());
    if (known) {
      boolean remote =
          network.remotes().stream().anyMatch(each -> each.address().ip().equals(other));
      return bypassed && remote ? FlowCarrier.BYPASSED : FlowCarrier.KERNEL;
    }
    for (ForwardingSpec.RemoteEndpoint remote : network.remotes()) {
      if (remote.address().ip().equals(other)) {
        if (safety.underIpsec()) {
          return FlowCarrier.IPSEC;
        }
        if (safety.corrupt().contains(remote.vtep())) {
          return FlowCarrier.CORRUPT;
        }
        if (safety.losesPorts(remote.vtep())) {
          return FlowCarrier.LOSES_PORTS;
        }
        return safety.awaitsProbe(remote.vtep()) ? FlowCarrier.UNPROBED : FlowCarrier.OTHER_ROUTE;
      }
    }
    return isLocal(network, other) ? FlowCarrier.OLD_INTERFACE : FlowCarrier.FOREIGN;
  }

  /**
   * Checks a flow with an alias or a client's address, between the task and the node that uses it.
   *
   * @param table null if no programs are loaded
   * @param carrierTo finds the carrier between the port and an address of its network
   */
  static @Nullable FlowCarrier check(
      ForwardingSpec spec,
      String port,
      ProbeStep.PreservedFlow flow,
      @Nullable PreservedTable table,
      Function<Ipv4Address, @Nullable FlowCarrier> carrierTo) {
    ForwardingSpec.Network network = networkOf(spec, port);
    ForwardingSpec.NodePort own = network == null ? null : network.nodePort();
    ForwardingSpec.Address address = own == null ? null : own.address();
    if (network == null || own == null || address == null) {
      return FlowCarrier.GATEWAY;
    }
    Ipv4Address aliased = network.preserved().aliases().get(flow.client());
    int slice = PortSlice.numberOf(flow.clientPort());
    List<Ipv4Address> needed = new ArrayList<>();
    if (own.port().equals(port)) {
      needed.add(flow.target().ip());
    } else {
      if (aliased == null) {
        network.preserved().slices().stream()
            .filter(each -> each.slice().number() == slice)
            .forEach(each -> needed.add(each.node()));
      } else {
        needed.add(aliased);
      }
      needed.add(address.ip()); // replies are addressed to this node's port
    }
    for (Ipv4Address other : needed) {
      FlowCarrier carrier = carrierTo.apply(other);
      if (carrier != FlowCarrier.KERNEL) {
        return carrier;
      }
    }
    return table != null
            && (table.hasAlias(network.vni(), flow.client())
                || table.allows(network.vni(), slice, flow.target()))
        ? FlowCarrier.KERNEL
        : FlowCarrier.MAP_FULL;
  }

  private static ForwardingSpec.@Nullable Network networkOf(ForwardingSpec spec, String port) {
    return spec.networks().stream().filter(each -> hasPort(each, port)).findFirst().orElse(null);
  }

  private static boolean hasPort(ForwardingSpec.Network network, String port) {
    ForwardingSpec.NodePort node = network.nodePort();
    return (node != null && node.port().equals(port))
        || network.ports().stream().anyMatch(each -> each.port().equals(port));
  }

  private static boolean isLocal(ForwardingSpec.Network network, Ipv4Address address) {
    ForwardingSpec.NodePort port = network.nodePort();
    return network.ports().stream().anyMatch(each -> each.address().ip().equals(address))
        || (port != null && port.address() != null && port.address().ip().equals(address));
  }
}
