package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.FlowCarrier;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.Ipv4Address;
import java.util.Map;
import java.util.Set;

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
    ForwardingSpec.Network network =
        spec.networks().stream().filter(each -> hasPort(each, port)).findFirst().orElse(null);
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
        return safety.awaitsProbe(remote.vtep()) ? FlowCarrier.UNPROBED : FlowCarrier.OTHER_ROUTE;
      }
    }
    return isLocal(network, other) ? FlowCarrier.OLD_INTERFACE : FlowCarrier.FOREIGN;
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
