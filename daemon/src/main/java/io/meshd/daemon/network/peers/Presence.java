package io.meshd.daemon.network.peers;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.gossip.wire.Bytes;
import java.time.Instant;

/**
 * An endpoint that exists on its node: it has an interface, and the node forwards for it.
 *
 * @param address IPv4, dotted
 * @param mac 02:42:...
 * @param answers whether it is a backend
 * @param since when it began to answer, by its node's clock, milliseconds since 1970; 0 if it does
 *     not answer
 * @param assignment the managers' signed statement that the node was given this endpoint; empty
 *     until the node has it
 */
public record Presence(String address, String mac, Answers answers, long since, Bytes assignment) {
  /** A presence without an assignment. */
  public Presence(String address, String mac, Answers answers, long since) {
    this(address, mac, answers, since, Bytes.EMPTY);
  }

  /** Which connections may be sent to an endpoint as a backend of its service. */
  public enum Answers {
    /** None: it is not ready yet, or has ended. */
    NOTHING,
    /** New and existing connections. */
    NEW_FLOWS,
    /** Only existing connections. */
    OLD_FLOWS;

    /**
     * Corrects a task of the state by what its node knows. If the state wants the task to end, that
     * has priority.
     *
     * @param since see {@link Presence#since}
     */
    public TaskRecord applyTo(TaskRecord task, long since) {
      TaskRecord.Status status = task.status();
      boolean running = status.state() == TaskState.RUNNING;
      if (this == NOTHING) {
        return running
            ? task.with(task.desiredState(), status.in(TaskState.STARTING, status.timestamp()))
            : task;
      }
      // An old state may still want the task to wait for its start.
      TaskState desired = task.desiredState();
      if (desired.compareTo(TaskState.RUNNING) <= 0) {
        desired = this == OLD_FLOWS ? TaskState.SHUTDOWN : TaskState.RUNNING;
      }
      if (running && desired == task.desiredState()) {
        return task;
      }
      return task.with(
          desired,
          running ? status : status.in(TaskState.RUNNING, Instant.ofEpochMilli(since).toString()));
    }
  }
}
