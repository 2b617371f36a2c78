package io.meshd.daemon.state;

/** The {@link Sentence}s in the status of tasks and updates, in heartbeats and in errors. */
public enum FixedText implements Sentence {
  TASK_AWAITS_NODE("pending task scheduling on node %s"),
  TASK_HOLDS_UPDATE("pending update on node %s"),
  TASK_AWAITS_SERVICE("waiting for service %s"),
  /** Docker's message with the exit code, and the cause that Docker Swarm leaves out. */
  TASK_OUT_OF_MEMORY("task: non-zero exit (%s): killed for lack of memory (OOMKilled)"),
  UPDATE_AWAITS_SERVICE("update in progress, waiting for service %s"),

  UPDATE_PULLS("update in progress, pulling the image on %s"),
  PULL_FAILED("the image cannot be pulled"),
  NO_FIT_WITH_DATA("the new task cannot run on the node with its data"),
  /** Docker's message. */
  NETWORK_FULL("no available IPv4 addresses on this network's address pools: %s"),
  UPDATE_AWAITS_NODE(
      "update in progress, waiting for node %s, which is not ready and has the old task"),
  /** The reason of a rollback that a user asked for; the leader names the failed task instead. */
  ROLLBACK_BY_USER("manually requested rollback"),
  ADDRESS_GONE("no interface has the node's address %s"),

  TASK_NOT_HERE("task %s is not on this node"),
  NODE_REMOVED("%s was removed from swarm"),
  /** In an {@link Outcome}, whose reason is the same for a second ingress network. */
  NETWORK_NAME_TAKEN("network with name %s already exists"),
  /** The Engine keeps this in the error of a container, for the next daemon to find. */
  PLUGIN_NOT_READY("meshd is not ready: ");

  private final String template;

  FixedText(String template) {
    this.template = template;
  }

  @Override
  public String template() {
    return template;
  }
}
