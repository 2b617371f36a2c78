package io.meshd.daemon.node;

import io.meshd.api.Paths;
import io.meshd.daemon.host.firewall.DockerIpsecRules;
import io.meshd.daemon.host.link.VxlanDevice;
import io.meshd.daemon.host.socket.PortHolder;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the VXLAN port from a Docker Swarm that is gone. A dockerd that stops often leaves the
 * namespaces of its overlay networks mounted, and cleans up only when it uses these networks again.
 * It then deletes the same devices, so the Swarm can still be resumed.
 */
final class StaleDockerOverlays {
  private static final Logger LOG = LoggerFactory.getLogger(StaleDockerOverlays.class);

  /** Every node of a running Docker Swarm listens here. */
  private static final int SWARM_GOSSIP_PORT = 7946;

  private StaleDockerOverlays() {}

  /**
   * Deletes Docker's VXLAN devices on a port with their firewall rules, if the Engine says that it
   * is in no Swarm.
   *
   * @return whether there were any
   */
  static boolean release(int port, Engine engine) throws IOException {
    List<VxlanDevice> devices =
        VxlanDevice.holding(port).stream().filter(VxlanDevice::isOfDockerSwarm).toList();
    if (devices.isEmpty() || mayBeInSwarm(engine)) {
      return false;
    }
    for (VxlanDevice device : devices) {
      DockerIpsecRules.delete(port, device.vni());
      device.delete();
      LOG.info("deleted {}, which a former Docker Swarm left on port {}/udp", device, port);
    }
    return true;
  }

  private static boolean mayBeInSwarm(Engine engine) {
    // The machine may have a second dockerd, which meshd does not know.
    if (PortHolder.serving("tcp", null, SWARM_GOSSIP_PORT)
        .filter(holder -> holder.name().equals("dockerd"))
        .isPresent()) {
      return true;
    }
    try {
      return !engine.document(Paths.INFO).at("/Swarm/LocalNodeState").asText().equals("inactive");
    } catch (IOException | ApiException _) {
      return true;
    }
  }
}
