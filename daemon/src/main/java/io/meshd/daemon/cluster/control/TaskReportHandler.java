package io.meshd.daemon.cluster.control;

import io.meshd.api.Json;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.command.WhileLeading;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateLimit;
import io.meshd.daemon.state.view.ChangePace;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the nodes' reports about their tasks into the state. Each command costs all nodes work, so
 * the first report waits a moment for others: the tasks of a service start on many nodes at once.
 * Reports that arrive while a command is on its way are sent together in the next one.
 */
public final class TaskReportHandler {
  private static final Logger LOG = LoggerFactory.getLogger(TaskReportHandler.class);

  /** Keeps a command below the size limit of a log entry. */
  private static final int COMMAND_BYTES = 200_000;

  /** What a report may have while the state is past its limit. */
  private static final int BYTES_AT_LIMIT = 2000;

  private static final int TEXT_AT_LIMIT = 200;

  /** How long a report waits for others. Swarm's managers gather them for up to half a second. */
  private static final Duration GATHERING = Duration.ofMillis(40);

  private final WhileLeading proposer;
  private final List<Pending> pending = new ArrayList<>();
  private final ChangePace pace = new ChangePace(System.nanoTime());
  private boolean sending;

  private record Pending(Command.Report report, int bytes, CompletableFuture<Outcome> outcome) {}

  /** {@code proposer}: null while this manager has no leader. */
  public TaskReportHandler(WhileLeading proposer) {
    this.proposer = proposer;
  }

  /**
   * Returns once the reports are in the state. Reports about unknown and other nodes' tasks are
   * ignored, but only after catching up: a follower may not know the newest tasks.
   *
   * @throws ApiException 503 when this manager has no leader, or the change found no majority
   */
  public void accept(String nodeId, List<Command.Report> reports) {
    Proposer writer = writer();
    boolean known =
        reports.stream().allMatch(report -> taskOf(nodeId, report, writer.state()) != null);
    if (!known && !writer.confirm()) {
      throw new ApiException(503, RaftProposer.NO_LEADER);
    }
    List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
    boolean full = !reports.isEmpty() && StateLimit.isExceeded(writer.state());
    boolean first;
    synchronized (this) {
      for (Command.Report sent : reports) {
        TaskRecord task = taskOf(nodeId, sent, writer.state());
        Command.Report report = fitted(unlessStarted(sent, task).knownTo(writer.state()), full);
        if (task != null
            && (!task.status().equals(report.status())
                || (report.repliesRouted() != null && task.overlayPorts() != null))) {
          Pending one = new Pending(report, Json.bytes(report).length, new CompletableFuture<>());
          pending.add(one);
          outcomes.add(one.outcome);
        }
      }
      first = !pending.isEmpty() && !sending;
      sending |= first;
    }
    if (first) {
      Thread.ofVirtual().name("task-reports").start(this::sendPending);
    }
    for (CompletableFuture<Outcome> outcome : outcomes) {
      if (outcome.join() instanceof Outcome.Refused refused) {
        throw new ApiException(refused.reason().httpStatus(), refused.message());
      }
    }
  }

  /**
   * A node that has lost the file of a started task, as on a full disk, prepares it again and may
   * reject it. A job's task then counts as failed, because a rejected one may be run elsewhere.
   */
  private static Command.Report unlessStarted(Command.Report report, @Nullable TaskRecord task) {
    TaskRecord.Status status = report.status();
    return task != null
            && task.jobIteration() != null
            && status.state() == TaskState.REJECTED
            && (task.status().state() == TaskState.STARTING || task.status().started())
        ? report.with(status.in(TaskState.FAILED, status.timestamp()))
        : report;
  }

  /** The same for the result of a pull. */
  public void acceptPull(String nodeId, ImagePull.Result sent) {
    Command report = new Command.ReportPull(Instant.now().toString(), nodeId, NodeInput.pull(sent));
    if (writer().propose(report) instanceof Outcome.Refused refused) {
      throw new ApiException(refused.reason().httpStatus(), refused.message());
    }
  }

  /**
   * Shortens a report that fits into no command, or into no {@code full} state: its state matters
   * more than its details.
   */
  private static Command.Report fitted(Command.Report report, boolean full) {
    TaskRecord.Status clean = NodeInput.status(report.status(), Instant.now());
    TaskRecord.Status status = full ? clean.withTextsCut(TEXT_AT_LIMIT) : clean;
    if ((status.hostPorts() != null || status.openPorts() != null)
        && Json.bytes(status).length > (full ? BYTES_AT_LIMIT : COMMAND_BYTES)) {
      LOG.warn("task {} has too many host-mode ports to list them in its status", report.taskId());
      status = status.withoutPorts();
    }
    return report.with(status);
  }

  /** How many of the first pending reports fit into one command; at least one. */
  private int fittingReports() {
    int count = 1;
    for (long bytes = pending.getFirst().bytes; count < pending.size(); count++) {
      bytes += pending.get(count).bytes + 1;
      if (bytes > COMMAND_BYTES) {
        break;
      }
    }
    return count;
  }

  /** The reported task, or null if it is not on that node. */
  private static @Nullable TaskRecord taskOf(
      String nodeId, Command.Report report, ClusterState state) {
    TaskRecord task = state.tasks().get(report.taskId());
    return task != null && task.nodeId().equals(nodeId) ? task : null;
  }

  private void sendPending() {
    while (true) {
      LockSupport.parkNanos(GATHERING.toNanos());
      List<Pending> batch;
      Duration pause;
      synchronized (this) {
        if (pending.isEmpty()) {
          sending = false;
          return;
        }
        List<Pending> head = pending.subList(0, fittingReports());
        batch = List.copyOf(head);
        head.clear();
        pause = pending.isEmpty() ? pace.next(System.nanoTime()) : Duration.ZERO;
      }
      Outcome outcome = propose(batch.stream().map(Pending::report).toList());
      batch.forEach(one -> one.outcome.complete(outcome));
      LockSupport.parkNanos(pause.toNanos());
    }
  }

  private Outcome propose(List<Command.Report> reports) {
    try {
      return writer().propose(new Command.ReportTasks(Instant.now().toString(), reports));
    } catch (RuntimeException e) {
      return new Outcome.Refused(Outcome.Reason.UNAVAILABLE, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Writes what nodes report.
   *
   * @throws ApiException 503 when this manager has no leader
   */
  public Proposer writer() {
    return proposer.require();
  }
}
