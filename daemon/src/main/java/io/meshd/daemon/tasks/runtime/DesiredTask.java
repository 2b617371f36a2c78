package io.meshd.daemon.tasks.runtime;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The specification of a task on this node.
 *
 * @param id 25 characters; a task is started at most once
 * @param name as {@code ps} shows it, web.1.id
 * @param command the command line; the first word is looked up in the task's PATH
 * @param env NAME=VALUE; PATH, HOME and HOSTNAME have defaults, the daemon's variables are not
 *     passed on
 * @param user name, uid, or either with :group; null for the daemon's
 * @param stopSignal TERM by default
 * @param stopGraceNanos from the stop signal to SIGKILL
 * @param generation version of the cluster's state that the task comes from
 * @param networks overlays in order: eth0, eth1, ...; without any, eth0 is on the local bridge
 * @param hostPorts in host mode
 * @param awaitedPorts TCP ports that the task publishes, see {@link Readiness}
 * @param names settings for resolv.conf and hosts
 * @param container null for a process
 * @param datagramPorts UDP ports that the task publishes
 * @param hostNetwork true for a task in the node's own network namespace, which has no networks;
 *     else null
 * @param restrictedEgress true for a task with {@code allow-to}; else null
 */
public record DesiredTask(
    String id,
    String name,
    String serviceId,
    String serviceName,
    List<String> command,
    List<String> env,
    @Nullable String directory,
    @Nullable String user,
    @Nullable String hostname,
    @Nullable String stopSignal,
    long stopGraceNanos,
    long generation,
    List<TaskNetwork> networks,
    List<HostPort> hostPorts,
    List<Integer> awaitedPorts,
    TaskNames names,
    @Nullable DesiredContainer container,
    List<Integer> datagramPorts,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean hostNetwork,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean restrictedEgress) {

  /** Fills in what files of older daemons lack: ports and names. Bounds the grace period. */
  public DesiredTask {
    stopGraceNanos = Math.clamp(stopGraceNanos, 0, MAX_GRACE_NANOS);
    hostPorts = hostPorts == null ? List.of() : hostPorts;
    awaitedPorts = awaitedPorts == null ? List.of() : awaitedPorts;
    names = names == null ? TaskNames.NONE : names;
    datagramPorts = datagramPorts == null ? List.of() : datagramPorts;
  }

  /** Docker's default grace period, 10 s. */
  public static final long DEFAULT_GRACE_NANOS = 10_000_000_000L;

  /** A century: as good as for ever, and deadlines in nanoseconds do not overflow. */
  private static final long MAX_GRACE_NANOS = Duration.ofDays(36_500).toNanos();

  /**
   * An overlay that the task is on.
   *
   * @param address dotted IPv4, with {@code prefixLength} of the network's subnet
   * @param mtu of the interface, 1450 on an ordinary underlay
   * @param internal whether the network has no way out
   * @param ipv6 with prefix length, fd00:9::3/64; null on a network without IPv6
   * @param moreSubnets the network's subnets beside that of the address; null for none
   * @param onlyForPorts true for {@code ingress} beside the task's own networks; otherwise null
   */
  public record TaskNetwork(
      String networkId,
      String address,
      int prefixLength,
      String mac,
      int mtu,
      boolean internal,
      @Nullable String ipv6,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> moreSubnets,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean onlyForPorts) {}

  /** Whether the task uses the node's own interfaces. */
  public boolean onHostNetwork() {
    return Boolean.TRUE.equals(hostNetwork);
  }

  /** Whether the task needs the gateway bridge: true unless all its networks are internal. */
  public boolean hasWayOut() {
    if (onHostNetwork()) {
      return false;
    }
    return networks.isEmpty() || networks.stream().anyMatch(n -> !n.internal());
  }

  public boolean hasRestrictedEgress() {
    return Boolean.TRUE.equals(restrictedEgress);
  }
}
