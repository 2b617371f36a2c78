package io.meshd.api;

/** The {@link Sentence}s in statuses, heartbeats and errors, for both meshd and meshctl. */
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
  /** In the outcome of a command, whose reason is the same for a second ingress network. */
  NETWORK_NAME_TAKEN("network with name %s already exists"),
  /** The Engine keeps this in the error of a container, for the next daemon to find. */
  PLUGIN_NOT_READY("meshd is not ready: "),
  MEMBER_TAKEN_OUT("this member was taken out"),
  NODE_SILENT("no response: traffic avoids the node, its tasks are kept"),
  /** The message of a task that is shown as running, and is not ready. */
  TASK_OPENING("started, not listening on all published ports yet"),
  /** Tells meshd's warnings in {@code GET /info} from the Engine's. */
  OWN_WARNING("WARNING: meshd %s"),

  // These are Docker's messages, or parts of them.
  TASK_UNHEALTHY("dockerexec: unhealthy container"),
  UPDATE_IN_PROGRESS("update in progress"),
  OUT_OF_SEQUENCE("update out of sequence"),
  NOT_A_MANAGER("This node is not a swarm manager"),
  NO_OWN_ADDRESS("could not find the system's IP address"),
  SEVERAL_OWN_ADDRESSES("could not choose an IP address to advertise"),
  SOCKET_DENIED("permission denied while trying to connect to the meshd daemon socket at %s"),
  DAEMON_ERROR("Error response from daemon: ");

  private final String template;

  FixedText(String template) {
    this.template = template;
  }

  @Override
  public String template() {
    return template;
  }
}
