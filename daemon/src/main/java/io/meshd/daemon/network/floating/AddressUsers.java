package io.meshd.daemon.network.floating;

import io.meshd.api.Services.PortConfig;
import io.meshd.api.settings.FloatingConstraints;
import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The services that use a floating address.
 *
 * @param ports by their names, as {@link FloatingIps#portName} gives them
 * @param constraints those of all these services
 * @param exclusive those of the services that close the address for all other ports
 */
record AddressUsers(
    Set<String> services,
    Map<String, ListeningPort> ports,
    List<String> constraints,
    Set<String> exclusive) {

  static Map<String, AddressUsers> byAddress(Collection<ServiceRecord> services) {
    Map<String, AddressUsers> all = new TreeMap<>();
    for (ServiceRecord service : services) {
      for (PortConfig port : service.ports()) {
        for (String address : FloatingIps.of(port)) {
          AddressUsers users =
              all.computeIfAbsent(
                  address,
                  _ ->
                      new AddressUsers(
                          new TreeSet<>(), new HashMap<>(), new ArrayList<>(), new TreeSet<>()));
          users.ports.put(
              FloatingIps.portName(address, port),
              new ListeningPort(
                  ServiceSpecs.protocol(port), address, ServiceSpecs.publishedPort(port)));
          if (users.services.add(service.name())) {
            users.constraints.addAll(FloatingConstraints.of(service.spec().labels()));
            if (FloatingIps.isExclusive(service.spec())) {
              users.exclusive.add(service.name());
            }
          }
        }
      }
    }
    return all;
  }

  /** {@code bound}: names of ports. On any other port, another program may respond. */
  PortFilter.Rules rules(Set<String> bound) {
    Set<ListeningPort> open = new HashSet<>();
    ports.forEach(
        (name, port) -> {
          if (bound.contains(name)) {
            open.add(port);
          }
        });
    return new PortFilter.Rules(open, !exclusive.isEmpty());
  }

  boolean allow(NodeRecord node) {
    return FloatingIps.mayHold(constraints, node);
  }
}
