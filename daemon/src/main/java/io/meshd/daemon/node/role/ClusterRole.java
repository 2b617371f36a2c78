package io.meshd.daemon.node.role;

import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.LeaderForwarder;
import io.meshd.daemon.cluster.control.Managers;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.SelfDescription;
import io.meshd.daemon.cluster.history.HistoryConflict;
import io.meshd.daemon.observe.metrics.MetricsSnapshot;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.reconcile.TaskReports;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.sys.OpenParts;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's role in its cluster: where it gets the state from, and how it reaches the managers.
 * Methods for managers only return nothing by default.
 */
public abstract sealed class ClusterRole implements AutoCloseable
    permits ManagerRole, WorkerRole, LockedRole {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterRole.class);

  /** For all managers together on slow links; systemd kills a daemon that takes 30 s to stop. */
  private static final Duration ANNOUNCEMENT_LIMIT = Duration.ofSeconds(12);

  /** All that the role starts and closes. */
  final OpenParts parts = new OpenParts();

  private final NodeIdentity identity;
  private final NodeCredentials credentials;
  private volatile @Nullable SelfDescription description;

  ClusterRole(NodeContext context) {
    identity = context.identity();
    credentials = context.credentials();
    context.store().restorePrevious(credentials);
  }

  public final NodeIdentity identity() {
    return identity;
  }

  /** This node's certificate and key, renewed while it runs. */
  public final NodeCredentials credentials() {
    return credentials;
  }

  public abstract ClusterState state();

  /** Tells the listener the newest state at once, if any, and every later one, in order. */
  public abstract void subscribe(StateListener listener);

  /** Whether the state is the cluster's current one, not an old one from disk. */
  public abstract boolean upToDate();

  /** Whether this node receives every change of the state now. */
  public boolean followsLeader() {
    return upToDate();
  }

  /** Whether to use the old state, {@code waited} after the start: no manager answers. */
  public abstract boolean worksAlone(Duration waited);

  /** Sets the source of the round trip to a node, by its ID or its control address. */
  public void useRoundTrips(Function<String, RoundTrip> source) {}

  /** Starts the work that belongs to the role. */
  public void start() {
    parts.start();
  }

  /** Keeps this node's description in the state up to date. */
  final void describeBy(NodeContext context, SelfDescription.Sink to) {
    SelfDescription own =
        new SelfDescription(identity.nodeId(), context.description(), credentials, this::state, to);
    description = own;
    parts.add(own, SelfDescription::start);
  }

  /**
   * Like {@link #report}, but first updates the description if a job's task is rejected: the leader
   * decides by the level of this node's disks whether to try the job elsewhere.
   */
  public final void describeAndReport(List<Command.Report> reports)
      throws IOException, InterruptedException {
    SelfDescription own = description;
    if (own != null && reports.stream().anyMatch(this::rejectsJob)) {
      own.flush();
    }
    report(reports);
  }

  private boolean rejectsJob(Command.Report report) {
    TaskRecord task = state().tasks().get(report.taskId());
    return report.status().state() == TaskState.REJECTED
        && task != null
        && task.jobIteration() != null;
  }

  /** Writes commands to the log; null unless this node leads. */
  public @Nullable Proposer proposer() {
    return null;
  }

  /** Counters of the connections between managers, name to value. */
  public Map<String, Long> counters() {
    return Map.of();
  }

  /** The managers' log as this node sees it; null for a worker. */
  public MetricsSnapshot.@Nullable Log log() {
    return null;
  }

  /** Forwards API calls to the leader. */
  public abstract LeaderForwarder forwarder();

  /** The managers as the leader sees them; null unless this node leads. */
  public @Nullable Managers managersSeen() {
    return null;
  }

  /**
   * Asks another manager for a certificate. Its role is the one that the state gives this node.
   *
   * @param request PKCS #10 as PEM
   */
  public abstract X509Certificate askCertificate(String request)
      throws IOException, InterruptedException;

  /** Has a manager sign what this node was given. */
  public abstract AgentMessages.AssignmentsAnswer askAssignments(AgentMessages.AssignmentsCall call)
      throws IOException, InterruptedException;

  /** The routes that other nodes call on :2377; null unless this node is a manager. */
  public @Nullable ControlRoutes controlRoutes() {
    return null;
  }

  /** Host:port of the leader, or null while it is unknown. */
  public abstract @Nullable String leaderAddress();

  /** Control addresses of all managers. */
  public abstract List<String> managers();

  /** Whether a manager says that this node was removed, which its own state does not show. */
  public boolean isExpelled() {
    return false;
  }

  /** Describes what is wrong with the role; empty when nothing is. */
  public abstract String error();

  /** A second history of the cluster that this node knows of, or null. */
  public @Nullable HistoryConflict historyConflict() {
    return null;
  }

  /** Returns once the result is in the state. */
  public abstract void reportPull(ImagePull.Result result) throws IOException, InterruptedException;

  /** Delivers reports of this node's tasks, as {@link TaskReports.Sink} describes it. */
  public abstract void report(List<Command.Report> reports)
      throws IOException, InterruptedException;

  /**
   * Tells the managers, as far as they can be reached, that this daemon ends while its tasks run
   * on.
   *
   * @param successorFollows whether another daemon takes its place immediately
   */
  public abstract void announcePause(boolean successorFollows);

  /** Tells the managers, as far as they can be reached, that this node leaves for good. */
  public abstract void announceLeave();

  @Override
  public void close() {
    parts.close();
  }

  /** A message to the managers. */
  @FunctionalInterface
  interface Message {
    void send() throws IOException, InterruptedException;
  }

  /** Tells the managers {@code what} happens, as far as they can be reached. */
  static void sendOrLog(Message message, String what) {
    try {
      var answers =
          NodeRequests.ask(
              List.of(message),
              ANNOUNCEMENT_LIMIT,
              each -> {
                each.send();
                return true;
              });
      String failure = answers.getFirst().failure();
      if (failure != null) {
        LOG.info("cannot notify a manager that {}: {}", what, failure);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
