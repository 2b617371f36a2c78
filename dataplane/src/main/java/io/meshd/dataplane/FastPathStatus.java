package io.meshd.dataplane;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The eBPF fast path as the kernel has it at one moment.
 *
 * @param underlayDevice the interface on which meshd keeps a tc filter; null if there is none
 * @param faults what other programs have changed, and meshd has not repaired yet or cannot repair
 * @param corruptPaths nodes whose traffic meshd forwards, because probes do not arrive there intact
 * @param underIpsec whether meshd forwards all traffic between nodes, because IPsec covers it
 * @param bypassed whether datagrams from other nodes reach meshd without passing its tc filter
 * @param unavailable why new interfaces do not get the fast path despite the setting; null if they
 *     do
 */
public record FastPathStatus(
    @Nullable String underlayDevice,
    List<Fault> faults,
    List<IpAddress> corruptPaths,
    boolean underIpsec,
    boolean bypassed,
    @Nullable String unavailable) {
  /**
   * A missing filter, or a device that is down.
   *
   * @param port the port that loses its frames; null for the underlay, whose datagrams meshd then
   *     forwards itself
   * @param text such as "the tc filter meshd_port is missing on mfcv0123456789"
   */
  public record Fault(@Nullable String port, String text) {}
}
