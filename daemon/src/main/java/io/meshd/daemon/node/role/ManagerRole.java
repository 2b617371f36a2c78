package io.meshd.daemon.node.role;

import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.daemon.cluster.backup.Backup;
import io.meshd.daemon.cluster.certs.ManagerLock;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.AssignmentSigner;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.Heartbeat;
import io.meshd.daemon.cluster.control.LeaderForwarder;
import io.meshd.daemon.cluster.control.ManagerAddresses;
import io.meshd.daemon.cluster.control.Managers;
import io.meshd.daemon.cluster.control.OwnAddress;
import io.meshd.daemon.cluster.control.RemoteReports;
import io.meshd.daemon.cluster.control.TaskReportHandler;
import io.meshd.daemon.cluster.history.HistoryConflict;
import io.meshd.daemon.cluster.history.Rival;
import io.meshd.daemon.cluster.history.VersionSkips;
import io.meshd.daemon.cluster.watch.StateFeed;
import io.meshd.daemon.host.disk.DiskProbe;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.observe.metrics.MetricsSnapshot;
import io.meshd.daemon.raft.RaftTransport;
import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.raft.Strain;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.StateMachine;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A manager: takes part in the log and applies it to the state. While it leads, it also has the
 * {@link LeaderDuties}. While another manager leads, it reports and forwards calls there, as a
 * worker does.
 */
public final class ManagerRole extends ClusterRole {
  private static final Logger LOG = LoggerFactory.getLogger(ManagerRole.class);

  /** Silence after which traffic avoids a node that gossip suspects. */
  public static final Duration NODE_GRACE = Duration.ofSeconds(3);

  /** After so long without the other managers, the node works with the state on disk. */
  private static final Duration ALONE_LIMIT = Duration.ofSeconds(10);

  private final StateMachine machine = new StateMachine();
  private final AssignmentSigner signer = new AssignmentSigner(machine::state);
  private final StateRelay states;
  private final ManagersLog managersLog;
  private final ReplicatedLog log;
  private final RaftProposer proposer;
  private final ControlRoutes controlRoutes;
  private final ClusterClient client;
  private final ManagerAddresses managers;
  private final RemoteReports remote;
  private final TaskReportHandler reportHandler;
  private final Heartbeat heartbeat;
  private final LeaderForwarder forwarder;
  private final ManagerExit exit;
  private final ManagerLock lock;
  private final DiskProbe disk;
  private final FallbackWatch fallback;
  private final VersionSkips skips;
  private final LeaderDuties duties;
  private final ManagerHistory history;
  private volatile String halted = "";
  private volatile boolean closed;

  /**
   * Opens the log. Returns when the log takes part or, after a restart without the other managers,
   * when it is ready to.
   *
   * @throws IOException in one sentence when the log is damaged, or cannot be joined
   */
  ManagerRole(NodeContext context, ManagersLog.Source source)
      throws IOException, InterruptedException {
    super(context);
    try {
      states = parts.add(new StateRelay(context.cache()));
      client = parts.add(ClusterClient.ofManagers(credentials()));
      managers = new ManagerAddresses(identity().managers(), context::keepManagers);
      managers.learn(states.state());
      remote = new RemoteReports(managers, client);
      managersLog = parts.add(ManagersLog.open(source, context, machine, states, remote));
      log = managersLog.log();
      log.abstain(RoleProbe.FIRST_LIMIT);
      proposer = new RaftProposer(log, machine::state);
      skips = new VersionSkips(proposer);
      history = new ManagerHistory(this, log, proposer, managers, client, context.onRole());
      duties = new LeaderDuties(this, log, machine, proposer);
      new ManagerCertificate(context, log, machine, remote).follow(states, parts);
      lock = new ManagerLock(context.store());

      // This node as one of the cluster's.
      disk = new DiskProbe(context.files().dataDir());
      OwnAddress address = new OwnAddress(identity());
      Supplier<String> problem = () -> address.problemOr(impairment());
      heartbeat = new Heartbeat(remote, problem, log::isLeader, duties.liveness::takeRelayed);
      parts.add(heartbeat, Heartbeat::start);
      describeBy(context, this::describe);
      fallback = new FallbackWatch(states, client, this::needsFallback);
      parts.add(fallback, FallbackWatch::start);
      exit = new ManagerExit(identity().nodeId(), log, proposer, remote);

      // The calls of other nodes.
      reportHandler = new TaskReportHandler(this::reportProposer);
      forwarder = new LeaderForwarder(this::leaderFirst, this::leaderAddress, client);
      controlRoutes = newRoutes();
      follow(context);
    } catch (IOException | InterruptedException | RuntimeException e) {
      parts.close();
      throw e;
    }
  }

  private ControlRoutes newRoutes() {
    StateFeed feed = new StateFeed();
    machine.subscribe(feed);
    return new ControlRoutes(
        feed,
        duties.liveness,
        reportHandler,
        signer,
        Ids.random(),
        this::proposer,
        forwarder,
        log::members,
        this::managersSeen,
        () -> !closed && hasLeader() && states.live(),
        skips,
        history.rivals::askedBy);
  }

  private void follow(NodeContext context) {
    machine.subscribe(managers::learn);
    machine.subscribe(states);
    states.subscribe(_ -> disk.request());
    states.subscribe(_ -> managersLog.transport().recheck());
    states.subscribe(_ -> followLock());
    log.onBroken(words -> reopenLater(words, context.reopenLog()));
    log.onHalted(words -> halted = words);
    log.onRemoved(() -> context.onRole().accept(NodeRole.WORKER));
    ControlLoop relay = new ControlLoop("state-relay", "catch up with the leader", this::goLive);
    parts.add(() -> closed = true, _ -> relay.untilSuccess().neverStuck().start());
  }

  private void reopenLater(String failure, Runnable reopen) {
    LOG.error("reopening the Raft log after a failure: {}", failure);
    new ControlLoop("log-disk-wait", "open the Raft log", () -> ifWritable(reopen))
        .retryWith(Backoff.everySecond())
        .untilSuccess()
        .onPlatformThread()
        .start();
  }

  /** While the log's disk fails, this member's heartbeats keep the node's tasks. */
  private void ifWritable(Runnable reopen) throws IOException {
    if (closed) {
      return;
    }
    String problem = DiskProbe.tryWrite(log.directory());
    if (!problem.isEmpty()) {
      throw new IOException(problem);
    }
    reopen.run();
  }

  /** False while a healthy manager replays its log, which a second state would only slow down. */
  private boolean needsFallback() {
    return !hasLeader()
        && !history.probe.removed()
        && (states.live() || log.leader() == null || !disk.problem().isEmpty());
  }

  /** Why this node cannot start tasks, or empty. */
  private String impairment() {
    String ofLog = log.problem();
    if (!ofLog.isEmpty()) {
      disk.request();
    }
    String ofDisk = disk.problem();
    return ofDisk.isEmpty() ? ofLog : ofDisk;
  }

  /**
   * Writes entries into the log in order, and stops at the first refusal.
   *
   * @return the outcome of the last entry written
   */
  public Outcome write(List<Command> entries) {
    Outcome outcome = new Outcome.Done(0, "");
    for (Command entry : entries) {
      outcome = proposer.propose(entry);
      if (outcome instanceof Outcome.Refused) {
        break;
      }
    }
    return outcome;
  }

  /**
   * Returns a backup of this manager and the current state.
   *
   * @throws IOException in words when no majority confirms that the state is the newest
   */
  public Backup backup() throws IOException {
    if (!proposer.confirm()) {
      throw new IOException(RaftProposer.NO_LEADER);
    }
    return Backup.of(identity(), machine.state(), Instant.now().toString());
  }

  @Override
  public AgentMessages.AssignmentsAnswer askAssignments(AgentMessages.AssignmentsCall call)
      throws IOException {
    try {
      return signer.sign(identity().nodeId(), call);
    } catch (ApiException e) {
      throw new IOException(e.text(), e);
    }
  }

  @Override
  public X509Certificate askCertificate(String request) throws IOException, InterruptedException {
    List<String> successors = history.abdication.successors();
    return successors == null
        ? remote.renew(request)
        : new RemoteReports(new ManagerAddresses(successors, _ -> {}), client).renew(request);
  }

  @Override
  public void reportPull(ImagePull.Result result) throws IOException, InterruptedException {
    if (!log.isLeader()) {
      remote.pulled(result);
      return;
    }
    try {
      reportHandler.acceptPull(identity().nodeId(), result);
    } catch (ApiException e) {
      throw new IOException(e.text());
    }
  }

  @Override
  public void report(List<Command.Report> reports) throws IOException, InterruptedException {
    if (!log.isLeader()) {
      // If the reports of a removed node failed, it would restart tasks by itself.
      if (!history.probe.removed()) {
        remote.send(reports);
      }
      return;
    }
    try {
      reportHandler.accept(identity().nodeId(), reports);
    } catch (ApiException e) {
      throw new IOException(e.text());
    }
  }

  private void describe(Nodes.NodeDescription own) throws IOException, InterruptedException {
    if (!log.isLeader()) {
      remote.describe(own);
      return;
    }
    try {
      controlRoutes.describe(identity().nodeId(), own);
    } catch (ApiException e) {
      throw new IOException(e.text());
    }
  }

  public Strain strain() {
    return log.strain();
  }

  public LeaderDuties duties() {
    return duties;
  }

  private void goLive() {
    while (!closed && !states.live()) {
      catchUp();
    }
  }

  @Override
  public ClusterState state() {
    return states.state();
  }

  @Override
  public void subscribe(StateListener listener) {
    states.subscribe(listener);
  }

  @Override
  public boolean upToDate() {
    return states.live();
  }

  @Override
  public boolean followsLeader() {
    return upToDate() && hasLeader();
  }

  /** A removed node does not start its old tasks again: others have replaced them. */
  @Override
  public boolean worksAlone(Duration waited) {
    return !history.probe.removed() && waited.compareTo(ALONE_LIMIT) >= 0;
  }

  @Override
  public @Nullable Proposer proposer() {
    return log.isLeader() && !history.abdication.refusesChanges() ? proposer : null;
  }

  /**
   * Writes the reports of nodes. A follower does so too, as in Swarm: a node may reach it and not
   * the leader.
   */
  private @Nullable Proposer reportProposer() {
    return !closed && hasLeader() ? proposer : null;
  }

  @Override
  public ControlRoutes controlRoutes() {
    return controlRoutes;
  }

  @Override
  public void useRoundTrips(Function<String, RoundTrip> source) {
    client.useRoundTrips(source);
    duties().useRoundTrips(source);
  }

  @Override
  public LeaderForwarder forwarder() {
    return forwarder;
  }

  @Override
  public @Nullable String leaderAddress() {
    String leader = log.leader();
    NodeRecord node = leader == null ? null : state().nodes().get(RaftTransport.nodeOf(leader));
    return node == null ? null : node.controlAddress();
  }

  private List<String> leaderFirst() {
    List<String> all = new ArrayList<>(managers());
    String leader = leaderAddress();
    if (leader != null && all.remove(leader)) {
      all.addFirst(leader);
    }
    return all;
  }

  @Override
  public @Nullable Managers managersSeen() {
    Map<String, Boolean> voters = log.reachable();
    if (voters.isEmpty()) {
      return null;
    }
    Map<String, Boolean> nodes = new HashMap<>();
    voters.forEach(
        (member, answers) -> nodes.merge(RaftTransport.nodeOf(member), answers, (a, b) -> a || b));
    nodes.replaceAll(
        (id, answers) ->
            answers && (id.equals(identity().nodeId()) || !duties.liveness.cannotVote(id)));
    return new Managers(nodes);
  }

  @Override
  public List<String> managers() {
    return Objects.requireNonNullElse(history.abdication.successors(), managers.list());
  }

  @Override
  public @Nullable HistoryConflict historyConflict() {
    Rival refused = history.probe.refusedRival();
    return refused == null ? history.rivals.conflict() : refused.conflict(state());
  }

  @Override
  public boolean isExpelled() {
    return history.probe.removed();
  }

  @Override
  public String error() {
    if (!halted.isEmpty()) {
      return "this manager has stopped participating in Raft: " + halted;
    }
    if (log.leader() != null) {
      return log.problem();
    }
    String invalid = credentials().invalidity();
    if (!invalid.isEmpty()) {
      return invalid;
    }
    return history.probe.refusal().isEmpty() ? RaftProposer.NO_LEADER : history.probe.refusal();
  }

  @Override
  public Map<String, Long> counters() {
    return managersLog.transport().counters();
  }

  @Override
  public MetricsSnapshot.Log log() {
    return new MetricsSnapshot.Log(log.status(), proposer.times().read());
  }

  /** Why this manager does not take part until it is restarted, or empty. */
  public String halted() {
    return halted;
  }

  /** Whether the other managers have removed this one from the log, or it gives the log up. */
  public boolean removed() {
    return exit.removed() || history.abdication.successors() != null;
  }

  /** Whether this node is surely no manager any more, by the log's members or the state. */
  boolean demoted() {
    NodeRecord self = state().nodes().get(identity().nodeId());
    return removed() || (upToDate() && (self == null || !self.manager()));
  }

  public void catchUp() {
    if (proposer.confirm()) {
      if (!states.live()) {
        // The state on disk is ahead of the log if only the log was set back.
        var _ = skips.makeRoom(identity().nodeId(), states.loaded());
      }
      states.goLive();
      followLock();
    }
  }

  /** Locks the keys as the state says. An old state is ignored: its unlock key may be outdated. */
  private void followLock() {
    if (states.live()) {
      lock.onState(machine.state());
    }
  }

  /** Whether this manager has a leader and applies its log, so that it can catch up. */
  public boolean hasLeader() {
    return log.problem().isEmpty();
  }

  /** Returns when the other managers have removed this one from the log, or after two seconds. */
  public void awaitRemoved() throws InterruptedException {
    if (!removed()) {
      exit.awaitRemoved();
    }
  }

  @Override
  public void announcePause(boolean successorFollows) {
    heartbeat.close();
    fallback.close();
    duties.liveness.close();
    exit.pause(successorFollows);
  }

  @Override
  public void announceLeave() {
    heartbeat.close();
    exit.leave();
  }
}
