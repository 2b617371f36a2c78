package io.meshd.daemon.node;

import io.meshd.daemon.cluster.control.SelfDescription;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.cluster.watch.StateCache;
import io.meshd.daemon.cluster.watch.StateFiles;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ClusterRole;
import io.meshd.daemon.node.role.ControlListener;
import io.meshd.daemon.node.role.LeaveWarning;
import io.meshd.daemon.node.role.LockedRole;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.node.role.NodeContext;
import io.meshd.daemon.node.role.RoleFollower;
import io.meshd.daemon.node.role.WorkerRole;
import io.meshd.daemon.raft.AtomixLog;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeRole;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ControlAddress;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.tasks.container.MountedSockets;
import io.meshd.daemon.tasks.plugin.StandbyPlugin;
import io.meshd.dataplane.sys.thread.Failures;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether this node is in a cluster: opens and closes its {@link NodeForwarding} and its {@link
 * ActiveNode}. These changes, and those of {@link ClusterEntry} and {@link RoleChanges}, exclude
 * one another by the lock of this object.
 *
 * <pre>
 *   inactive --init, restore--> active             identity on disk = active after a restart
 *   active --restart without its address--> pending --the address appears--> active
 *   inactive --join--> pending --a manager responds--> active
 *   active, pending --leave--> inactive
 * </pre>
 */
final class NodeMembership implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeMembership.class);

  // moby daemon/cluster/errors.go and swarm.go
  private static final String IN_SWARM =
      "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and"
          + " join another one.";
  private static final String LOCKED_LEAVE =
      "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this"
          + " message.";
  private static final String PENDING_LEAVE =
      "This manager is waiting for its address. Leaving now erases its copy of the swarm's state,"
          + " which may be the only one, and the other managers keep counting it for their quorum."
          + " See \"meshctl info\" for how to move it, or use `--force` to ignore this message.";
  private static final String UNFINISHED_LEAVE =
      "cannot finish an interrupted swarm leave, so its tasks may still run: ";
  private static final String NOT_IN_SWARM = "This node is not part of a swarm";

  private final MeshdConfig config;
  private final IdentityStore identities;
  private final SelfDescription.Source description;
  private final ControlListener control;
  private final MountedSockets mountedSockets;
  private final StateListener stateListener;
  private final ClusterEntry entry;
  private final RoleChanges roleChanges;
  private final RoleFollower roles;
  private final StandbyPlugin standby;
  private volatile @Nullable NodeForwarding forwarding;
  private volatile @Nullable ActiveNode active;
  private volatile @Nullable AddressWait waiting;
  private volatile boolean shuttingDown;

  /** The membership that an earlier daemon was leaving when it crashed. Guarded by this. */
  private @Nullable NodeIdentity unfinishedLeave;

  /**
   * @param mountedSockets for tasks that mount the Docker Engine's
   * @param stateListener told every state that a membership brings
   */
  NodeMembership(
      MeshdConfig config,
      ControlListener control,
      MountedSockets mountedSockets,
      StandbyPlugin standby,
      SelfDescription.Source description,
      StateListener stateListener) {
    this.stateListener = stateListener;
    this.config = config;
    this.identities = new IdentityStore(config.dataDir());
    this.control = control;
    this.mountedSockets = mountedSockets;
    this.standby = standby;
    this.description = description;
    entry = new ClusterEntry(this, config, identities, control, description);
    roleChanges = new RoleChanges(this, identities, control);
    roles = roleChanges.follower();
  }

  ClusterEntry entry() {
    return entry;
  }

  RoleChanges roleChanges() {
    return roleChanges;
  }

  /** Null in no cluster. It exists earlier and longer than the active node. */
  @Nullable NodeForwarding forwarding() {
    return forwarding;
  }

  /** Continues the membership that is on disk, if there is one and the machine has its address. */
  synchronized void start() throws IOException, InterruptedException {
    NodeIdentity identity = identities.load();
    if (identity == null) {
      standby.open(NOT_IN_SWARM);
      findUnfinishedLeave();
    } else {
      resume(asWorkerWithoutLog(identity));
    }
  }

  /**
   * The daemon's start must not wait for it: tasks have a grace period, and Docker starts later.
   */
  private void findUnfinishedLeave() {
    try {
      unfinishedLeave = identities.unfinishedLeave();
    } catch (IOException e) {
      LOG.error("{}{}", UNFINISHED_LEAVE, e.getMessage());
    }
    if (unfinishedLeave != null) {
      Thread.ofVirtual()
          .name("leave")
          .start(() -> Failures.isolate("swarm leave", this::resumeLeave));
    }
  }

  private synchronized void resumeLeave() {
    if (unfinishedLeave == null) {
      return;
    }
    try {
      endUnstarted(unfinishedLeave);
    } catch (IOException e) {
      throw new ApiException(500, UNFINISHED_LEAVE + e.getMessage());
    }
    unfinishedLeave = null;
    LOG.info("finished the swarm leave that a crash had interrupted");
  }

  /** Continues the membership if the awaited address has appeared. */
  synchronized void checkAddress() throws IOException, InterruptedException {
    AddressWait wait = waiting;
    if (wait != null) {
      resume(wait.identity());
    }
  }

  private void resume(NodeIdentity identity) throws IOException, InterruptedException {
    AddressWait before = waiting;
    AddressWait wait =
        AddressWait.of(identity, listenAddress(identity.listenAddress()).getAddress());
    if (wait == null) {
      if (before != null) {
        LOG.info("no longer {}", before.reason());
      }
      activate(identity, this::member, NodeForwarding::abandon);
    } else if (before == null || !before.reason().equals(wait.reason())) {
      LOG.warn("{}", wait.message());
      standby.open(wait.reason());
    }
    waiting = wait;
  }

  /** What keeps the membership on disk from starting, or null. */
  @Nullable AddressWait waiting() {
    return waiting;
  }

  /**
   * A manager has no log if its promotion was not finished. It starts as a worker, which a manager
   * that was demoted meanwhile can be too, and {@link RoleFollower} promotes it.
   */
  private NodeIdentity asWorkerWithoutLog(NodeIdentity identity) {
    if (!identity.manager() || identity.locked() || AtomixLog.holds(logFolder())) {
      return identity;
    }
    LOG.warn("promotion to manager is incomplete (no Raft log): starting as a worker");
    return identity.withRole(NodeRole.WORKER);
  }

  /** Reads from the active node; null in no cluster, or where {@code part} gives null. */
  <T> @Nullable T ofActive(Function<ActiveNode, @Nullable T> part) {
    ActiveNode now = active;
    return now == null ? null : part.apply(now);
  }

  /** Starts a new membership; if that fails, nothing of it stays on the host. */
  void enter(NodeIdentity identity, ActiveNode.MemberFactory factory)
      throws IOException, InterruptedException {
    activate(identity, factory, failed -> failed.leave(() -> {}));
  }

  /** Opens forwarding, :2377 and membership in this order: a manager's log needs :2377. */
  private void activate(
      NodeIdentity identity, ActiveNode.MemberFactory factory, Consumer<NodeForwarding> undo)
      throws IOException, InterruptedException {
    NodeForwarding opened =
        new NodeForwarding(
            config,
            identity,
            () ->
                new StateCache(
                        files(),
                        identity.locked() ? null : identities.dataKeys(),
                        identity.nodeId())
                    .load());
    forwarding = opened;
    try {
      NodeContext context = context(identity);
      openControl(identity, context.credentials());
      StateListener rechecks = control.watch();
      roles.follow(identity.nodeId(), identity.role());
      StateListener onLook =
          state -> {
            roles.onState(state);
            rechecks.onState(state);
            stateListener.onState(state);
          };
      ActiveNode node = new ActiveNode(config, context, opened, mountedSockets, factory, onLook);
      active = node;
      if (shuttingDown) {
        prepareShutdown();
      }
      standby.close();
      node.start();
    } catch (IOException | InterruptedException | RuntimeException e) {
      control.close();
      forwarding = null;
      undo.accept(opened);
      throw e;
    }
  }

  private NodeContext context(NodeIdentity identity) throws IOException {
    return new NodeContext(
        identity,
        new NodeCredentials(identity, identities.roots(identity)),
        identities,
        description,
        files(),
        roles::want,
        roleChanges::reopenLater);
  }

  /** Opens :2377. A locked manager has no certificate and stays closed. */
  void openControl(NodeIdentity identity, NodeCredentials credentials) throws IOException {
    if (!identity.locked()) {
      control.open(
          listenAddress(identity.listenAddress()), credentials, () -> ofActive(ActiveNode::member));
    }
  }

  /** {@code chosen}: host:port of {@code --listen-addr}, or null. */
  InetSocketAddress listenAddress(@Nullable String chosen) {
    if (chosen == null) {
      return config.listenAddr();
    }
    ControlAddress address = ControlAddress.parse(chosen);
    return new InetSocketAddress(InetAddress.ofLiteral(address.ip()), address.port());
  }

  ClusterRole member(NodeContext context) throws IOException, InterruptedException {
    if (context.identity().locked()) {
      LOG.warn("this manager is locked; unlock it with \"meshctl swarm unlock\"");
      return new LockedRole(context);
    }
    return context.identity().manager()
        ? control.openManager(context, logFolder())
        : new WorkerRole(context);
  }

  Path logFolder() {
    return config.dataDir().resolve("raft");
  }

  StateFiles files() {
    return new StateFiles(config.dataDir(), config.runDir());
  }

  synchronized void leave(boolean force) throws IOException, InterruptedException {
    if (entry.cancelJoin()) {
      return;
    }
    AddressWait wait = waiting;
    if (wait != null) {
      if (wait.identity().manager() && !force) {
        throw new ApiException(503, PENDING_LEAVE);
      }
      endUnstarted(wait.identity());
      return;
    }
    ActiveNode now = requireActive();
    if (now.member() instanceof LockedRole && !force) {
      throw new ApiException(503, LOCKED_LEAVE);
    }
    if (now.member() instanceof ManagerRole manager && !force) {
      throw new ApiException(503, LeaveWarning.of(manager));
    }
    now.components().disconnectContainers(); // only a member can return their addresses
    end(now);
  }

  /** Ends the membership and deletes its files. */
  void end(ActiveNode now) throws IOException, InterruptedException {
    // The identity goes first: after a crash from here on, the next daemon finishes the leave.
    identities.beginLeave();
    active = null;
    forwarding = null;
    roles.follow("", NodeRole.WORKER);
    now.leave();
    control.close();
    finishLeaving();
  }

  /**
   * Ends a membership that has not started, and removes what earlier daemons made for it. Tells no
   * manager: this machine may be a clone of a node that works.
   */
  private void endUnstarted(NodeIdentity stored) throws IOException {
    NodeIdentity identity = AddressWait.onLoopback(stored);
    NodeForwarding opened = new NodeForwarding(config, identity, ClusterState::empty);
    try (NodeTasks left =
        new NodeTasks(
            config,
            identity.nodeId(),
            opened,
            mountedSockets,
            _ -> {},
            _ -> null,
            _ -> List.of())) {
      identities.beginLeave();
      waiting = null;
      opened.leave(left::leave);
    } catch (IOException | RuntimeException e) {
      opened.abandon();
      throw e;
    }
    finishLeaving();
  }

  private void finishLeaving() throws IOException {
    standby.open(NOT_IN_SWARM);
    DurableFiles.deleteFolder(logFolder());
    files().delete();
    identities.delete();
  }

  private void refuseWhileWaiting() {
    AddressWait wait = waiting;
    if (wait != null) {
      throw new ApiException(503, SwarmControl.PENDING + wait.message());
    }
  }

  ActiveNode requireActive() {
    refuseWhileWaiting();
    ActiveNode now = active;
    if (now == null) {
      throw new ApiException(503, NOT_IN_SWARM);
    }
    return now;
  }

  void requireInactive() {
    resumeLeave(); // or the old tasks would run on in the next swarm
    refuseWhileWaiting();
    if (active != null || entry.pendingJoin() != null) {
      throw new ApiException(503, IN_SWARM);
    }
  }

  /** From now on starts no task, and keeps new connections away from the tasks. Does not block. */
  void prepareShutdown() {
    shuttingDown = true;
    ActiveNode now = active;
    if (now != null) {
      now.components().reconciler().prepareShutdown();
    }
  }

  /** Starts nothing new and lets connections and calls finish; takes a second in a cluster. */
  synchronized void windDown(boolean succeeded) {
    ActiveNode now = active;
    if (now != null) {
      now.windDown(succeeded);
    }
  }

  /** Stops the node's work, and forwarding last; tasks and devices stay. */
  @Override
  public synchronized void close() {
    var _ = entry.cancelJoin();
    roles.close();
    unfinishedLeave = null;
    waiting = null;
    standby.close();
    ActiveNode now = active;
    active = null;
    if (now != null) {
      now.close();
    }
    NodeForwarding last = forwarding;
    forwarding = null;
    if (last != null) {
      last.close();
    }
  }
}
