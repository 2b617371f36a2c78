package io.meshd.daemon;

import io.meshd.daemon.config.AdvertiseAddress;
import io.meshd.daemon.config.MeshdConfig;
import io.meshd.daemon.docker.engine.Engine;
import io.meshd.daemon.host.linux.PortConflict;
import io.meshd.daemon.host.linux.SocketKeeper;
import io.meshd.daemon.membership.ManagerMember;
import io.meshd.daemon.membership.NodeContext;
import io.meshd.daemon.reconcile.ForwardingCompiler;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathTiming;
import io.meshd.dataplane.loop.LoopDataplane;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's data plane, opened before everything else. After a restart of the daemon, frames wait in
 * the sockets and are first forwarded by the state on disk, before a manager is found; the
 * reconciler's first pass, a second later, applies what changed meanwhile. After a silence so long
 * that the managers may have replaced this node's tasks, nothing is forwarded before that pass: two
 * tasks would answer for one slot.
 *
 * @param keeper holds the sockets that outlive this process
 * @param localAddress the address of this machine from which VXLAN is sent
 */
record Forwarding(SocketKeeper keeper, Dataplane dataplane, String localAddress)
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Forwarding.class);

  /**
   * @throws IOException in one sentence: the port is taken, or the address is not this node's
   */
  static Forwarding open(MeshdConfig config, NodeContext context) throws IOException {
    NodeIdentity identity = context.identity();
    SocketKeeper keeper = SocketKeeper.open(config.runDir().resolve("sockets.json"));
    // Read in parallel: loading the classes of the cache and of the data plane takes time.
    CompletableFuture<ClusterState> last =
        keeper.isSuccessor(ManagerMember.NODE_GRACE)
            ? CompletableFuture.supplyAsync(context.cache()::load)
            : CompletableFuture.completedFuture(ClusterState.empty());
    String local =
        identity.translated() ? AdvertiseAddress.behind(identity.vtep()) : identity.vtep();
    if (!local.equals(identity.vtep())) {
      LOG.info(
          "data path address {} is behind NAT: receiving VXLAN on local address {}",
          identity.vtep(),
          local);
    }
    Dataplane dataplane;
    try {
      dataplane =
          openDataplane(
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
                  config.flowCache() == MeshdConfig.FlowCache.KERNEL
                      ? DataplaneConfig.FLOW_CACHE_LEASE
                      : Duration.ZERO,
                  DataplaneConfig.HOLD));
    } catch (IOException e) {
      String lost = AdvertiseAddress.explainLost(local);
      throw lost == null
          ? PortConflict.explain(e, identity.dataPathPort(), "swarm init --data-path-port", "udp")
          : new IOException(lost, e);
    }
    ClusterState state = last.join();
    if (state.version() > 0) {
      dataplane.apply(ForwardingCompiler.compile(state, identity.nodeId(), TaskRecord::reachable));
      LOG.info("forwarding resumed from the cached cluster state, version {}", state.version());
    }
    return new Forwarding(keeper, dataplane, local);
  }

  private static Dataplane openDataplane(MeshdConfig config, int port, DataplaneConfig settings)
      throws IOException {
    try {
      return LoopDataplane.open(settings);
    } catch (IOException e) {
      if (!PortConflict.isCauseOf(e)
          || !SwarmLeftovers.release(port, new Engine(config.dockerSocket(), config.socket()))) {
        throw e;
      }
      return LoopDataplane.open(settings);
    }
  }

  @Override
  public void close() {
    dataplane.close();
  }
}
