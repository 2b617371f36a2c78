package io.meshd.daemon.state;

import java.util.List;

/**
 * The part of an adopted network that its Docker Swarm decides: the Swarm allocates the addresses
 * and has the services.
 *
 * @param id the network's ID in the Swarm
 * @param services services with a virtual IP on the network, sorted by ID
 */
public record AdoptedNetwork(String id, List<Service> services) {

  /**
   * A service of that Swarm.
   *
   * @param virtualIp address without prefix length
   * @param backends sorted addresses of running tasks that are to keep running
   * @param draining sorted addresses of running tasks that are to end
   */
  public record Service(
      String id, String name, String virtualIp, List<String> backends, List<String> draining) {}
}
