package io.meshd.daemon.state.check;

import io.meshd.api.Services;
import io.meshd.api.settings.DiscoverySocket;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.EgressRule;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;

/** Checks {@code allow-to}, and refuses the settings with which a task could get around it. */
public final class EgressCheck {
  private static final Set<String> CAPABILITIES =
      Set.of("ALL", "NET_ADMIN", "NET_RAW", "SYS_ADMIN", "SYS_MODULE", "SYS_RAWIO");

  private EgressCheck() {}

  /** {@code networks}: the spec's, with IDs as targets. */
  public static void check(
      Services.ServiceSpec spec, List<Services.NetworkAttachmentConfig> networks) {
    EgressPolicy policy = EgressPolicy.of(spec);
    if (policy == null) {
      return;
    }
    PolicyCheck.requireAtMost(PolicyCheck.MAX_RULES, policy.items(), "allow-to");
    for (String item : policy.items()) {
      try {
        var _ = EgressRule.parse(Objects.requireNonNullElse(item, ""));
      } catch (IllegalArgumentException e) {
        throw Refusal.invalid(
            "invalid allow-to item \"%s\": %s".formatted(PolicyCheck.shown(item), e.getMessage()));
      }
    }
    refuseIf(
        networks.stream()
            .anyMatch(one -> one.onNodeLocalNetwork() || one.target().equals(ServiceSpecs.HOST)),
        "a task on the host network or a node-local network: use only overlay networks");
    if (ServiceSpecs.container(spec)) {
      refuseIf(
          networks.isEmpty(),
          "a container without an overlay network, which gets no rules: attach the service to one");
      checkPrivileges(spec.taskTemplate().containerSpec());
      checkMounts(spec);
    } else {
      refuseIf(
          ServiceSpecs.isRoot(spec.taskTemplate().containerSpec().user()),
          "a process that runs as root, which can remove the rules: set another user");
    }
  }

  private static void checkPrivileges(Services.ContainerSpec container) {
    Services.HostAccess host = container.host();
    refuseIf(
        host != null && Boolean.TRUE.equals(host.privileged()),
        "a privileged task, which can remove the rules: remove one of the two settings");
    for (String added : Objects.requireNonNullElse(container.capabilityAdd(), List.<String>of())) {
      String name = added.toUpperCase(Locale.ROOT).replaceFirst("^CAP_", "");
      refuseIf(
          CAPABILITIES.contains(name),
          "a task with the capability " + name + ", which can bypass the rules: do not add it");
    }
  }

  /**
   * A read-only mount does not close a socket. The discovery socket has its own, stricter checks.
   */
  private static void checkMounts(Services.ServiceSpec spec) {
    refuseIf(
        !DiscoverySocket.isUsedBy(spec.taskTemplate())
            && SocketPaths.mounts(spec.taskTemplate()).stream()
                .map(SocketPaths::hostPath)
                .anyMatch(
                    path ->
                        path != null
                            && (path.matches(".*/(docker|meshd|containerd)[^/]*\\.sock")
                                || SocketPaths.ALL.stream()
                                    .anyMatch(socket -> SocketPaths.covers(path, socket)))),
        "a task that mounts the socket of Docker or meshd, or a directory above it, because it can start other containers: mount at most /var/run/docker.sock, with "
            + DiscoverySocket.LABEL);
  }

  private static void refuseIf(boolean condition, String what) {
    if (condition) {
      throw Refusal.invalid(EgressPolicy.LABEL + " cannot restrict " + what);
    }
  }
}
