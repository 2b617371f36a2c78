package io.meshd.api;

import io.meshd.api.Services.ContainerSpec;
import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.Services.TaskSpec;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.api.settings.FloatingConstraints;
import io.meshd.api.settings.LabelKeys;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The part of a spec that a node needs without running its task: for names, addresses, ports and
 * restart counts. Image, command, environment, labels, mounts and all other fields may hold
 * passwords, and are left out. Only an outline is written to a disk in plaintext.
 */
public final class SpecOutline {
  /** The label in which {@code docker stack deploy} names a service's stack. */
  public static final String STACK_LABEL = "com.docker.stack.namespace";

  private SpecOutline() {}

  /** Keeps hostname, TTY, restart policy, networks and runtime. */
  public static TaskSpec of(TaskSpec spec) {
    ContainerSpec whole = spec.containerSpec();
    return new TaskSpec(
        container(whole.hostname(), whole.tty()),
        null,
        spec.restartPolicy(),
        null,
        withoutNodeLocal(spec.networks()),
        null,
        null,
        spec.runtime());
  }

  /** The spec of a task of which only the DNS names are known. */
  public static TaskSpec ofNames(
      @Nullable String hostname, List<NetworkAttachmentConfig> networks) {
    return new TaskSpec(container(hostname, null), null, null, null, networks, null, null, null);
  }

  private static ContainerSpec container(@Nullable String hostname, @Nullable Boolean tty) {
    return new ContainerSpec(
        null, null, null, null, hostname, null, null, null, null, null, null, null, null, null,
        null, null, tty, null, null, null, null, null, null, null, null, null, null, null);
  }

  /** Only a task's own node needs node-local networks. */
  private static @Nullable List<NetworkAttachmentConfig> withoutNodeLocal(
      @Nullable List<NetworkAttachmentConfig> networks) {
    return networks == null
        ? null
        : networks.stream().filter(one -> !one.onNodeLocalNetwork()).toList();
  }

  /**
   * Keeps name, mode, start-first, networks, ports, the labels that the hostname's template names,
   * the {@link FloatingConstraints}, a stop, and the stack of a service that is stopped or has a
   * policy.
   */
  public static ServiceSpec of(ServiceSpec spec) {
    String hostname = spec.taskTemplate().containerSpec().hostname();
    String template = hostname != null && hostname.contains(".Labels") ? hostname : null;
    boolean policy = spec.endpointSpec() != null && spec.endpointSpec().policy() != null;
    if (spec.labels() == null) {
      return withLabels(spec, null);
    }
    Map<String, String> named = new TreeMap<>(spec.labels());
    named
        .keySet()
        .removeIf(
            key ->
                !(template != null && template.contains(key))
                    && !((policy || ComposeLabels.isStopped(spec)) && key.equals(STACK_LABEL))
                    && !key.equals(ComposeLabels.STOPPED)
                    && !LabelKeys.is(key, FloatingConstraints.KEY));
    return withLabels(spec, named);
  }

  /** The outline with these labels. */
  public static ServiceSpec withLabels(ServiceSpec spec, @Nullable Map<String, String> labels) {
    return new ServiceSpec(
        spec.name(),
        labels == null || labels.isEmpty() ? null : labels,
        of(spec.taskTemplate()),
        spec.mode(),
        order(spec.updateConfig()),
        null,
        spec.networks(),
        spec.endpointSpec());
  }

  private static Services.@Nullable UpdateConfig order(Services.@Nullable UpdateConfig config) {
    return config != null && config.startsFirst()
        ? new Services.UpdateConfig(null, null, null, null, null, config.order())
        : null;
  }
}
