package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonProperty;

/** The states of a task in Swarm's words and order (swarmkit api/types.proto, TaskState). */
public enum TaskState {
  @JsonProperty("new")
  NEW,
  @JsonProperty("pending")
  PENDING,
  @JsonProperty("assigned")
  ASSIGNED,
  @JsonProperty("accepted")
  ACCEPTED,
  @JsonProperty("preparing")
  PREPARING,
  @JsonProperty("ready")
  READY,
  @JsonProperty("starting")
  STARTING,
  @JsonProperty("running")
  RUNNING,
  @JsonProperty("complete")
  COMPLETE,
  @JsonProperty("shutdown")
  SHUTDOWN,
  @JsonProperty("failed")
  FAILED,
  @JsonProperty("rejected")
  REJECTED,
  @JsonProperty("remove")
  REMOVE,
  @JsonProperty("orphaned")
  ORPHANED;

  /** Whether the task has ended for good. */
  public boolean terminal() {
    return compareTo(RUNNING) > 0;
  }

  /** The state's name in the API, in lower case. */
  public String word() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
