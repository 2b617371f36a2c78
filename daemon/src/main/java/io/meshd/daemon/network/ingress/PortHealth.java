package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.Backend;
import io.meshd.daemon.network.ingress.PortProblem.Cause;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Knows whether a new connection to one published port would reach a task now, and if not, why.
 * Health checks, doctor, trace, the metrics and the dashboard all show its {@link #verdict}.
 *
 * <p>It judges by what serves the traffic: the port's sockets, the backends of its picker, their
 * recent connections ({@link BackendHealth#persistentError}), the service's {@link ServerWatch},
 * and this node's own {@link Shortage}. Failures that a client causes only for itself count
 * nowhere: those by an allow-list, by its share of the connections, or by its address family.
 *
 * <p>The host thread sets the facts. Any thread may ask, and takes no lock.
 */
public final class PortHealth {
  private final BackendPool pool;
  private final Shortage shortage = new Shortage();
  private volatile Facts facts = new Facts("", null, false);
  private volatile boolean stopping;
  private volatile boolean lacksSlice;

  private record Facts(String port, @Nullable BindError bindError, boolean withoutServer) {}

  /**
   * @param port such as 8080/tcp
   * @param usable the backends that a new connection can reach
   * @param problem null if the port works
   */
  public record Verdict(String port, List<Backend> usable, @Nullable PortProblem problem) {}

  PortHealth(BackendPool pool) {
    this.pool = pool;
  }

  /** {@code withoutServer}: whether every task refuses on all ports of the service. */
  void set(String port, @Nullable BindError bindError, boolean withoutServer) {
    facts = new Facts(port, bindError, withoutServer);
  }

  /** A strict port without a slice refuses all external clients. */
  void follow(PreservationConfig config) {
    lacksSlice = config.strict() && config.firstPort() == 0;
  }

  /** The port refuses connections from now on, because meshd stops. */
  void stopping() {
    stopping = true;
  }

  Shortage shortage() {
    return shortage;
  }

  /** Why ordinary clients find the port unbound, or null. */
  @Nullable String unbound() {
    BindError error = facts.bindError;
    return error == null || error.clients().mainAnswers() ? null : error.message();
  }

  /** {@code cutOff}: whether a task, by its ID, is on a node that does not respond to probes. */
  Verdict verdict(Predicate<String> cutOff, long nowNanos) {
    Facts now = facts;
    List<BackendHealth> backends = pool.backends();
    List<Backend> usable = new ArrayList<>();
    int errno = 0;
    for (BackendHealth backend : backends) {
      int error = backend.persistentError(nowNanos);
      if (error != 0 && (pool.ejects() || !BackendHealth.isRefusal(error))) {
        errno = error;
      } else if (!now.withoutServer && !cutOff.test(backend.backend().taskId())) {
        usable.add(backend.backend());
      }
    }
    PortProblem problem = ofNode(now.port, nowNanos);
    if (problem == null && usable.isEmpty()) {
      problem = ofTasks(now, backends, pool.hasWeightless(), errno);
    }
    return new Verdict(now.port, usable, problem);
  }

  private @Nullable PortProblem ofNode(String port, long nowNanos) {
    String unbound = unbound();
    if (unbound != null) {
      return new PortProblem(Cause.NOT_BOUND, unbound);
    }
    if (stopping) {
      return new PortProblem(Cause.STOPPING, "port " + port + " is closed, because meshd stops");
    }
    String lacking =
        lacksSlice ? "source ports for clients' addresses" : shortage.lacking(nowNanos);
    return lacking == null
        ? null
        : new PortProblem(
            Cause.EXHAUSTED,
            "port %s fails most connections: this node has run out of %s".formatted(port, lacking));
  }

  private static PortProblem ofTasks(
      Facts facts, List<BackendHealth> backends, boolean weightless, int errno) {
    String port = "port " + facts.port;
    if (backends.isEmpty()) {
      String weight = weightless ? " with a weight above 0" : "";
      return new PortProblem(Cause.NO_TASK, port + " has no ready task" + weight);
    }
    if (facts.withoutServer || BackendHealth.isRefusal(errno)) {
      return new PortProblem(
          Cause.NO_SERVER,
          "%s reaches no server: its tasks refuse connections to port %d"
              .formatted(port, backends.getFirst().backend().port()));
    }
    String reason =
        switch (errno) {
          case 0 -> "their nodes do not respond on the data path port";
          case Errno.ETIMEDOUT -> "connections to them time out";
          default -> Libc.strerror(errno);
        };
    return new PortProblem(Cause.UNREACHABLE, port + " reaches none of its tasks: " + reason);
  }
}
