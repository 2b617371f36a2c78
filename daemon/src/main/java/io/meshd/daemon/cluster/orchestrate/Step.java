package io.meshd.daemon.cluster.orchestrate;

/** The kinds of work for a service. Each can fail, and is retried, without the others. */
enum Step {
  DECIDE("scheduling fails"),
  CHECK_NODE("a node is skipped"),
  CHECK_TASK("a task is skipped"),
  DELETE("old tasks cannot be deleted"),
  END("tasks cannot be stopped"),
  REPLACE("tasks cannot be replaced"),
  ADD("new tasks cannot be created"),
  ASSIGN("tasks cannot be assigned to nodes"),
  REPORT("the status of tasks cannot be recorded"),
  UPDATE("the update cannot proceed");

  /** Tells the user what a failure of this step means. */
  final String failure;

  Step(String failure) {
    this.failure = failure;
  }
}
