package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.ipam.PortAllocator;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Assigns published ports and refuses conflicts between services. An ingress port belongs to one
 * service on all nodes, or on one address of each node. Host-mode ports of several services may
 * have the same number: the scheduler then places the tasks on different nodes.
 */
final class PublishedPorts {
  private PublishedPorts() {}

  /**
   * Gives every ingress port of a spec a number. A port keeps the number that was allocated for it.
   *
   * @param serviceId the service, whose own ports do not count as taken
   * @param old the service's current ports
   */
  static List<Services.PortConfig> allocate(
      Draft draft, String serviceId, Services.ServiceSpec spec, List<Services.PortConfig> old) {
    List<Services.PortConfig> wanted = ServiceSpecs.ports(spec);
    if (wanted.isEmpty()) {
      return List.of();
    }
    Map<Integer, List<OwnedPort>> others = ofOthers(draft, serviceId);
    wanted.forEach(port -> refuseConflict(others, port));
    // Numbers that the user chose are taken first, so that none is allocated to another port.
    PortAllocator tcp = allocator(draft, serviceId, wanted, "tcp");
    PortAllocator udp = allocator(draft, serviceId, wanted, "udp");
    List<Services.PortConfig> ports = new ArrayList<>();
    for (Services.PortConfig port : wanted) {
      boolean unnumbered = ServiceSpecs.ingress(port) && port.publishedPort() == null;
      PortAllocator allocator = ServiceSpecs.protocol(port).equals("udp") ? udp : tcp;
      ports.add(unnumbered ? withOldNumber(port, old, allocator) : port);
    }
    for (int i = 0; i < ports.size(); i++) {
      Services.PortConfig port = ports.get(i);
      if (ServiceSpecs.ingress(port) && port.publishedPort() == null) {
        String protocol = ServiceSpecs.protocol(port);
        PortAllocator allocator = protocol.equals("udp") ? udp : tcp;
        ports.set(
            i, port.withPublishedPort(allocator.allocate().orElseThrow(() -> full(protocol))));
        draft.nextPort.put(protocol, allocator.next());
      }
    }
    return List.copyOf(ports);
  }

  private static PortAllocator allocator(
      Draft draft, String serviceId, List<Services.PortConfig> wanted, String protocol) {
    Set<Integer> taken = taken(draft, serviceId, protocol);
    wanted.stream()
        .filter(port -> ServiceSpecs.protocol(port).equals(protocol))
        .filter(port -> port.publishedPort() != null)
        .forEach(port -> taken.add(ServiceSpecs.publishedPort(port)));
    return new PortAllocator(taken, draft.nextPort.getOrDefault(protocol, 0));
  }

  /** The port with the number that it had before; unchanged if it had none. */
  private static Services.PortConfig withOldNumber(
      Services.PortConfig port, List<Services.PortConfig> old, PortAllocator allocator) {
    for (Services.PortConfig before : old) {
      boolean same =
          ServiceSpecs.ingress(before)
              && before.targetPort() == port.targetPort()
              && ServiceSpecs.protocol(before).equals(ServiceSpecs.protocol(port))
              && Objects.equals(before.hostIp(), port.hostIp());
      if (same && allocator.reserve(ServiceSpecs.publishedPort(before))) {
        return port.withPublishedPort(ServiceSpecs.publishedPort(before));
      }
    }
    return port;
  }

  private static Refusal full(String protocol) {
    return new Refusal(
        Outcome.Reason.NO_SPACE,
        "dynamic port space is exhausted: all of %s-%s are published for %s"
            .formatted(PortAllocator.FIRST_DYNAMIC, PortAllocator.LAST_DYNAMIC, protocol));
  }

  private static Set<Integer> taken(Draft draft, String serviceId, String protocol) {
    Set<Integer> taken = new TreeSet<>();
    for (ServiceRecord service : draft.services.values()) {
      if (!service.id().equals(serviceId)) {
        service.ports().stream()
            .filter(port -> ServiceSpecs.protocol(port).equals(protocol))
            .filter(port -> ServiceSpecs.publishedPort(port) != 0)
            .forEach(port -> taken.add(ServiceSpecs.publishedPort(port)));
      }
    }
    return taken;
  }

  private record OwnedPort(ServiceRecord service, Services.PortConfig port) {}

  /** The ports of all other services by their numbers, in the order of the services' IDs. */
  private static Map<Integer, List<OwnedPort>> ofOthers(Draft draft, String serviceId) {
    return draft.services.values().stream()
        .filter(service -> !service.ports().isEmpty() && !service.id().equals(serviceId))
        .sorted(Comparator.comparing(ServiceRecord::id))
        .flatMap(service -> service.ports().stream().map(port -> new OwnedPort(service, port)))
        .collect(Collectors.groupingBy(owned -> ServiceSpecs.publishedPort(owned.port)));
  }

  /** Swarm's rules and words (swarmkit checkPortConflicts). */
  private static void refuseConflict(
      Map<Integer, List<OwnedPort>> others, Services.PortConfig port) {
    int number = ServiceSpecs.publishedPort(port);
    if (number == 0) {
      return;
    }
    for (OwnedPort owned : others.getOrDefault(number, List.of())) {
      Services.PortConfig other = owned.port;
      boolean same =
          ServiceSpecs.protocol(other).equals(ServiceSpecs.protocol(port))
              && ServiceSpecs.shareAddress(other, port);
      boolean bothHost = ServiceSpecs.host(other) && ServiceSpecs.host(port);
      if (same && !bothHost) {
        throw Refusal.invalid(
            "port '%s' is already in use by service '%s' (%s) as %s"
                .formatted(
                    number,
                    owned.service.name(),
                    owned.service.id(),
                    ServiceSpecs.host(other) ? "a host-published port" : "an ingress port"));
      }
    }
  }
}
