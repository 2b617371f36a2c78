package io.meshd.daemon.network.ingress;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A published port as this node is to serve it.
 *
 * @param publishedPort port in the host namespace, 1-65535
 * @param hostIp the only address to bind, IPv6 only if floating; null for [::], which includes IPv4
 * @param serviceName for counters and logs
 * @param preserving what this node may use for {@link ClientAddress#PRESERVE}
 * @param backends ready tasks on any node; if empty, the port is bound and the kernel refuses
 * @param wantsTasks whether the service is to have tasks; false when it is stopped or scaled to 0
 * @param floating whether {@code hostIp} moves between nodes; it is bound before the node has it
 * @param allow addresses and CIDR blocks of the clients that may use the port; null for everybody
 */
public record IngressPort(
    Protocol protocol,
    int publishedPort,
    @Nullable String hostIp,
    String serviceName,
    ClientAddress clientAddress,
    PreservationConfig preserving,
    Balancing balancing,
    List<Backend> backends,
    boolean wantsTasks,
    boolean floating,
    @Nullable List<String> allow) {

  public IngressPort withAllow(@Nullable List<String> list) {
    return new IngressPort(
        protocol,
        publishedPort,
        hostIp,
        serviceName,
        clientAddress,
        preserving,
        balancing,
        backends,
        wantsTasks,
        floating,
        list);
  }

  /** This port on a floating address, in canonical form. */
  public IngressPort onFloating(String address) {
    return new IngressPort(
        protocol,
        publishedPort,
        address,
        serviceName,
        clientAddress,
        preserving,
        balancing,
        backends,
        wantsTasks,
        true,
        allow);
  }

  public enum Protocol {
    TCP,
    UDP;

    /** Such as "tcp" in "8080/tcp". */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public record Key(Protocol protocol, @Nullable String hostIp, int publishedPort) {}

  public Key key() {
    return new Key(protocol, hostIp, publishedPort);
  }

  /** Which client address a task sees. */
  public enum ClientAddress {
    /** The node that took the connection, by {@link Backend#source}. */
    SNAT,
    /** Like {@link #SNAT}, for a port that asks for the node's address on the overlay. */
    OVERLAY,
    /**
     * Like {@link #SNAT}, with the client in a PROXY protocol version 2 header before the first
     * byte.
     */
    PROXY_V2,
    /** The client's own address; where that is impossible, see {@link SourcePlan}. */
    PRESERVE
  }

  /**
   * How new connections are spread over the backends.
   *
   * @param byClientAddress picks by the client's IP (Maglev), else by the fewest connections of two
   * @param preferLocal uses backends on other nodes only when this node has none
   * @param sameSite IDs of the backends that are preferred to all others except local ones
   * @param slowStartNanos time in which a new backend grows to its full share; 0: at once
   * @param ejectOutliers backends that refuse connections are left out for a while, with back-off
   */
  public record Balancing(
      boolean byClientAddress,
      boolean preferLocal,
      Set<String> sameSite,
      long slowStartNanos,
      boolean ejectOutliers) {
    public static final Balancing DEFAULT = new Balancing(false, false, 0, true);

    /** Without a preferred site. */
    public Balancing(
        boolean byClientAddress, boolean preferLocal, long slowStartNanos, boolean ejectOutliers) {
      this(byClientAddress, preferLocal, Set.of(), slowStartNanos, ejectOutliers);
    }
  }

  /**
   * A ready task, or an attached endpoint that serves the same.
   *
   * @param taskId ID of the task or endpoint; identifies it when the list changes
   * @param address dotted IPv4 on the overlay, reachable from the node namespace
   * @param ipv6 IPv6 address on the overlay; null where the overlay has none
   * @param weight share of new connections relative to the others', 100 by default; 0: none
   * @param local whether it runs on this node
   * @param readySinceMillis since the epoch, for slow start
   * @param source the node's address to connect from; null for the one on the backend's overlay
   */
  public record Backend(
      String taskId,
      String address,
      @Nullable String ipv6,
      int port,
      int weight,
      boolean local,
      long readySinceMillis,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String source) {
    /** A backend that the node reaches from its address on the overlay. */
    public Backend(
        String taskId,
        String address,
        @Nullable String ipv6,
        int port,
        int weight,
        boolean local,
        long readySinceMillis) {
      this(taskId, address, ipv6, port, weight, local, readySinceMillis, null);
    }
  }
}
