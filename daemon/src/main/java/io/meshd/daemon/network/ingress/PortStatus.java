package io.meshd.daemon.network.ingress;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Snapshot of a published port of this node.
 *
 * @param port such as 8080/tcp, or 10.0.0.1:8080/tcp
 * @param service the port's service
 * @param carried since the port was published here
 * @param backends that may get new connections
 * @param bound false where another process holds the port, at least on the address that the node
 *     advertises
 * @param wantsTasks whether the service is to have tasks; false when it is stopped or scaled to 0
 * @param problem null if a new connection would reach a task
 */
public record PortStatus(
    String port,
    String service,
    Usage carried,
    List<BackendStats> backends,
    boolean bound,
    boolean wantsTasks,
    @Nullable PortProblem problem) {
  /** The {@link #problem} of a port that is bound and has backends, or null. */
  public @Nullable PortProblem failure() {
    return problem == null || backends.isEmpty() || problem.cause() == PortProblem.Cause.NOT_BOUND
        ? null
        : problem;
  }

  /**
   * @param open connections, or UDP sessions
   * @param begun connections since the start, including open ones
   * @param received bytes from clients
   * @param sent bytes to clients
   */
  public record Usage(int open, long begun, long received, long sent) {
    Usage plus(Usage other) {
      return new Usage(
          open + other.open, begun + other.begun, received + other.received, sent + other.sent);
    }
  }

  /**
   * @param id of the task or endpoint
   * @param carried since it became a backend here
   * @param failed attempts that it refused or did not answer
   * @param ejected whether it failed lately and gets no new connections
   */
  public record BackendStats(String id, Usage carried, long failed, boolean ejected) {}
}
