package io.meshd.daemon.network.floating;

import io.meshd.api.Services.PortConfig;
import io.meshd.api.settings.FloatingConstraints;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The services that use a floating address.
 *
 * @param ports as {@link FloatingIps#portName} names them
 * @param constraints those of all these services
 */
record AddressUsers(Set<String> services, Set<String> ports, List<String> constraints) {

  static Map<String, AddressUsers> byAddress(Collection<ServiceRecord> services) {
    Map<String, AddressUsers> all = new TreeMap<>();
    for (ServiceRecord service : services) {
      for (PortConfig port : service.ports()) {
        for (String address : FloatingIps.of(port)) {
          AddressUsers users =
              all.computeIfAbsent(
                  address,
                  _ -> new AddressUsers(new TreeSet<>(), new HashSet<>(), new ArrayList<>()));
          users.ports.add(FloatingIps.portName(address, port));
          if (users.services.add(service.name())) {
            users.constraints.addAll(FloatingConstraints.of(service.spec().labels()));
          }
        }
      }
    }
    return all;
  }

  boolean allow(NodeRecord node) {
    return FloatingIps.mayHold(constraints, node);
  }
}
