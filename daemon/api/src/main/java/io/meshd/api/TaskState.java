package io.meshd.api;

/** The states of a task in Swarm's words and order (swarmkit api/types.proto, TaskState). */
public enum TaskState implements ApiEnum {
  NEW,
  PENDING,
  ASSIGNED,
  ACCEPTED,
  PREPARING,
  READY,
  STARTING,
  RUNNING,
  COMPLETE,
  SHUTDOWN,
  FAILED,
  REJECTED,
  REMOVE,
  ORPHANED;

  /** Whether the task has ended for good. */
  public boolean terminal() {
    return compareTo(RUNNING) > 0;
  }

  /** Whether the task exited or could not start, as opposed to being stopped. */
  public boolean endedByItself() {
    return this == COMPLETE || this == FAILED || this == REJECTED;
  }
}
