package io.meshd.daemon;

import io.meshd.api.Swarm;
import io.meshd.daemon.backup.Backup;
import io.meshd.daemon.command.Ids;
import io.meshd.daemon.command.Proposer;
import io.meshd.daemon.command.RaftProposer;
import io.meshd.daemon.config.AdvertiseAddress;
import io.meshd.daemon.config.MeshdConfig;
import io.meshd.daemon.control.Managers;
import io.meshd.daemon.control.OpenProblems;
import io.meshd.daemon.control.SelfDescription;
import io.meshd.daemon.control.SwarmControl;
import io.meshd.daemon.control.join.ClusterBootstrap;
import io.meshd.daemon.control.join.JoinClient;
import io.meshd.daemon.control.watch.StateFiles;
import io.meshd.daemon.docker.containers.SwarmSocket;
import io.meshd.daemon.docker.plugin.StandbyPlugin;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.membership.ClusterMember;
import io.meshd.daemon.membership.ControlListener;
import io.meshd.daemon.membership.LeaveWarning;
import io.meshd.daemon.membership.LockedMember;
import io.meshd.daemon.membership.ManagerMember;
import io.meshd.daemon.membership.MembershipRequests;
import io.meshd.daemon.membership.NodeContext;
import io.meshd.daemon.membership.RestoreRequest;
import io.meshd.daemon.membership.RoleCertificate;
import io.meshd.daemon.membership.RoleFollower;
import io.meshd.daemon.membership.WorkerMember;
import io.meshd.daemon.raft.AtomixLog;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.security.NodeRole;
import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Command;
import io.meshd.daemon.state.ControlAddress;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.StateListener;
import io.meshd.dataplane.sys.Supervisor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes this node into a cluster, out of it, and from one role to another.
 *
 * <pre>
 *   inactive --init, restore--> manager       identity on disk = active after a restart
 *   inactive --join--> worker or manager
 *   worker --promoted--> manager --demoted--> worker       while the node's work goes on
 *   manager with autolock --restart--> locked --unlock--> manager
 *   manager --init --force-new-cluster--> manager, the only one
 *   active --restart without its address--> pending --the address appears--> active
 *   active, pending --leave--> inactive
 * </pre>
 *
 * <p>Longer than other files: these changes exclude one another by the lock of this object.
 */
final class NodeMembership implements SwarmControl, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeMembership.class);

  // moby daemon/cluster/errors.go and swarm.go
  private static final String IN_SWARM =
      "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and"
          + " join another one.";
  private static final String NO_MANAGER =
      "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster"
          + " state. Please run this command on a manager node or promote the current node to a"
          + " manager.";
  private static final String LOCKED_LEAVE =
      "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this"
          + " message.";
  private static final String PENDING_LEAVE =
      "This manager is waiting for its address. Leaving now erases its copy of the swarm's state,"
          + " which may be the only one, and the other managers keep counting it for their quorum."
          + " See \"meshctl info\" for how to move it, or use `--force` to ignore this message.";
  private static final String NOT_IN_SWARM = "This node is not part of a swarm";

  private static final Duration REOPEN_PAUSE = Duration.ofSeconds(1);

  private final MeshdConfig config;
  private final IdentityStore identities;
  private final Ids ids = Ids.random();
  private final SelfDescription.Source description;
  private final ControlListener control;
  private final SwarmSocket swarmSocket;
  private final StateListener stateListener;
  private final RoleFollower roles = new RoleFollower(this::changeRole);
  private final StandbyPlugin standby;
  private volatile @Nullable ActiveNode active;
  private volatile @Nullable AddressWait waiting;
  private volatile boolean shuttingDown;

  /**
   * @param swarmSocket for tasks that mount the Docker Engine's
   * @param stateListener told every state that a membership brings
   */
  NodeMembership(
      MeshdConfig config,
      ControlListener control,
      SwarmSocket swarmSocket,
      StandbyPlugin standby,
      SelfDescription.Source description,
      StateListener stateListener) {
    this.stateListener = stateListener;
    this.config = config;
    this.identities = new IdentityStore(config.dataDir());
    this.control = control;
    this.swarmSocket = swarmSocket;
    this.standby = standby;
    this.description = description;
  }

  /** Continues the membership that is on disk, if there is one and the machine has its address. */
  synchronized void start() throws IOException, InterruptedException {
    NodeIdentity identity = identities.load();
    if (identity == null) {
      standby.open(NOT_IN_SWARM);
    } else {
      resume(asWorkerWithoutLog(identity));
    }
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
      activate(identity, this::member);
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

  /** Opens data plane, :2377 and membership in this order: a manager's log needs :2377. */
  private void activate(NodeIdentity identity, ActiveNode.MemberFactory factory)
      throws IOException, InterruptedException {
    NodeContext context = context(identity);
    Forwarding forwarding = Forwarding.open(config, context);
    try {
      openControl(context.identity(), context.credentials());
    } catch (IOException | RuntimeException e) {
      forwarding.close();
      throw e;
    }
    StateListener rechecks = control.watch();
    try {
      roles.follow(identity.nodeId(), identity.role());
      StateListener onLook =
          state -> {
            roles.onState(state);
            rechecks.onState(state);
            stateListener.onState(state);
          };
      ActiveNode node = new ActiveNode(config, context, forwarding, swarmSocket, factory, onLook);
      active = node;
      if (shuttingDown) {
        prepareShutdown();
      }
      standby.close();
      node.start();
    } catch (IOException | InterruptedException | RuntimeException e) {
      control.close();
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
        this::reopenLater);
  }

  /** Opens :2377. A locked manager has no certificate and stays closed. */
  private void openControl(NodeIdentity identity, NodeCredentials credentials) throws IOException {
    if (!identity.locked()) {
      control.open(
          listenAddress(identity.listenAddress()), credentials, () -> ofActive(ActiveNode::member));
    }
  }

  /** {@code chosen}: host:port of {@code --listen-addr}, or null. */
  private InetSocketAddress listenAddress(@Nullable String chosen) {
    if (chosen == null) {
      return config.listenAddr();
    }
    ControlAddress address = ControlAddress.parse(chosen);
    return new InetSocketAddress(InetAddress.ofLiteral(address.ip()), address.port());
  }

  private ClusterMember member(NodeContext context) throws IOException, InterruptedException {
    if (context.identity().locked()) {
      LOG.warn("this manager is locked; unlock it with \"meshctl swarm unlock\"");
      return new LockedMember(context);
    }
    return context.identity().manager()
        ? control.openManager(context, logFolder())
        : new WorkerMember(context);
  }

  private Path logFolder() {
    return config.dataDir().resolve("raft");
  }

  private StateFiles files() {
    return new StateFiles(config.dataDir(), config.runDir());
  }

  @Override
  public synchronized String init(Swarm.InitRequest request) {
    if (Boolean.TRUE.equals(request.forceNewCluster())) {
      NodeIdentity own = requireActive().member().identity();
      MembershipRequests.requireListening(request.listenAddr(), listenAddress(own.listenAddress()));
      MembershipRequests.requireKept(request, own.controlAddress(), own.vtep(), own.dataPathPort());
      return withApiErrors(this::forceNewCluster);
    }
    requireInactive();
    String listen =
        MembershipRequests.otherListenAddress(request.listenAddr(), config.listenAddr());
    int port = listenAddress(listen).getPort();
    ClusterBootstrap bootstrap =
        ClusterBootstrap.of(MembershipRequests.plan(request, description.read(), port), ids);
    NodeIdentity identity = located(bootstrap.identity()).withListenAddress(listen);
    List<Command> entries = new ArrayList<>(List.of(bootstrap.init(), bootstrap.node()));
    UnlockKey lock = Boolean.TRUE.equals(request.autoLockManagers()) ? UnlockKey.drawn() : null;
    if (lock != null) {
      entries.add(new Command.SetUnlockKey(bootstrap.init().at(), lock.toString()));
    }
    return withApiErrors(() -> startFirstManager(identity, lock, entries, "created"));
  }

  /** Notes in a new identity whether the node has its address only by translation. */
  private static NodeIdentity located(NodeIdentity identity) {
    return identity.withTranslated(!AdvertiseAddress.isHere(identity.vtep()));
  }

  /** Deletes the files of an earlier membership. */
  private void deleteOldFiles() throws IOException {
    identities.begin();
    DurableFiles.deleteFolder(logFolder());
    files().delete();
  }

  /**
   * Starts the first manager of a cluster. Saves the identity last: after a crash before that, the
   * log on disk belongs to no node and is deleted by the next membership.
   */
  private String startFirstManager(
      NodeIdentity identity, @Nullable UnlockKey lock, List<Command> entries, String verb)
      throws IOException, InterruptedException {
    requireFreePorts(identity.listenAddress());
    deleteOldFiles();
    var _ = identities.lock(lock);
    activate(
        identity,
        context -> {
          ManagerMember member = control.openFirstManager(context, logFolder());
          if (member.write(entries) instanceof Outcome.Refused refused) {
            member.close();
            DurableFiles.deleteFolder(logFolder());
            throw new ApiException(refused.reason().httpStatus(), refused.message());
          }
          return member;
        });
    ActiveNode now = requireActive();
    try {
      identities.save(identity.withManagers(now.member().managers()));
    } catch (IOException e) {
      end(now); // otherwise the node would forget its cluster at the next start
      throw e;
    }
    LOG.info("node {} {} cluster {}", identity.nodeId(), verb, identity.clusterId());
    return identity.nodeId();
  }

  /**
   * Checks that no other program, such as a Docker Swarm on this machine, has the ports for control
   * and gossip. This comes before a join: if the node could not start after it, the managers would
   * list a node that is down.
   */
  private void requireFreePorts(@Nullable String listen) throws IOException {
    ControlListener.requireFree(listenAddress(listen));
    ControlListener.requireFree(new InetSocketAddress(config.gossipPort()));
  }

  /**
   * Makes this node the only manager, with the state that it has: for a cluster whose other
   * managers are lost. Those that return become workers.
   */
  private String forceNewCluster() throws IOException, InterruptedException {
    ActiveNode now = requireActive();
    NodeIdentity identity = now.member().identity();
    if (!(now.member() instanceof ManagerMember before)) {
      throw noManager(now);
    }
    if (!before.halted().isEmpty()) {
      throw new IOException(before.halted());
    }
    AtomicReference<@Nullable String> failure = new AtomicReference<>();
    now.reopen(
        context -> {
          try {
            var _ = AtomixLog.forceAlone(logFolder(), identities.dataKeys());
          } catch (IOException e) {
            failure.set(e.getMessage());
            return control.openManager(context, logFolder());
          }
          ManagerMember alone = control.openManager(context, logFolder());
          Command takeOver = new Command.TakeOver(Instant.now().toString(), identity.nodeId());
          if (alone.write(List.of(takeOver)) instanceof Outcome.Refused refused) {
            failure.set(refused.message());
          }
          return alone;
        });
    String why = failure.get();
    if (why != null) {
      throw new IOException(why);
    }
    LOG.warn("node {} is now the only manager", identity.nodeId());
    return identity.nodeId();
  }

  @Override
  public byte[] backup(boolean locked) {
    ActiveNode now = requireActive();
    if (!(now.member() instanceof ManagerMember manager)) {
      throw noManager(now);
    }
    try {
      return manager.backup().toFile(locked);
    } catch (IOException e) {
      throw new ApiException(503, String.valueOf(e.getMessage()));
    }
  }

  @Override
  public synchronized String restore(
      byte[] file, @Nullable String advertiseAddr, @Nullable String unlockKey) {
    requireInactive();
    Backup backup =
        RestoreRequest.read(file, advertiseAddr, unlockKey, config.listenAddr().getPort());
    String listen =
        MembershipRequests.restoredListenAddress(
            backup.head().controlAddress(), config.listenAddr());
    return withApiErrors(
        () ->
            startFirstManager(
                located(backup.identity()).withListenAddress(listen),
                backup.unlockKey(),
                RestoreRequest.commands(backup),
                "restored"));
  }

  @Override
  public synchronized List<String> join(Swarm.JoinRequest request) {
    requireInactive();
    String listen =
        MembershipRequests.otherListenAddress(request.listenAddr(), config.listenAddr());
    int port = listenAddress(listen).getPort();
    JoinClient.Applicant applicant =
        MembershipRequests.applicant(request, description.read(), port);
    return withApiErrors(
        () -> {
          requireFreePorts(listen);
          JoinClient.Joined joined =
              JoinClient.join(MembershipRequests.managers(request), request.joinToken(), applicant);
          NodeIdentity identity = located(joined.identity()).withListenAddress(listen);
          deleteOldFiles();
          // Saved before the log counts on this node's vote, which has to return after a crash.
          identities.save(identity);
          try {
            activate(identity, this::member);
          } catch (IOException | InterruptedException | RuntimeException e) {
            identities.delete();
            throw e;
          }
          LOG.info("node {} joined cluster {}", identity.nodeId(), identity.clusterId());
          return MembershipRequests.warnings(
              request, identity.advertiseAddress(), joined.seenAddress());
        });
  }

  @Override
  public synchronized void unlock(String key) {
    ActiveNode now = requireActive();
    if (!(now.member() instanceof LockedMember locked)) {
      throw now.member() instanceof ManagerMember
          ? new ApiException(409, "swarm is not locked")
          : noManager(now);
    }
    UnlockKey given = MembershipRequests.unlockKey(key);
    var _ =
        withApiErrors(
            () -> {
              NodeIdentity identity = identities.unlock(given);
              PrivateKey own = identity == null ? null : identity.key();
              if (identity == null || own == null) {
                throw new ApiException(401, "swarm could not be unlocked: invalid key provided");
              }
              locked.credentials().renew(own, identity.certificate());
              openControl(identity, locked.credentials());
              try {
                now.reopenAs(identity, this::member);
              } catch (IOException | InterruptedException | RuntimeException e) {
                control.close();
                throw e;
              }
              LOG.info("node {} is unlocked", identity.nodeId());
              return "";
            });
  }

  private static ApiException noManager(ActiveNode now) {
    return new ApiException(
        503, now.member() instanceof LockedMember ? SwarmControl.LOCKED : NO_MANAGER);
  }

  @Override
  public synchronized void leave(boolean force) {
    AddressWait wait = waiting;
    if (wait != null) {
      if (wait.identity().manager() && !force) {
        throw new ApiException(503, PENDING_LEAVE);
      }
      withApiErrors(
          () -> {
            end(wait);
            return "";
          });
      return;
    }
    ActiveNode now = requireActive();
    if (now.member() instanceof LockedMember && !force) {
      throw new ApiException(503, LOCKED_LEAVE);
    }
    if (now.member() instanceof ManagerMember manager && !force) {
      throw new ApiException(503, LeaveWarning.of(manager));
    }
    withApiErrors(
        () -> {
          end(now);
          return "";
        });
  }

  /** Ends the membership and deletes its files. */
  private void end(ActiveNode now) throws IOException, InterruptedException {
    // The identity goes first: after a crash from here on, the node is in no cluster.
    identities.delete();
    active = null;
    roles.follow("", NodeRole.WORKER);
    now.leave();
    control.close();
    finishLeaving();
  }

  /**
   * Ends a membership that has not started, and removes what earlier daemons made for it. Tells no
   * manager: this machine may be a clone of a node that works.
   */
  private void end(AddressWait wait) throws IOException {
    NodeIdentity identity = wait.onLoopback();
    try (NodeComponents left =
        new NodeComponents(
            config,
            identity,
            Forwarding.open(config, context(identity)),
            swarmSocket,
            _ -> {},
            _ -> null,
            _ -> List.of())) {
      identities.delete();
      waiting = null;
      try {
        left.leave();
      } catch (LinuxException e) {
        LOG.warn("left the swarm, but cleanup was incomplete: {}", e.getMessage());
      }
    }
    finishLeaving();
  }

  private void finishLeaving() throws IOException {
    standby.open(NOT_IN_SWARM);
    DurableFiles.deleteFolder(logFolder());
    files().delete();
  }

  /**
   * Changes this node's role to the one that the cluster's state gives it.
   *
   * @throws IOException in words when that is not possible yet; {@link RoleFollower} tries again
   */
  private synchronized void changeRole(NodeRole role) throws IOException, InterruptedException {
    ActiveNode now = active;
    if (now == null) {
      return;
    }
    ClusterMember before = now.member();
    if (before.identity().role() == role) {
      roles.follow(before.identity().nodeId(), role);
      return;
    }
    if (before instanceof ManagerMember manager) {
      manager.awaitRemoved();
    }
    NodeIdentity identity = RoleCertificate.ask(before);
    NodeRole given = identity.role();
    if (given == before.identity().role() && !(before instanceof ManagerMember m && m.removed())) {
      throw new IOException("the managers did not issue a certificate for the new role");
    }
    if (before instanceof ManagerMember) {
      // If it was promoted again before the demotion took effect, it joins the log as any worker.
      identity = identity.withRole(NodeRole.WORKER);
    }
    // Saved before the change: after a crash from here on, the node starts in its new role.
    identities.save(identity);
    if (before instanceof ManagerMember) {
      now.reopenAs(
          identity,
          context -> {
            DurableFiles.deleteFolder(logFolder());
            return member(context);
          });
    } else {
      // A log that is here was left by an earlier time as a manager.
      DurableFiles.deleteFolder(logFolder());
      now.become(identity, this::member);
    }
    roles.follow(identity.nodeId(), identity.role());
    LOG.info("node {} is now a {}", identity.nodeId(), identity.role().word());
  }

  private void reopenLater() {
    Thread.ofVirtual().name("log-reopen").start(Supervisor.restarting(this::reopen));
  }

  /** Tries until the log opens: the disk may be full for a while. */
  private void reopen() {
    OpenProblems problems = new OpenProblems();
    try {
      for (boolean done = false; !done; ) {
        Thread.sleep(REOPEN_PAUSE);
        done = tryReopen(problems);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean tryReopen(OpenProblems problems) throws InterruptedException {
    ActiveNode now = active;
    if (now == null) {
      return true;
    }
    try {
      now.reopen(this::member);
      if (problems.end()) {
        LOG.info("reopened the Raft log");
      }
      return true;
    } catch (IOException e) {
      String problem = String.valueOf(e.getMessage());
      if (problems.isNew("log", problem)) {
        LOG.error("cannot open the Raft log: {}", problem);
      }
      return false;
    }
  }

  private void refuseWhileWaiting() {
    AddressWait wait = waiting;
    if (wait != null) {
      throw new ApiException(503, PENDING + wait.message());
    }
  }

  private ActiveNode requireActive() {
    refuseWhileWaiting();
    ActiveNode now = active;
    if (now == null) {
      throw new ApiException(503, NOT_IN_SWARM);
    }
    return now;
  }

  private void requireInactive() {
    refuseWhileWaiting();
    if (active != null) {
      throw new ApiException(503, IN_SWARM);
    }
  }

  /** Runs a step and answers its failure to the API's caller, in words. */
  private static <T> T withApiErrors(Step<T> step) {
    try {
      return step.run();
    } catch (IOException e) {
      throw new ApiException(500, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ApiException(503, "interrupted");
    }
  }

  @FunctionalInterface
  private interface Step<T> {
    T run() throws IOException, InterruptedException;
  }

  /** Forwards a call to the leader. */
  void forward(Exchange exchange) throws InterruptedException {
    ClusterMember member = ofActive(ActiveNode::member);
    if (member == null) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    member.forwarder().forward(exchange);
  }

  @Override
  public Membership membership() {
    AddressWait wait = waiting;
    if (wait != null) {
      return wait.membership();
    }
    ClusterMember member = ofActive(ActiveNode::member);
    if (member == null) {
      return new Membership("inactive", "", "", false, "", "", List.of());
    }
    NodeIdentity identity = member.identity();
    return new Membership(
        identity.locked() ? "locked" : "active",
        identity.nodeId(),
        identity.advertiseAddress(),
        identity.manager(),
        identity.clusterId(),
        member.error(),
        member.managers());
  }

  @Override
  public List<String> warnings() {
    return AddressWait.ofOptionalServers(config);
  }

  @Override
  public void catchUp() {
    if (ofActive(ActiveNode::member) instanceof ManagerMember manager && manager.hasLeader()) {
      manager.catchUp();
    }
  }

  @Override
  public ClusterState state() {
    ClusterState state = ofActive(node -> node.member().state());
    return state == null ? ClusterState.empty() : state;
  }

  @Override
  public @Nullable Proposer proposer() {
    return ofActive(node -> node.member().proposer());
  }

  @Override
  public @Nullable String leaderAddress() {
    return ofActive(node -> node.member().leaderAddress());
  }

  @Override
  public Map<String, String> schedulingProblems() {
    return ofActive(ActiveNode::member) instanceof ManagerMember manager
        ? manager.schedulingProblems()
        : Map.of();
  }

  @Override
  public @Nullable Managers managers() {
    return ofActive(node -> node.member().managersSeen());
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

  /** Stops the node's work; tasks and devices stay. */
  @Override
  public synchronized void close() {
    roles.close();
    waiting = null;
    standby.close();
    ActiveNode now = active;
    active = null;
    if (now != null) {
      now.close();
    }
  }
}
