package io.meshd.daemon.tasks.process;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.ipam.AddressPool;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Objects;
import java.util.OptionalInt;

/**
 * Assigns addresses on this node's bridges to tasks, one after the other. The tasks say which
 * addresses are in use; the position of the search is kept on disk.
 */
final class BridgeAddresses {
  private final Path file;
  private final NodeBridges.Subnets subnets;

  private record Next(@JsonProperty("local") long local, @JsonProperty("gateway") long gateway) {}

  BridgeAddresses(Path file, NodeBridges.Subnets subnets) {
    this.file = file;
    this.subnets = subnets;
  }

  /**
   * Returns the next free address.
   *
   * @param gateway whether on the gateway bridge, else on the local bridge
   * @param inUse addresses of all tasks, on either bridge
   * @throws IOException in words when the subnet is exhausted
   */
  String allocate(boolean gateway, Collection<String> inUse) throws IOException {
    Next next =
        Objects.requireNonNullElse(DurableFiles.readOrSetAside(file, Next.class), new Next(0, 0));
    String subnet = gateway ? subnets.gateway() : subnets.local();
    Cidr cidr = Cidr.parse(subnet);
    AddressPool pool = new AddressPool(cidr, null, gateway ? next.gateway() : next.local());
    pool.reserve(Ipv4.parse(NodeBridges.gatewayOf(subnet)));
    for (String used : inUse) {
      int address = Ipv4.parse(used);
      if (cidr.contains(address)) {
        pool.reserve(address);
      }
    }
    OptionalInt found = pool.allocate();
    if (found.isEmpty()) {
      throw new IOException("no free address on this node's bridge " + subnet);
    }
    DurableFiles.write(
        file,
        Json.bytes(
            gateway ? new Next(next.local(), pool.next()) : new Next(pool.next(), next.gateway())));
    return Ipv4.format(found.getAsInt());
  }
}
