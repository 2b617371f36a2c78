package io.meshd.daemon.state;

import io.meshd.api.Containers;
import io.meshd.api.Nodes;
import io.meshd.api.RestartCondition;
import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.ComposeLabels;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads service specs, with the defaults for what a spec leaves out. */
public final class ServiceSpecs {
  /** Weight of nodes for which the spec gives none. */
  public static final int DEFAULT_WEIGHT = 100;

  /** Name and ID of the network that stands for each node's own interfaces. */
  public static final String HOST = "host";

  /** Name of each node's own bridge. */
  public static final String BRIDGE = "bridge";

  private ServiceSpecs() {}

  static boolean hasSwapOrImageOptions(Services.TaskSpec task) {
    return field(task.resources(), "SwapBytes") != null
        || field(task.resources(), "MemorySwappiness") != null
        || mounts(task).stream().anyMatch(mount -> mount.imageOptions() != null);
  }

  public static List<Containers.Mount> mounts(Services.TaskSpec task) {
    Services.ContainerSpec container = task.containerSpec();
    return container == null || container.mounts() == null ? List.of() : container.mounts();
  }

  /** The task's attachments to {@link NodeLocalNetwork}s, in the user's order. */
  public static List<Services.NetworkAttachmentConfig> nodeLocalNetworks(Services.TaskSpec task) {
    return task.networks() == null
        ? List.of()
        : task.networks().stream()
            .filter(Services.NetworkAttachmentConfig::onNodeLocalNetwork)
            .toList();
  }

  /** Whether its tasks are containers. */
  public static boolean container(Services.ServiceSpec spec) {
    Services.TaskSpec task = spec.taskTemplate();
    return task != null && !Services.TaskSpec.PROCESS.equals(task.runtime());
  }

  /**
   * Resources reserved for a task on its node.
   *
   * @param nanoCpus billionths of a processor
   */
  public record Reserved(long nanoCpus, long memoryBytes) {
    public Reserved plus(Reserved other) {
      return new Reserved(nanoCpus + other.nanoCpus, memoryBytes + other.memoryBytes);
    }

    /** Whether a further reservation fits on the node; resources that it does not ask for do. */
    public boolean fits(Reserved wanted, Nodes.Resources all) {
      return (wanted.nanoCpus == 0 || fits(nanoCpus, wanted.nanoCpus, all.nanoCpus()))
          && (wanted.memoryBytes == 0 || fits(memoryBytes, wanted.memoryBytes, all.memoryBytes()));
    }

    /** Whether an amount fits beside another. A negative one is a sum that has overflowed. */
    public static boolean fits(long used, long wanted, long all) {
      return used >= 0 && wanted >= 0 && wanted <= all - used;
    }
  }

  public static Reserved reserved(Services.TaskSpec task) {
    Object reservations = field(task.resources(), "Reservations");
    return new Reserved(
        number(field(reservations, "NanoCPUs")), number(field(reservations, "MemoryBytes")));
  }

  /** Finds a field of a part that is stored as it was sent, in upper or lower case, as Go does. */
  static @Nullable Object field(@Nullable Object object, String name) {
    if (object instanceof Map<?, ?> map) {
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        if (entry.getValue() != null && name.equalsIgnoreCase(String.valueOf(entry.getKey()))) {
          return entry.getValue();
        }
      }
    }
    return null;
  }

  private static long number(@Nullable Object value) {
    return value instanceof Number number ? Math.max(0, number.longValue()) : 0;
  }

  /** The mode in the words of Docker's flag {@code --mode}. */
  public static String mode(Services.ServiceSpec spec) {
    Services.ServiceMode mode = spec.mode();
    if (mode != null && mode.globalJob() != null) {
      return "global-job";
    }
    if (mode != null && mode.replicatedJob() != null) {
      return "replicated-job";
    }
    return mode != null && mode.global() != null ? "global" : "replicated";
  }

  /** Whether its tasks run until they are complete, and not for ever. */
  public static boolean job(Services.ServiceSpec spec) {
    return mode(spec).endsWith("-job");
  }

  /** Whether each suitable node has a task, of a service or of a job. */
  public static boolean global(Services.ServiceSpec spec) {
    return mode(spec).startsWith("global");
  }

  /**
   * The spec of a new task. A job's task is never started again once it is complete, so {@code any}
   * means {@code on-failure} there, as in Swarm. Stored with the task, this holds on nodes without
   * a leader too, and on nodes that know no jobs.
   */
  public static Services.TaskSpec taskSpec(Services.ServiceSpec spec) {
    Services.TaskSpec task = spec.taskTemplate();
    Services.RestartPolicy policy = task.restartPolicy();
    if (!job(spec) || RestartTiming.neverRestarts(task)) {
      return task;
    }
    String onFailure = RestartCondition.ON_FAILURE.word();
    return task.withRestartPolicy(
        policy == null
            ? new Services.RestartPolicy(onFailure, null, null, null)
            : new Services.RestartPolicy(
                onFailure, policy.delay(), policy.maxAttempts(), policy.window()));
  }

  /** Whether the service is to have tasks, so that one is to be expected where none is ready. */
  public static boolean wantsTasks(Services.ServiceSpec spec) {
    return !ComposeLabels.isStopped(spec)
        && (!mode(spec).equals("replicated") || replicas(spec) > 0);
  }

  /**
   * Number of tasks of a replicated service, 1 by default, or of completions that a replicated job
   * needs; meaningless for global ones.
   */
  public static long replicas(Services.ServiceSpec spec) {
    Services.ServiceMode mode = spec.mode();
    if (mode != null && mode.replicatedJob() != null) {
      Long total = mode.replicatedJob().totalCompletions();
      return total == null ? maxConcurrent(spec) : total;
    }
    if (mode == null || mode.replicated() == null || mode.replicated().replicas() == null) {
      return 1;
    }
    return mode.replicated().replicas();
  }

  /** The name of the service's stack, or null. */
  public static @Nullable String stack(Services.ServiceSpec spec) {
    return spec.labels() == null ? null : spec.labels().get(SpecOutline.STACK_LABEL);
  }

  /** Number of a replicated job's tasks that may run at the same time, 1 by default. */
  public static long maxConcurrent(Services.ServiceSpec spec) {
    Services.ReplicatedJob job = spec.mode() == null ? null : spec.mode().replicatedJob();
    return job == null || job.maxConcurrent() == null ? 1 : job.maxConcurrent();
  }

  /** The service's overlays in the user's order. */
  public static List<Services.NetworkAttachmentConfig> networks(Services.ServiceSpec spec) {
    return attachments(spec).stream()
        .filter(network -> !network.target().equals(HOST) && !network.onNodeLocalNetwork())
        .toList();
  }

  /** Whether the tasks use their nodes' own interfaces, as all processes of the node do. */
  public static boolean onHostNetwork(Services.TaskSpec task) {
    return task.networks() != null && onHostNetwork(task.networks());
  }

  static boolean namesHostNetwork(Services.ServiceSpec spec) {
    return spec.taskTemplate() != null && onHostNetwork(attachments(spec));
  }

  private static boolean onHostNetwork(List<Services.NetworkAttachmentConfig> attachments) {
    return attachments.stream().anyMatch(network -> network.target().equals(HOST));
  }

  /** All networks in the user's order; Docker's older field is read if the newer one is empty. */
  public static List<Services.NetworkAttachmentConfig> attachments(Services.ServiceSpec spec) {
    List<Services.NetworkAttachmentConfig> networks = spec.taskTemplate().networks();
    if (networks == null || networks.isEmpty()) {
      networks = spec.networks();
    }
    return networks == null ? List.of() : networks;
  }

  /** The ports as the user wrote them; {@link ServiceRecord#ports} has the allocated numbers. */
  public static List<Services.PortConfig> ports(Services.ServiceSpec spec) {
    Services.EndpointSpec endpoint = spec.endpointSpec();
    return endpoint == null || endpoint.ports() == null ? List.of() : endpoint.ports();
  }

  public static boolean dnsrr(Services.ServiceSpec spec) {
    return spec.endpointSpec() != null && "dnsrr".equals(spec.endpointSpec().mode());
  }

  /** How new flows are balanced; a record of nulls if the spec says nothing. */
  public static Services.Balancing balancing(Services.ServiceSpec spec) {
    Services.EndpointSpec endpoint = spec.endpointSpec();
    return endpoint == null || endpoint.balancing() == null
        ? Services.Balancing.DEFAULT
        : endpoint.balancing();
  }

  /** Weight of a node's tasks for new flows, 0 to 1000; looked up by node ID, then hostname. */
  public static int weight(Services.Balancing balancing, NodeRecord node) {
    Map<String, Integer> weights = balancing.weights();
    if (weights == null) {
      return DEFAULT_WEIGHT;
    }
    Integer exact = weights.get(weights.containsKey(node.id()) ? node.id() : node.hostname());
    if (exact != null) {
      return exact;
    }
    // Letter case makes no difference, as in placement constraints.
    return weights.entrySet().stream()
        .filter(weight -> weight.getKey().equalsIgnoreCase(node.hostname()))
        .mapToInt(Map.Entry::getValue)
        .min()
        .orElse(DEFAULT_WEIGHT);
  }

  public static boolean ingress(Services.PortConfig port) {
    return !host(port);
  }

  public static boolean host(Services.PortConfig port) {
    return "host".equals(port.publishMode());
  }

  /** Whether tasks see the client's own address on this port. */
  public static boolean preserves(Services.PortConfig port) {
    return ingress(port) && ("preserve".equals(port.clientAddress()) || preservesStrictly(port));
  }

  /** Whether a task may have routes and a firewall of its own, as a VPN client does. */
  public static boolean managesItsNetwork(Services.TaskSpec task) {
    List<String> added = task.containerSpec().capabilityAdd();
    var host = HostAccessCheck.host(task);
    return (host != null && Boolean.TRUE.equals(host.privileged()))
        || (added != null && added.stream().anyMatch(c -> c.matches("(?i)(CAP_)?(NET_ADMIN|ALL)")));
  }

  /** As {@link #managesItsNetwork}, and also for a process that runs as root. */
  public static boolean canManageItsNetwork(Services.TaskSpec task) {
    return Services.TaskSpec.PROCESS.equals(task.runtime())
        ? isRoot(task.containerSpec().user())
        : managesItsNetwork(task);
  }

  /** Whether a spec's {@code USER[:GROUP]} names root. */
  public static boolean isRoot(@Nullable String user) {
    return user == null || user.matches("(root|0*)(:.*)?");
  }

  /** Whether a port refuses external clients whose address it cannot preserve. */
  public static boolean preservesStrictly(Services.PortConfig port) {
    return "preserve-strict".equals(port.clientAddress());
  }

  public static boolean publishesIngress(List<Services.PortConfig> ports) {
    return ports.stream().anyMatch(ServiceSpecs::ingress);
  }

  /** Whether both ports are published on a common address. */
  public static boolean shareAddress(Services.PortConfig a, Services.PortConfig b) {
    return FloatingIps.shareAddress(a, b);
  }

  /** tcp or udp. */
  public static String protocol(Services.PortConfig port) {
    return port.protocol() == null || port.protocol().isEmpty() ? "tcp" : port.protocol();
  }

  /** The published port's number, or 0 if none was chosen. */
  public static int publishedPort(Services.PortConfig port) {
    return port.publishedPort() == null ? 0 : port.publishedPort();
  }

  /** The task template with another placement and other networks. */
  public static Services.TaskSpec with(
      Services.TaskSpec task,
      Services.@Nullable Placement placement,
      @Nullable List<Services.NetworkAttachmentConfig> networks) {
    return new Services.TaskSpec(
        task.containerSpec(),
        task.resources(),
        task.restartPolicy(),
        placement,
        networks,
        task.logDriver(),
        task.forceUpdate(),
        task.runtime(),
        task.restrictedEgress());
  }

  /** Whether two such tasks could corrupt the same files. */
  public static boolean writesToMounts(Services.TaskSpec task) {
    return mounts(task).stream()
        .anyMatch(
            mount ->
                !Boolean.TRUE.equals(mount.readOnly())
                    && !"tmpfs".equalsIgnoreCase(mount.type())
                    && !"image".equalsIgnoreCase(mount.type()));
  }

  public static boolean startsFirst(Services.ServiceSpec spec) {
    return spec.updateConfig() != null && spec.updateConfig().startsFirst();
  }
}
