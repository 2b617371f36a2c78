package io.meshd.daemon.tasks.runtime;

import java.util.List;

/**
 * Settings for a task's {@code /etc/resolv.conf} and {@code /etc/hosts}.
 *
 * @param nameservers addresses; empty for the gateway of its bridge
 * @param search domains; empty for the node's
 * @param options in addition to the node's and {@code ndots:0}
 * @param hosts further lines for the hosts file, address first
 */
public record TaskNames(
    List<String> nameservers, List<String> search, List<String> options, List<String> hosts) {
  public static final TaskNames NONE = new TaskNames(List.of(), List.of(), List.of(), List.of());
}
