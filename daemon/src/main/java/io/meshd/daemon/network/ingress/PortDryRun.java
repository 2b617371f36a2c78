package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.ClientAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What would happen to a new connection to a published port of this node. The trial makes no
 * connection and counts nothing.
 *
 * @param port such as 8080/tcp, or 10.0.0.1:8080/tcp
 * @param service the port's service
 * @param problem why this node does not answer the port, in words; null if it does
 * @param failure why connections fail although the port is bound and has backends, or null
 * @param clientAddress the port's setting
 * @param fallback label of the {@link Fallback} for which the task would see another address; null
 *     if it sees the client's, or the port does not preserve addresses
 * @param preservedFrom first source port that the node would use with the client's address; 0: none
 * @param standIn the stand-in address that the task would see, with a possible port; or null
 * @param source the node's address that the task would see, unless that is on its overlay; or null
 * @param refusal label of the counter if a strict port would refuse the client; else null
 * @param byClient whether the client's address picks the backend
 * @param chosen ID of the task; null without a backend
 */
public record PortDryRun(
    String port,
    String service,
    @Nullable String problem,
    @Nullable PortProblem failure,
    ClientAddress clientAddress,
    @Nullable String fallback,
    int preservedFrom,
    @Nullable InetSocketAddress standIn,
    @Nullable String source,
    @Nullable String refusal,
    boolean byClient,
    @Nullable String chosen,
    List<BackendState> backends) {
  private static final int LOWEST_SOURCE_PORT = 1024;

  /**
   * A backend at the time of the choice.
   *
   * @param ejected whether it failed lately
   */
  public record BackendState(
      String taskId,
      String address,
      int port,
      int weight,
      int open,
      boolean local,
      boolean ejected) {}

  /**
   * @param hash of the client, as the port's protocol computes it
   * @param asked the address of this node that the client connects to
   */
  static PortDryRun of(
      IngressPort port,
      @Nullable BindError error,
      @Nullable PortProblem problem,
      BackendPool pool,
      Preservation preservation,
      InetAddress client,
      long hash,
      InetAddress asked) {
    long now = System.nanoTime();
    List<BackendState> backends = new ArrayList<>();
    for (BackendHealth health : pool.backends()) {
      IngressPort.Backend backend = health.backend();
      backends.add(
          new BackendState(
              backend.taskId(),
              backend.address(),
              backend.port(),
              backend.weight(),
              health.openConnections(),
              backend.local(),
              port.balancing().ejectOutliers() && health.ejected(now)));
    }
    BackendHealth chosen = error == null ? pool.previewChoice(hash, now) : null;
    boolean preserve = port.clientAddress() == ClientAddress.PRESERVE;
    SourcePlan plan = preserve && chosen != null ? preservation.plan(client, asked, chosen) : null;
    Fallback fallback = plan == null ? null : plan.obstacle();
    SourcePlan.Source source =
        plan == null || plan.sources().isEmpty() ? null : plan.sources().getFirst();
    IngressCounter refusal =
        port.protocol() == IngressPort.Protocol.UDP
            ? IngressCounter.UDP_DROPPED_CLIENT_ADDRESS
            : IngressCounter.FAILED_CLIENT_ADDRESS;
    return new PortDryRun(
        BindError.portLabel(port),
        port.serviceName(),
        error == null ? null : error.message(),
        chosen == null || problem == null || problem.cause() == PortProblem.Cause.NOT_BOUND
            ? null
            : problem,
        port.clientAddress(),
        fallback == null ? null : fallback.label(),
        source != null && fallback == null ? source.firstPort() : 0,
        source != null && fallback != null && source.address() != null
            ? new InetSocketAddress(
                source.address(), Math.max(source.firstPort(), LOWEST_SOURCE_PORT))
            : null,
        chosen != null && (source == null || source.address() == null)
            ? chosen.backend().source()
            : null,
        plan != null && source == null ? refusal.label() : null,
        port.balancing().byClientAddress(),
        chosen == null ? null : chosen.backend().taskId(),
        backends);
  }
}
