package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** JSON types of {@code /services} (Docker Engine API, "Service"); durations are in nanoseconds. */
public final class Services {
  private Services() {}

  /** Spec of a service, as the user wrote it: {@code POST /services/create} and {@code /update}. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ServiceSpec(
      @JsonProperty("Name") String name,
      @JsonProperty("Labels") @Nullable Map<String, String> labels,
      @JsonProperty("TaskTemplate") TaskSpec taskTemplate,
      @JsonProperty("Mode") @Nullable ServiceMode mode,
      @JsonProperty("UpdateConfig") @Nullable UpdateConfig updateConfig,
      @JsonProperty("RollbackConfig") @Nullable UpdateConfig rollbackConfig,
      @JsonProperty("Networks") @Nullable List<NetworkAttachmentConfig> networks,
      @JsonProperty("EndpointSpec") @Nullable EndpointSpec endpointSpec) {
    public ServiceSpec withLabels(Map<String, String> other) {
      return new ServiceSpec(
          name, other, taskTemplate, mode, updateConfig, rollbackConfig, networks, endpointSpec);
    }

    /** The spec with that many replicas; unchanged for a global service or a job. */
    public ServiceSpec withReplicas(long count) {
      if (mode != null
          && (mode.global() != null || mode.replicatedJob() != null || mode.globalJob() != null)) {
        return this;
      }
      ServiceMode next = new ServiceMode(new Replicated(count), null);
      return new ServiceSpec(
          name, labels, taskTemplate, next, updateConfig, rollbackConfig, networks, endpointSpec);
    }

    public ServiceSpec withTaskTemplate(TaskSpec other) {
      return new ServiceSpec(
          name, labels, other, mode, updateConfig, rollbackConfig, networks, endpointSpec);
    }

    public ServiceSpec withEndpointSpec(@Nullable EndpointSpec other) {
      return new ServiceSpec(
          name, labels, taskTemplate, mode, updateConfig, rollbackConfig, networks, other);
    }
  }

  /**
   * Spec of a service's tasks.
   *
   * @param resources {@link Containers.Resources}
   * @param logDriver {@link Containers.LogDriver}
   * @param runtime {@code container} (Docker's default) or {@code process}. A process has an empty
   *     ContainerSpec.Image; its command line is Command plus Args. Docker's clients accept only
   *     {@code container} here, so they may ask for a process by the image {@link #PROCESS}, and
   *     see it that way
   * @param restrictedEgress meshd's own field, which it sets itself: true if the service has {@link
   *     Policy#allowTo}. So adding or removing that list replaces the tasks, and editing it does
   *     not
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record TaskSpec(
      @JsonProperty("ContainerSpec") ContainerSpec containerSpec,
      @JsonProperty("Resources") @Nullable Map<String, Object> resources,
      @JsonProperty("RestartPolicy") @Nullable RestartPolicy restartPolicy,
      @JsonProperty("Placement") @Nullable Placement placement,
      @JsonProperty("Networks") @Nullable List<NetworkAttachmentConfig> networks,
      @JsonProperty("LogDriver") @Nullable Map<String, Object> logDriver,
      @JsonProperty("ForceUpdate") @Nullable Long forceUpdate,
      @JsonProperty("Runtime") @Nullable String runtime,
      @Extension @JsonProperty("RestrictedEgress") @Nullable Boolean restrictedEgress) {
    public static final String PROCESS = "process";

    /** Creates a spec without meshd's own field. */
    public TaskSpec(
        ContainerSpec containerSpec,
        @Nullable Map<String, Object> resources,
        @Nullable RestartPolicy restartPolicy,
        @Nullable Placement placement,
        @Nullable List<NetworkAttachmentConfig> networks,
        @Nullable Map<String, Object> logDriver,
        @Nullable Long forceUpdate,
        @Nullable String runtime) {
      this(
          containerSpec,
          resources,
          restartPolicy,
          placement,
          networks,
          logDriver,
          forceUpdate,
          runtime,
          null);
    }

    public boolean hasRestrictedEgress() {
      return Boolean.TRUE.equals(restrictedEgress);
    }

    public TaskSpec withRestrictedEgress(boolean restricted) {
      return new TaskSpec(
          containerSpec,
          resources,
          restartPolicy,
          placement,
          networks,
          logDriver,
          forceUpdate,
          runtime,
          restricted ? true : null);
    }

    public TaskSpec with(ContainerSpec container, @Nullable String otherRuntime) {
      return new TaskSpec(
          container,
          resources,
          restartPolicy,
          placement,
          networks,
          logDriver,
          forceUpdate,
          otherRuntime,
          restrictedEgress);
    }

    public TaskSpec withForceUpdate(long count) {
      return new TaskSpec(
          containerSpec,
          resources,
          restartPolicy,
          placement,
          networks,
          logDriver,
          count,
          runtime,
          restrictedEgress);
    }

    public TaskSpec withRestartPolicy(RestartPolicy policy) {
      return new TaskSpec(
          containerSpec,
          resources,
          policy,
          placement,
          networks,
          logDriver,
          forceUpdate,
          runtime,
          restrictedEgress);
    }
  }

  /**
   * The program that a task runs, and its environment.
   *
   * @param image of a container; null for a process
   * @param command replaces the image's entrypoint in a container
   * @param stopGracePeriod nanoseconds
   * @param init whether a small init is process 1 of a container
   * @param dnsConfig {@link Containers.DnsConfig}
   * @param hosts lines of a hosts file, address first
   * @param host meshd's own field: what a container gets of its node; null for Docker's defaults
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ContainerSpec(
      @JsonProperty("Image") @Nullable String image,
      @JsonProperty("Labels") @Nullable Map<String, String> labels,
      @JsonProperty("Command") @Nullable List<String> command,
      @JsonProperty("Args") @Nullable List<String> args,
      @JsonProperty("Hostname") @Nullable String hostname,
      @JsonProperty("Env") @Nullable List<String> env,
      @JsonProperty("Dir") @Nullable String dir,
      @JsonProperty("User") @Nullable String user,
      @JsonProperty("StopSignal") @Nullable String stopSignal,
      @JsonProperty("StopGracePeriod") @Nullable Long stopGracePeriod,
      @JsonProperty("Init") @Nullable Boolean init,
      @JsonProperty("Isolation") @Nullable String isolation,
      @JsonProperty("DNSConfig") @Nullable Map<String, Object> dnsConfig,
      @JsonProperty("Hosts") @Nullable List<String> hosts,
      @JsonProperty("Groups") @Nullable List<String> groups,
      @JsonProperty("Privileges") Containers.@Nullable Privileges privileges,
      @JsonProperty("TTY") @Nullable Boolean tty,
      @JsonProperty("OpenStdin") @Nullable Boolean openStdin,
      @JsonProperty("ReadOnly") @Nullable Boolean readOnly,
      @JsonProperty("Mounts") @Nullable List<Containers.Mount> mounts,
      @JsonProperty("Healthcheck") Containers.@Nullable HealthConfig healthcheck,
      @JsonProperty("OomScoreAdj") @Nullable Long oomScoreAdj,
      @JsonProperty("Sysctls") @Nullable Map<String, String> sysctls,
      @JsonProperty("CapabilityAdd") @Nullable List<String> capabilityAdd,
      @JsonProperty("CapabilityDrop") @Nullable List<String> capabilityDrop,
      @JsonProperty("Ulimits") @Nullable List<Containers.Ulimit> ulimits,
      @JsonProperty("Secrets") @Nullable List<SecretReference> secrets,
      @JsonProperty("Configs") @Nullable List<ConfigReference> configs,
      @Extension @JsonProperty("HostAccess") @Nullable HostAccess host) {
    /** Creates a spec without meshd's own fields. */
    public ContainerSpec(
        @Nullable String image,
        @Nullable Map<String, String> labels,
        @Nullable List<String> command,
        @Nullable List<String> args,
        @Nullable String hostname,
        @Nullable List<String> env,
        @Nullable String dir,
        @Nullable String user,
        @Nullable String stopSignal,
        @Nullable Long stopGracePeriod,
        @Nullable Boolean init,
        @Nullable String isolation,
        @Nullable Map<String, Object> dnsConfig,
        @Nullable List<String> hosts,
        @Nullable List<String> groups,
        Containers.@Nullable Privileges privileges,
        @Nullable Boolean tty,
        @Nullable Boolean openStdin,
        @Nullable Boolean readOnly,
        @Nullable List<Containers.Mount> mounts,
        Containers.@Nullable HealthConfig healthcheck,
        @Nullable Long oomScoreAdj,
        @Nullable Map<String, String> sysctls,
        @Nullable List<String> capabilityAdd,
        @Nullable List<String> capabilityDrop,
        @Nullable List<Containers.Ulimit> ulimits,
        @Nullable List<SecretReference> secrets,
        @Nullable List<ConfigReference> configs) {
      this(
          image,
          labels,
          command,
          args,
          hostname,
          env,
          dir,
          user,
          stopSignal,
          stopGracePeriod,
          init,
          isolation,
          dnsConfig,
          hosts,
          groups,
          privileges,
          tty,
          openStdin,
          readOnly,
          mounts,
          healthcheck,
          oomScoreAdj,
          sysctls,
          capabilityAdd,
          capabilityDrop,
          ulimits,
          secrets,
          configs,
          null);
    }

    /** The image without its tag and digest, and without the name of Docker's own registry. */
    public String repository() {
      return String.valueOf(image)
          .replaceFirst("(:[^/:@]*)?(@.*)?$", "")
          .replaceFirst("^(docker\\.io/)?(library/)?", "");
    }

    public ContainerSpec withHost(@Nullable HostAccess other) {
      return copy(image, hostname, env, stopGracePeriod, mounts, secrets, configs, other);
    }

    public ContainerSpec withImage(@Nullable String other) {
      return copy(other, hostname, env, stopGracePeriod, mounts, secrets, configs, host);
    }

    public ContainerSpec withEnv(List<String> others) {
      return copy(image, hostname, others, stopGracePeriod, mounts, secrets, configs, host);
    }

    public ContainerSpec withStopGracePeriod(long nanoseconds) {
      return copy(image, hostname, env, nanoseconds, mounts, secrets, configs, host);
    }

    /** Replaces the fields that a task fills in. */
    public ContainerSpec filled(
        @Nullable String name, @Nullable List<String> environment, List<Containers.Mount> mounted) {
      return copy(image, name, environment, stopGracePeriod, mounted, secrets, configs, host);
    }

    public ContainerSpec withMounts(List<Containers.Mount> others) {
      return filled(hostname, env, others);
    }

    /** Replaces the secrets and configs. */
    public ContainerSpec with(
        List<SecretReference> otherSecrets, List<ConfigReference> otherConfigs) {
      return copy(image, hostname, env, stopGracePeriod, mounts, otherSecrets, otherConfigs, host);
    }

    /** Copies the spec with new values for the fields that change; the only copy by position. */
    private ContainerSpec copy(
        @Nullable String newImage,
        @Nullable String newHostname,
        @Nullable List<String> newEnv,
        @Nullable Long newStopGracePeriod,
        @Nullable List<Containers.Mount> newMounts,
        @Nullable List<SecretReference> newSecrets,
        @Nullable List<ConfigReference> newConfigs,
        @Nullable HostAccess newHost) {
      return new ContainerSpec(
          newImage,
          labels,
          command,
          args,
          newHostname,
          newEnv,
          dir,
          user,
          stopSignal,
          newStopGracePeriod,
          init,
          isolation,
          dnsConfig,
          hosts,
          groups,
          privileges,
          tty,
          openStdin,
          readOnly,
          newMounts,
          healthcheck,
          oomScoreAdj,
          sysctls,
          capabilityAdd,
          capabilityDrop,
          ulimits,
          newSecrets,
          newConfigs,
          newHost);
    }
  }

  /**
   * What a container gets of its node.
   *
   * @param devices as for {@code docker run --device}: {@code /dev/a[:/dev/b][:rwm]}
   * @param shmSize of /dev/shm, in bytes
   * @param socket {@code discovery} limits the Docker socket that it mounts; null for the full one
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record HostAccess(
      @JsonProperty("Devices") @Nullable List<String> devices,
      @JsonProperty("Privileged") @Nullable Boolean privileged,
      @JsonProperty("ShmSize") @Nullable Long shmSize,
      @JsonProperty("Socket") @Nullable String socket) {
    /** Creates settings that do not limit the socket. */
    public HostAccess(
        @Nullable List<String> devices, @Nullable Boolean privileged, @Nullable Long shmSize) {
      this(devices, privileged, shmSize, null);
    }
  }

  /** A secret that tasks get; Docker requires its ID and its name. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record SecretReference(
      @JsonProperty("File") @Nullable ReferenceFile file,
      @JsonProperty("SecretID") @Nullable String secretId,
      @JsonProperty("SecretName") @Nullable String secretName) {}

  /** A config that tasks get; Docker requires its ID and its name. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ConfigReference(
      @JsonProperty("File") @Nullable ReferenceFile file,
      @JsonProperty("ConfigID") @Nullable String configId,
      @JsonProperty("ConfigName") @Nullable String configName) {}

  /**
   * The file in which a task finds a secret or config.
   *
   * @param name a path; a relative one is below /run/secrets for secrets, below / for configs
   * @param uid in digits, as is {@code gid}
   * @param mode permission bits, 292 for 0444
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ReferenceFile(
      @JsonProperty("Name") @Nullable String name,
      @JsonProperty("UID") @Nullable String uid,
      @JsonProperty("GID") @Nullable String gid,
      @JsonProperty("Mode") @Nullable Long mode) {}

  /** {@code condition}: none, on-failure or any (default). */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record RestartPolicy(
      @JsonProperty("Condition") @Nullable String condition,
      @JsonProperty("Delay") @Nullable Long delay,
      @JsonProperty("MaxAttempts") @Nullable Long maxAttempts,
      @JsonProperty("Window") @Nullable Long window) {
    public boolean is(RestartCondition other) {
      return other.matches(condition);
    }
  }

  /**
   * @param constraints node.id, node.hostname, node.role or node.labels.K, with == or !=
   * @param preferences {@link Containers.PlacementPreference}, the most important first
   * @param platforms {@link Containers.Platform} of the image, of which a node must have one
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Placement(
      @JsonProperty("Constraints") @Nullable List<String> constraints,
      @JsonProperty("Preferences") @Nullable List<Map<String, Object>> preferences,
      @JsonProperty("MaxReplicas") @Nullable Long maxReplicas,
      @JsonProperty("Platforms") @Nullable List<Map<String, Object>> platforms) {}

  /** Exactly one of the four is set. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ServiceMode(
      @JsonProperty("Replicated") @Nullable Replicated replicated,
      @JsonProperty("Global") @Nullable Global global,
      @JsonProperty("ReplicatedJob") @Nullable ReplicatedJob replicatedJob,
      @JsonProperty("GlobalJob") @Nullable GlobalJob globalJob) {
    /** The mode of a service that runs until it is removed. */
    public ServiceMode(@Nullable Replicated replicated, @Nullable Global global) {
      this(replicated, global, null, null);
    }

    /** The mode of a job, whose tasks run until they are complete. */
    public ServiceMode(@Nullable ReplicatedJob replicatedJob, @Nullable GlobalJob globalJob) {
      this(null, null, replicatedJob, globalJob);
    }
  }

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Replicated(@JsonProperty("Replicas") @Nullable Long replicas) {}

  public record Global() {}

  /**
   * @param maxConcurrent tasks that run at the same time at most
   * @param totalCompletions tasks that have to end with exit code 0
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ReplicatedJob(
      @JsonProperty("MaxConcurrent") @Nullable Long maxConcurrent,
      @JsonProperty("TotalCompletions") @Nullable Long totalCompletions) {}

  public record GlobalJob() {}

  /** {@code order}: stop-first (default) or start-first. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record UpdateConfig(
      @JsonProperty("Parallelism") @Nullable Long parallelism,
      @JsonProperty("Delay") @Nullable Long delay,
      @JsonProperty("FailureAction") @Nullable String failureAction,
      @JsonProperty("Monitor") @Nullable Long monitor,
      @JsonProperty("MaxFailureRatio") @Nullable Double maxFailureRatio,
      @JsonProperty("Order") @Nullable String order) {
    public boolean startsFirst() {
      return "start-first".equals(order);
    }
  }

  /**
   * @param target ID or name of a network in requests; the ID in answers
   * @param nodeLocal meshd's own field, which it sets itself: whether the network has a local
   *     driver of the Engine, so that the cluster assigns no addresses there
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record NetworkAttachmentConfig(
      @JsonProperty("Target") String target,
      @JsonProperty("Aliases") @Nullable List<String> aliases,
      @JsonProperty("DriverOpts") @Nullable Map<String, String> driverOpts,
      @Extension @JsonProperty("NodeLocal") @Nullable Boolean nodeLocal) {

    /** The driver option with an interface's sysctls. */
    public static final String SYSCTLS = "com.docker.network.endpoint.sysctls";

    /** The driver option with an interface's name. */
    public static final String INTERFACE_NAME = "com.docker.network.endpoint.ifname";

    public NetworkAttachmentConfig(
        String target, @Nullable List<String> aliases, @Nullable Map<String, String> driverOpts) {
      this(target, aliases, driverOpts, null);
    }

    public boolean onNodeLocalNetwork() {
      return Boolean.TRUE.equals(nodeLocal);
    }
  }

  /**
   * @param mode vip (default) or dnsrr
   * @param balancing meshd's own field: how a virtual IP and published ports choose a task; null
   *     for defaults
   * @param ingressDnsrr meshd's own field: explicit consent to publish in ingress mode with dnsrr
   * @param policy meshd's own field: who may connect to the tasks; null for the networks' defaults
   * @param routes meshd's own field: the subnets (CIDR) for which the tasks route
   * @param addresses meshd's own field: addresses chosen by the user
   * @param publishNetwork meshd's own field: the overlay over which ingress ports reach the tasks
   * @param floatingExclusive meshd's own field: whether the floating addresses of the ports are
   *     closed for all ports that do not name them
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record EndpointSpec(
      @JsonProperty("Mode") @Nullable String mode,
      @JsonProperty("Ports") @Nullable List<PortConfig> ports,
      @Extension @JsonProperty("Balancing") @Nullable Balancing balancing,
      @Extension @JsonProperty("IngressDNSRR") @Nullable Boolean ingressDnsrr,
      @Extension @JsonProperty("Policy") @Nullable Policy policy,
      @Extension @JsonProperty("Routes") @Nullable List<String> routes,
      @Extension @JsonProperty("Addresses") @Nullable FixedAddresses addresses,
      @Extension @JsonProperty("PublishNetwork") @Nullable String publishNetwork,
      @Extension @JsonProperty("FloatingExclusive") @Nullable Boolean floatingExclusive) {

    /** Creates a spec that chooses no network for its ports, and closes no floating address. */
    public EndpointSpec(
        @Nullable String mode,
        @Nullable List<PortConfig> ports,
        @Nullable Balancing balancing,
        @Nullable Boolean ingressDnsrr,
        @Nullable Policy policy,
        @Nullable List<String> routes,
        @Nullable FixedAddresses addresses) {
      this(mode, ports, balancing, ingressDnsrr, policy, routes, addresses, null, null);
    }

    /** Creates a spec without meshd's own fields. */
    public EndpointSpec(@Nullable String mode, @Nullable List<PortConfig> ports) {
      this(mode, ports, null, null);
    }

    /** Creates a spec without policy, routes and fixed addresses. */
    public EndpointSpec(
        @Nullable String mode,
        @Nullable List<PortConfig> ports,
        @Nullable Balancing balancing,
        @Nullable Boolean ingressDnsrr) {
      this(mode, ports, balancing, ingressDnsrr, null, null, null);
    }

    /** Replaces Docker's fields, and keeps meshd's own. */
    public EndpointSpec with(@Nullable String otherMode, @Nullable List<PortConfig> otherPorts) {
      return new EndpointSpec(
          otherMode,
          otherPorts,
          balancing,
          ingressDnsrr,
          policy,
          routes,
          addresses,
          publishNetwork,
          floatingExclusive);
    }
  }

  /**
   * Who may open connections to a service's tasks, and where these may connect.
   *
   * @param allowFrom rules such as {@code app:5432}; empty for nobody, null for the networks'
   *     defaults
   * @param mode enforce (default), or audit: only report what would be dropped
   * @param allowTo destinations outside the overlays, such as {@code public:443}; empty for none,
   *     null for all
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Policy(
      @JsonProperty("AllowFrom") @Nullable List<String> allowFrom,
      @JsonProperty("Mode") @Nullable String mode,
      @JsonProperty("AllowTo") @Nullable List<String> allowTo) {
    /** Creates a policy that does not restrict egress. */
    public Policy(@Nullable List<String> allowFrom, @Nullable String mode) {
      this(allowFrom, mode, null);
    }
  }

  /**
   * Addresses chosen by the user. Each belongs to the service's network whose subnet contains it.
   *
   * @param slots the tasks' addresses, in the order of their slots
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record FixedAddresses(
      @JsonProperty("VirtualIPs") @Nullable List<String> virtualIps,
      @JsonProperty("Slots") @Nullable List<String> slots) {}

  /**
   * How new flows are distributed over a service's ready tasks.
   *
   * @param affinity none (default), or client-ip: all flows of a client go to one task while it is
   *     ready
   * @param preferLocal whether to use tasks on other nodes only when this one has none
   * @param preferSame a node label: tasks on nodes with another value than this node's are used
   *     only when no task on the others works
   * @param weights by node ID or hostname, 0 to 1000; 100 for nodes not listed; 0 for no new flows
   * @param slowStart nanoseconds over which a task that became ready grows to its full share
   * @param ejectOutliers whether tasks that refuse connections are left out for a while; default
   *     true
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Balancing(
      @JsonProperty("Affinity") @Nullable String affinity,
      @JsonProperty("PreferLocal") @Nullable Boolean preferLocal,
      @JsonProperty("PreferSame") @Nullable String preferSame,
      @JsonProperty("Weights") @Nullable Map<String, Integer> weights,
      @JsonProperty("SlowStart") @Nullable Long slowStart,
      @JsonProperty("EjectOutliers") @Nullable Boolean ejectOutliers) {
    public static final Balancing DEFAULT = new Balancing(null, null, null, null, null, null);
  }

  /**
   * @param protocol tcp or udp
   * @param publishMode ingress or host
   * @param publishedPort null or 0 to allocate one
   * @param hostIp meshd's own field: the only address of each node to listen on; null for all
   * @param clientAddress meshd's own field: the client address that a task sees. snat (default):
   *     the node's on the ingress network. overlay: the node's on the task's overlay. proxy-v2
   *     (TCP): as snat, with the client's in a header before the first byte. preserve: the client's
   *     where possible; else a stand-in, and the reason is counted. preserve-strict: refuses the
   *     client instead
   * @param allow meshd's own field: the clients that may connect, as addresses or subnets (CIDR);
   *     null for all
   * @param floatingIps meshd's own field: addresses that one live node holds for this port
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record PortConfig(
      @JsonProperty("Name") @Nullable String name,
      @JsonProperty("Protocol") @Nullable String protocol,
      @JsonProperty("TargetPort") int targetPort,
      @JsonProperty("PublishedPort") @Nullable Integer publishedPort,
      @JsonProperty("PublishMode") @Nullable String publishMode,
      @Extension @JsonProperty("HostIP") @Nullable String hostIp,
      @Extension @JsonProperty("ClientAddress") @Nullable String clientAddress,
      @Extension @JsonProperty("Allow") @Nullable List<String> allow,
      @Extension @JsonProperty("FloatingIPs") @Nullable List<String> floatingIps) {
    /** Creates a port without meshd's own fields. */
    public PortConfig(
        @Nullable String name,
        @Nullable String protocol,
        int targetPort,
        @Nullable Integer publishedPort,
        @Nullable String publishMode) {
      this(name, protocol, targetPort, publishedPort, publishMode, null, null);
    }

    /** Creates a port without an allow-list and floating addresses. */
    public PortConfig(
        @Nullable String name,
        @Nullable String protocol,
        int targetPort,
        @Nullable Integer publishedPort,
        @Nullable String publishMode,
        @Nullable String hostIp,
        @Nullable String clientAddress) {
      this(
          name,
          protocol,
          targetPort,
          publishedPort,
          publishMode,
          hostIp,
          clientAddress,
          null,
          null);
    }

    public PortConfig withPublishedPort(int number) {
      return new PortConfig(
          name,
          protocol,
          targetPort,
          number,
          publishMode,
          hostIp,
          clientAddress,
          allow,
          floatingIps);
    }

    /** Replaces the settings that a node applies without the task. */
    public PortConfig with(
        @Nullable String otherClientAddress,
        @Nullable List<String> otherAllow,
        @Nullable List<String> otherFloatingIps) {
      return new PortConfig(
          name,
          protocol,
          targetPort,
          publishedPort,
          publishMode,
          hostIp,
          otherClientAddress,
          otherAllow,
          otherFloatingIps);
    }
  }

  /**
   * {@code GET /services} and {@code GET /services/{id}}.
   *
   * @param schedulingError why the leader keeps failing to create or change the service's tasks
   * @param awaitedService the one for which the label wait-for holds back its update or tasks
   * @param time the leader's clock, RFC 3339; only with the query parameter {@code time}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Service(
      @JsonProperty("ID") String id,
      @JsonProperty("Version") Version version,
      @JsonProperty("CreatedAt") String createdAt,
      @JsonProperty("UpdatedAt") String updatedAt,
      @JsonProperty("Spec") ServiceSpec spec,
      @JsonProperty("PreviousSpec") @Nullable ServiceSpec previousSpec,
      @JsonProperty("Endpoint") ServiceEndpoint endpoint,
      @JsonProperty("UpdateStatus") @Nullable UpdateStatus updateStatus,
      @JsonProperty("ServiceStatus") @Nullable ServiceStatus serviceStatus,
      @JsonProperty("JobStatus") @Nullable JobStatus jobStatus,
      @Extension @JsonProperty("SchedulingError") @Nullable String schedulingError,
      @Extension @JsonProperty("LocalVolumes") @Nullable ServiceVolumes localVolumes,
      @Extension @JsonProperty("Deploy") @Nullable Deploy deploy,
      @Extension @JsonProperty("AwaitedService") @Nullable String awaitedService,
      @Extension @JsonProperty("Time") @Nullable String time) {}

  /**
   * The last deploy by meshctl that has created or changed a service. It names itself by the query
   * parameter {@code deploy} of these calls.
   *
   * @param index orders the deploys of a stack
   * @param current false after any other update
   * @param undo only with the query parameter {@code undo}, and only if a manager has stored it
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Deploy(
      @JsonProperty("ID") String id,
      @JsonProperty("Index") long index,
      @JsonProperty("Current") boolean current,
      @JsonProperty("Undo") Deploys.@Nullable Undo undo) {}

  public record Version(@JsonProperty("Index") long index) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ServiceEndpoint(
      @JsonProperty("Spec") @Nullable EndpointSpec spec,
      @JsonProperty("Ports") @Nullable List<PortConfig> ports,
      @JsonProperty("VirtualIPs") @Nullable List<VirtualIp> virtualIps,
      @Extension @JsonProperty("IPv6VirtualIPs") @Nullable List<VirtualIp> ipv6VirtualIps) {}

  /** {@code addr}: virtual IP with prefix length, as in 10.0.1.2/24. */
  public record VirtualIp(
      @JsonProperty("NetworkID") String networkId, @JsonProperty("Addr") String addr) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record UpdateStatus(
      @JsonProperty("State") @Nullable String state,
      @JsonProperty("StartedAt") @Nullable String startedAt,
      @JsonProperty("CompletedAt") @Nullable String completedAt,
      @JsonProperty("Message") @Nullable String message) {
    public boolean is(UpdateState other) {
      return other.matches(state);
    }

    /** Whether this is any state of a rollback, including one that a newer version adds. */
    public boolean rollback() {
      return state != null && state.startsWith("rollback");
    }

    /** Whether this is any paused state, including one that a newer version adds. */
    public boolean paused() {
      return state != null && state.endsWith("paused");
    }

    /** The message of a running update, if it says more than Docker's; otherwise null. */
    public @Nullable String waiting() {
      return is(UpdateState.UPDATING) && !FixedText.UPDATE_IN_PROGRESS.matches(message)
          ? message
          : null;
    }
  }

  /**
   * Present only in jobs.
   *
   * @param jobIteration number of the job's current run, from 0; each update starts the next
   * @param lastExecution time when that run was asked for, RFC 3339
   */
  public record JobStatus(
      @JsonProperty("JobIteration") Version jobIteration,
      @JsonProperty("LastExecution") String lastExecution) {}

  /**
   * Present only in {@code GET /services?status=true}.
   *
   * @param completedTasks of the current run of a job
   */
  public record ServiceStatus(
      @JsonProperty("RunningTasks") long runningTasks,
      @JsonProperty("DesiredTasks") long desiredTasks,
      @JsonProperty("CompletedTasks") long completedTasks) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record CreateResponse(
      @JsonProperty("ID") String id, @JsonProperty("Warnings") @Nullable List<String> warnings) {}

  public record UpdateResponse(@JsonProperty("Warnings") @Nullable List<String> warnings) {}
}
