package io.meshd.daemon.network.ingress;

/**
 * Why a new connection to a published port of this node would reach no task.
 *
 * @param text one plain sentence that begins with the port, such as "port 8080/tcp has no ready
 *     task"
 */
public record PortProblem(Cause cause, String text) {
  /** Where the fault is. */
  public enum Cause {
    /** Another process has the port, or the node lacks the port's address. */
    NOT_BOUND,
    /** meshd is stopping. */
    STOPPING,
    NO_TASK,
    /** The tasks refuse connections. */
    NO_SERVER,
    /** The tasks or their nodes do not respond. */
    UNREACHABLE,
    /** This node has run out of source ports, descriptors or capacity for connections. */
    EXHAUSTED
  }
}
