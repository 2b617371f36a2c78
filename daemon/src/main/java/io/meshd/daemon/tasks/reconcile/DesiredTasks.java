package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Services;
import io.meshd.api.Services.ContainerSpec;
import io.meshd.api.TaskState;
import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.daemon.network.forwarding.OverlayNetwork;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.GenericResources;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.template.TaskTemplates;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.DesiredTask.TaskNetwork;
import io.meshd.daemon.tasks.runtime.HostPort;
import io.meshd.daemon.tasks.runtime.TaskNames;
import io.meshd.dataplane.Underlay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Derives from a task's record what the supervisor should run. Pure. */
final class DesiredTasks {
  private DesiredTasks() {}

  /**
   * @param underlay of this node
   * @throws IOException when this node cannot run the task; the message says why
   */
  static DesiredTask of(TaskRecord task, ClusterState state, Underlay underlay) throws IOException {
    Services.TaskSpec filled;
    try {
      filled = new TaskTemplates(task, state).fill(task.spec());
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    filled = withResources(task, filled);
    ContainerSpec spec = filled.containerSpec();
    List<TaskNetwork> networks = new ArrayList<>();
    for (Attachment attachment : task.interfaces(state)) {
      NetworkRecord network = state.networks().get(attachment.networkId());
      if (network == null) {
        throw new IOException("network " + attachment.networkId() + " not found");
      }
      OverlayNetwork.check(network);
      boolean onlyForPorts = !task.ownAttachments(state).contains(attachment);
      networks.add(
          new TaskNetwork(
              network.id(),
              attachment.address(),
              network.subnetOf(attachment.address()).prefixLength(),
              attachment.mac(),
              OverlayNetwork.mtu(network, underlay),
              network.internal() || onlyForPorts,
              network.ipv6WithPrefix(attachment.address()),
              network.subnetsBeside(attachment.address()),
              onlyForPorts ? true : null));
    }
    List<String> command = new ArrayList<>();
    if (spec.command() != null) {
      command.addAll(spec.command());
    }
    if (spec.args() != null) {
      command.addAll(spec.args());
    }
    Long grace = spec.stopGracePeriod();
    boolean onHost = ServiceSpecs.onHostNetwork(task.spec());
    return new DesiredTask(
        task.id(),
        task.name(),
        task.serviceId(),
        task.serviceName(),
        command,
        spec.env() == null ? List.of() : spec.env(),
        spec.dir(),
        spec.user(),
        spec.hostname(),
        spec.stopSignal(),
        grace == null ? DesiredTask.DEFAULT_GRACE_NANOS : grace,
        state.version(),
        networks,
        onHost ? List.of() : hostPorts(task, state.services().get(task.serviceId())),
        targetPorts(task, state.services().get(task.serviceId()), "tcp"),
        names(spec, task, state),
        DesiredContainers.of(task, filled, state),
        targetPorts(task, state.services().get(task.serviceId()), "udp"),
        onHost ? true : null,
        task.spec().restrictedEgress());
  }

  /** Adds the variables that say which generic resources the task has. */
  private static Services.TaskSpec withResources(TaskRecord task, Services.TaskSpec spec) {
    List<String> resources = GenericResources.environment(task);
    if (resources.isEmpty()) {
      return spec;
    }
    ContainerSpec container = spec.containerSpec();
    List<String> env = new ArrayList<>(container.env() == null ? List.of() : container.env());
    env.addAll(resources);
    return spec.with(container.withEnv(env), spec.runtime());
  }

  private static List<HostPort> hostPorts(TaskRecord task, @Nullable ServiceRecord service) {
    return service == null
        ? List.of()
        : service.portsOf(task).stream()
            .filter(ServiceSpecs::host)
            .map(
                port ->
                    new HostPort(
                        ServiceSpecs.protocol(port),
                        port.hostIp(),
                        ServiceSpecs.publishedPort(port),
                        port.targetPort()))
            .toList();
  }

  private static List<Integer> targetPorts(
      TaskRecord task, @Nullable ServiceRecord service, String protocol) {
    return service == null
        ? List.of()
        : service.ports().stream()
            .filter(port -> ServiceSpecs.protocol(port).equals(protocol))
            .map(port -> service.targetPort(task, port))
            .distinct()
            .toList();
  }

  /**
   * On overlays the task asks its first network's gateway, which forwards to the servers of {@code
   * --dns}, but for those on the task's own loopback: these the task asks itself, when the gateway
   * has no answer. The network {@code ingress} has no name server.
   */
  private static TaskNames names(ContainerSpec spec, TaskRecord task, ClusterState state) {
    NetworkRecord first =
        task.attachments().isEmpty()
            ? null
            : state.networks().get(task.ownAttachments(state).getFirst().networkId());
    List<String> nameservers = new ArrayList<>(dns(spec, "Nameservers"));
    if (first != null && !first.ingress()) {
      nameservers.retainAll(ResolvConf.loopback(nameservers));
      nameservers.addFirst(first.gateway());
    }
    return new TaskNames(
        nameservers,
        dns(spec, "Search"),
        dns(spec, "Options"),
        spec.hosts() == null ? List.of() : spec.hosts());
  }

  private static List<String> dns(ContainerSpec spec, String key) {
    Object values = spec.dnsConfig() == null ? null : spec.dnsConfig().get(key);
    return values instanceof List<?> list ? list.stream().map(String::valueOf).toList() : List.of();
  }

  /** Why this node cannot run a task that is new to it, or null. */
  static @Nullable String refusal(TaskRecord task) {
    // It is started only after its node has prepared it. A restored backup may bring it back.
    if (task.oneOff() && task.desiredState() != TaskState.READY) {
      return "this one-off task may have run already, and is not repeated";
    }
    String runtime = task.spec().runtime();
    return DesiredContainers.wanted(task) || Services.TaskSpec.PROCESS.equals(runtime)
        ? null
        : "this node does not support the task runtime \"" + runtime + "\"";
  }
}
