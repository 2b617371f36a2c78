package io.meshd.daemon.node;

import io.meshd.daemon.host.socket.PortConflict;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.node.config.AdvertiseAddress;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathTiming;
import io.meshd.dataplane.loop.LoopDataplane;
import java.io.Closeable;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.SocketException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens a node's data plane, and explains why that fails. */
final class NodeDataplane {
  private static final Logger LOG = LoggerFactory.getLogger(NodeDataplane.class);

  private NodeDataplane() {}

  /** The address of this machine from which VXLAN is sent. */
  static String localAddress(NodeIdentity identity) throws IOException {
    String local =
        identity.translated() ? AdvertiseAddress.behind(identity.vtep()) : identity.vtep();
    if (!local.equals(identity.vtep())) {
      LOG.info(
          "data path address {} is behind NAT: receiving VXLAN on local address {}",
          identity.vtep(),
          local);
    }
    return local;
  }

  /**
   * @throws IOException in one sentence: the port is taken, or the address is not this node's
   */
  static Dataplane open(
      MeshdConfig config, boolean kernel, NodeIdentity identity, String local, SocketKeeper keeper)
      throws IOException {
    try {
      return openDataplane(
          config,
          identity.dataPathPort(),
          new DataplaneConfig(
              IpAddress.parse(identity.vtep()),
              IpAddress.parse(local),
              identity.dataPathPort(),
              config.dataLoops(),
              config.runDir().resolve("flows"),
              DataplaneConfig.DEFAULT_FLOWS,
              PathTiming.DEFAULT,
              keeper,
              kernel ? DataplaneConfig.FLOW_CACHE_LEASE : Duration.ZERO,
              DataplaneConfig.HOLD,
              config.udpOffload() == MeshdConfig.UdpOffload.AUTO));
    } catch (IOException e) {
      String lost = AdvertiseAddress.explainLost(local);
      throw lost == null
          ? PortConflict.explain(e, identity.dataPathPort(), "swarm init --data-path-port", "udp")
          : new IOException(lost, e);
    }
  }

  /**
   * Holds the gossip port until the result is closed, if the data plane could take it as one of its
   * source ports. A port that another program has is reported when gossip binds it.
   */
  static Closeable reserve(int gossipPort) {
    if (gossipPort < DataplaneConfig.LOWEST_SOURCE_PORT) {
      return () -> {};
    }
    try {
      return new DatagramSocket(gossipPort);
    } catch (SocketException _) {
      return () -> {};
    }
  }

  private static Dataplane openDataplane(MeshdConfig config, int port, DataplaneConfig settings)
      throws IOException {
    try {
      return LoopDataplane.open(settings);
    } catch (IOException e) {
      if (!PortConflict.isCauseOf(e)
          || !StaleDockerOverlays.release(
              port, new Engine(config.dockerSocket(), config.socket()))) {
        throw e;
      }
      return LoopDataplane.open(settings);
    }
  }
}
