package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** JSON types of {@code /tasks} (Docker Engine API, "Task"). */
public final class Tasks {
  private Tasks() {}

  /**
   * Whether this client gets the desired state {@code running} for a task that has ended and awaits
   * its restart. By that, the waiting commands of every meshctl tell a crash loop from a task that
   * was stopped. All other clients get {@code shutdown}, as from Swarm.
   */
  public static boolean keepsDesiredState(@Nullable String userAgent) {
    return userAgent != null && (userAgent.equals("meshctl") || userAgent.startsWith("meshctl/"));
  }

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Task(
      @JsonProperty("ID") String id,
      @JsonProperty("Version") Services.Version version,
      @JsonProperty("CreatedAt") String createdAt,
      @JsonProperty("UpdatedAt") String updatedAt,
      @JsonProperty("Labels") Map<String, String> labels,
      @JsonProperty("Spec") Services.TaskSpec spec,
      @JsonProperty("ServiceID") String serviceId,
      @JsonProperty("Slot") @Nullable Long slot,
      @JsonProperty("NodeID") @Nullable String nodeId,
      @JsonProperty("Status") TaskStatus status,
      @JsonProperty("DesiredState") String desiredState,
      @JsonProperty("NetworksAttachments") @Nullable List<NetworkAttachment> networksAttachments,
      @JsonProperty("GenericResources") @Nullable List<Nodes.GenericResource> genericResources,
      @JsonProperty("JobIteration") Services.@Nullable Version jobIteration) {
    public boolean is(TaskState state) {
      return state.matches(status.state);
    }

    public boolean desires(TaskState state) {
      return state.matches(desiredState);
    }

    public boolean is(TaskHealth health) {
      return is(TaskState.RUNNING) && health.matches(status.health);
    }

    /** The task's ID, which also changes with each of its {@link TaskExits}. */
    public String runId() {
      return TaskExits.runId(id, status.exits);
    }

    /** Whether the task runs, and its health is good. */
    public boolean runsWell() {
      return is(TaskState.RUNNING) && TaskHealth.isGood(status.health);
    }
  }

  /**
   * {@code state}: a {@link TaskState}. {@code health}: meshd's own field, a {@link TaskHealth}.
   * {@code exits}: meshd's own field, for a task whose container has stopped and can run again.
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record TaskStatus(
      @JsonProperty("Timestamp") String timestamp,
      @JsonProperty("State") String state,
      @JsonProperty("Message") @Nullable String message,
      @JsonProperty("Err") @Nullable String err,
      @JsonProperty("ContainerStatus") @Nullable ContainerStatus containerStatus,
      @JsonProperty("PortStatus") @Nullable PortStatus portStatus,
      @Extension @JsonProperty("Health") @Nullable String health,
      @Extension @JsonProperty("Exits") @Nullable TaskExits exits) {
    /** The status of a task whose process has not exited before. */
    public TaskStatus(
        String timestamp,
        String state,
        @Nullable String message,
        @Nullable String err,
        @Nullable ContainerStatus containerStatus,
        @Nullable PortStatus portStatus,
        @Nullable String health) {
      this(timestamp, state, message, err, containerStatus, portStatus, health, null);
    }

    /** Whether the task has ended: for good, unless it has {@link #exits}. */
    public boolean hasEnded() {
      TaskState known = ApiEnum.find(TaskState.values(), state);
      return known != null && known.terminal();
    }
  }

  /**
   * {@code imageId}: meshd's own field; ID of the image that the node found under the image's name.
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ContainerStatus(
      @JsonProperty("ContainerID") String containerId,
      @JsonProperty("PID") @Nullable Integer pid,
      @JsonProperty("ExitCode") @Nullable Integer exitCode,
      @Extension @JsonProperty("ImageID") @Nullable String imageId) {}

  public record PortStatus(@JsonProperty("Ports") @Nullable List<Services.PortConfig> ports) {}

  /**
   * @param addresses the one IPv4 address with its prefix length, as in 10.0.1.3/24. Proxies such
   *     as Traefik use the last one of the list
   * @param ipv6Address meshd's own field, on a network with IPv6
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record NetworkAttachment(
      @JsonProperty("Network") AttachedNetwork network,
      @JsonProperty("Addresses") List<String> addresses,
      @JsonProperty("IPv6Address") @Nullable String ipv6Address) {}

  public record AttachedNetwork(
      @JsonProperty("ID") String id,
      @JsonProperty("Version") Services.Version version,
      @JsonProperty("CreatedAt") String createdAt,
      @JsonProperty("UpdatedAt") String updatedAt,
      @JsonProperty("Spec") Map<String, Object> spec,
      @JsonProperty("DriverState") @Nullable NetworkDriver driverState,
      @JsonProperty("IPAMOptions") @Nullable IpamOptions ipamOptions) {}

  public record NetworkDriver(
      @JsonProperty("Name") String name, @JsonProperty("Options") Map<String, String> options) {}

  public record IpamOptions(
      @JsonProperty("Driver") Map<String, String> driver,
      @JsonProperty("Configs") List<AttachedSubnet> configs) {}

  /** {@code ipRange}: the range again, under the name that it had up to meshd 0.6. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record AttachedSubnet(
      @JsonProperty("Subnet") @Nullable String subnet,
      @JsonProperty("Range") @Nullable String range,
      @JsonProperty("IPRange") @Nullable String ipRange,
      @JsonProperty("Gateway") @Nullable String gateway,
      @JsonProperty("AuxiliaryAddresses") @Nullable Map<String, String> auxiliaryAddresses) {
    public static AttachedSubnet of(Networks.IpamConfig config) {
      return new AttachedSubnet(
          config.subnet(),
          config.ipRange(),
          config.ipRange(),
          config.gateway(),
          config.auxiliaryAddresses());
    }
  }
}
