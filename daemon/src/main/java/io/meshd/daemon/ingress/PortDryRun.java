package io.meshd.daemon.ingress;

import io.meshd.daemon.ingress.IngressPort.ClientAddress;
import java.net.InetAddress;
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
 * @param clientAddress the port's setting
 * @param fallback label of the {@link Fallback} for which the task would see the node's address;
 *     null if it sees the client's, or the port does not preserve addresses
 * @param preservedFrom first source port that the node would use with the client's address; 0: none
 * @param byClient whether the client's address picks the backend
 * @param chosen ID of the task; null without a backend
 */
public record PortDryRun(
    String port,
    String service,
    @Nullable String problem,
    ClientAddress clientAddress,
    @Nullable String fallback,
    int preservedFrom,
    boolean byClient,
    @Nullable String chosen,
    List<BackendState> backends) {

  /**
   * A backend at the time of the choice.
   *
   * @param avoided whether it failed lately
   */
  public record BackendState(
      String taskId,
      String address,
      int port,
      int weight,
      int open,
      boolean local,
      boolean avoided) {}

  /**
   * @param hash of the client, as the port's protocol computes it
   * @param asked the address of this node that the client connects to
   */
  static PortDryRun of(
      IngressPort port,
      @Nullable BindError error,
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
              port.balancing().ejectOutliers() && health.avoided(now)));
    }
    BackendHealth chosen = error == null ? pool.previewChoice(hash, now) : null;
    boolean preserve = port.clientAddress() == ClientAddress.PRESERVE;
    Fallback fallback =
        preserve
            ? preservation.obstacle(
                client, asked, pool.backends().stream().findFirst().orElse(null))
            : null;
    return new PortDryRun(
        BindError.portLabel(port),
        port.serviceName(),
        error == null ? null : error.message(),
        port.clientAddress(),
        fallback == null ? null : fallback.label(),
        preserve && fallback == null ? preservation.firstPort() : 0,
        port.balancing().byClientAddress(),
        chosen == null ? null : chosen.backend().taskId(),
        backends);
  }
}
