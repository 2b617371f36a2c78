package io.meshd.daemon.node.role;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.ManagerAddresses;
import io.meshd.daemon.cluster.control.RemoteReports;
import io.meshd.daemon.cluster.control.SelfDescription;
import io.meshd.daemon.cluster.watch.StateCache;
import io.meshd.daemon.cluster.watch.StateFiles;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.raft.DamagedLogs;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ControlAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the role that an identity names, and knows where a role listens and keeps its files. */
public record RoleOpener(
    MeshdConfig config,
    IdentityStore identities,
    ControlListener control,
    SelfDescription.Source description) {
  private static final Logger LOG = LoggerFactory.getLogger(RoleOpener.class);

  /**
   * The identity on disk, or null. A manager has no Raft log if its promotion was not finished. It
   * starts as a worker, which a manager that was demoted meanwhile can be too, and {@link
   * RoleFollower} promotes it.
   */
  public @Nullable NodeIdentity storedIdentity() throws IOException {
    NodeIdentity identity = identities.load();
    if (identity == null
        || !identity.manager()
        || identity.locked()
        || ManagersLog.existsIn(logDirectory())) {
      return identity;
    }
    LOG.warn("promotion to manager is incomplete (no Raft log): starting as a worker");
    return identity.withRole(NodeRole.WORKER);
  }

  /** Opens :2377. A locked manager has no certificate and stays closed. */
  public void listen(NodeIdentity identity, NodeCredentials credentials) throws IOException {
    if (!identity.locked()) {
      control.open(listenAddress(identity.listenAddress()), credentials);
    }
  }

  /** {@code chosen}: host:port of {@code --listen-addr}, or null. */
  public InetSocketAddress listenAddress(@Nullable String chosen) {
    if (chosen == null) {
      return config.listenAddr();
    }
    ControlAddress address = ControlAddress.parse(chosen);
    return new InetSocketAddress(InetAddress.ofLiteral(address.ip()), address.port());
  }

  public ClusterRole open(NodeContext context) throws IOException, InterruptedException {
    if (context.identity().locked()) {
      LOG.warn("this manager is locked; unlock it with \"meshctl swarm unlock\"");
      return new LockedRole(context);
    }
    return context.identity().manager()
        ? control.openManager(context, logDirectory())
        : new WorkerRole(context);
  }

  /** Tells the managers that a node which they have admitted is gone, or it would get tasks. */
  public void announceFailedJoin(NodeIdentity identity) {
    try (ClusterClient client = ClusterClient.ofManagers(new NodeCredentials(identity))) {
      ManagerAddresses managers = new ManagerAddresses(identity.managers(), _ -> {});
      ClusterRole.sendOrLog(new RemoteReports(managers, client)::leave, "the join has failed");
    }
  }

  public Path logDirectory() {
    return config.dataDir().resolve("raft");
  }

  public StateFiles files() {
    return new StateFiles(config.dataDir(), config.runDir());
  }

  /** Opens the cache of the last state; a locked node has no keys to read it with. */
  public StateCache cache(NodeIdentity identity) {
    return new StateCache(
        files(), identity.locked() ? null : identities.dataKeys(), identity.nodeId());
  }

  /** Deletes the corrupt logs too: they have the cluster's secrets. */
  public void deleteLog() throws IOException {
    DurableFiles.deleteFolder(logDirectory());
    DamagedLogs.delete(logDirectory(), /* kept= */ 0);
  }

  /** Deletes the Raft log and the cached state. */
  public void deleteState() throws IOException {
    deleteLog();
    files().delete();
  }
}
