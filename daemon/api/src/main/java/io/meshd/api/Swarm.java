package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** JSON types of {@code /swarm}, {@code /info} and {@code /version} (Docker Engine API). */
public final class Swarm {
  private Swarm() {}

  /** Linux takes clients' source ports from this one on (ip_local_port_range in ip(7)). */
  private static final int FIRST_EPHEMERAL_PORT = 32_768;

  /** Why a data path port is a bad choice; null if it is none. */
  public static @Nullable String dataPathPortWarning(int port) {
    return port < FIRST_EPHEMERAL_PORT
        ? null
        : ("the data path port %d is among the source ports that Linux gives to clients, from %d"
                + " on: a task's UDP socket that happens to get it has no egress")
            .formatted(port, FIRST_EPHEMERAL_PORT);
  }

  /**
   * meshd's field of the spec: nanoseconds for which a task waits for the lost node with its data.
   * It is absent if there is no limit.
   */
  public static final String VOLUME_WAIT = "VolumeWait";

  /** The value of {@link #VOLUME_WAIT} that removes the limit. */
  public static final long UNLIMITED_VOLUME_WAIT = -1;

  /** {@code POST /swarm/init}; answered with the node's ID as a JSON string. */
  public record InitRequest(
      @JsonProperty("ListenAddr") @Nullable String listenAddr,
      @JsonProperty("AdvertiseAddr") @Nullable String advertiseAddr,
      @JsonProperty("DataPathAddr") @Nullable String dataPathAddr,
      @JsonProperty("DataPathPort") @Nullable Integer dataPathPort,
      @JsonProperty("DefaultAddrPool") @Nullable List<String> defaultAddrPool,
      @JsonProperty("SubnetSize") @Nullable Integer subnetSize,
      @JsonProperty("ForceNewCluster") @Nullable Boolean forceNewCluster,
      @JsonProperty("Spec") @Nullable Map<String, Object> spec,
      @JsonProperty("AutoLockManagers") @Nullable Boolean autoLockManagers,
      @JsonProperty("Availability") @Nullable String availability) {}

  /** {@code POST /swarm/join}. */
  public record JoinRequest(
      @JsonProperty("ListenAddr") @Nullable String listenAddr,
      @JsonProperty("AdvertiseAddr") @Nullable String advertiseAddr,
      @JsonProperty("DataPathAddr") @Nullable String dataPathAddr,
      @JsonProperty("RemoteAddrs") List<String> remoteAddrs,
      @JsonProperty("JoinToken") String joinToken,
      @JsonProperty("Availability") @Nullable String availability) {}

  /** Answer to {@code POST /swarm/join} if there are warnings; else it is empty, as Docker's. */
  public record JoinResponse(@JsonProperty("Warnings") List<String> warnings) {}

  /** {@code GET /swarm/unlockkey}, empty when autolock is off; {@code POST /swarm/unlock}. */
  public record UnlockKey(@JsonProperty("UnlockKey") String key) {}

  /** {@code GET /swarm}; {@code tlsInfo}: the signing CA, during a rotation the new one. */
  public record SwarmInspect(
      @JsonProperty("ID") String id,
      @JsonProperty("Version") Services.Version version,
      @JsonProperty("CreatedAt") String createdAt,
      @JsonProperty("UpdatedAt") String updatedAt,
      @JsonProperty("Spec") Map<String, Object> spec,
      @JsonProperty("DefaultAddrPool") List<String> defaultAddrPool,
      @JsonProperty("SubnetSize") int subnetSize,
      @JsonProperty("DataPathPort") int dataPathPort,
      @JsonProperty("TLSInfo") Nodes.@Nullable TlsInfo tlsInfo,
      @JsonProperty("RootRotationInProgress") boolean rootRotationInProgress,
      @JsonProperty("JoinTokens") JoinTokens joinTokens) {}

  public record JoinTokens(
      @JsonProperty("Worker") String worker, @JsonProperty("Manager") String manager) {}

  /**
   * {@code GET /info}, without the fields that only the Engine knows.
   *
   * @param serverVersion a version of Docker, since Docker's clients compare it
   * @param meshdVersion version of the daemon; Docker has no such field
   */
  public record SystemInfo(
      @JsonProperty("ID") String id,
      @JsonProperty("Name") String name,
      @JsonProperty("ServerVersion") String serverVersion,
      @JsonProperty("MeshdVersion") String meshdVersion,
      @JsonProperty("OperatingSystem") String operatingSystem,
      @JsonProperty("OSType") String osType,
      @JsonProperty("Architecture") String architecture,
      @JsonProperty("NCPU") int ncpu,
      @JsonProperty("MemTotal") long memTotal,
      @JsonProperty("KernelVersion") String kernelVersion,
      @JsonProperty("Swarm") SwarmInfo swarm) {}

  /** {@code localNodeState}: inactive, pending, active, error or locked. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record SwarmInfo(
      @JsonProperty("NodeID") String nodeId,
      @JsonProperty("NodeAddr") String nodeAddr,
      @JsonProperty("LocalNodeState") String localNodeState,
      @JsonProperty("ControlAvailable") boolean controlAvailable,
      @JsonProperty("Error") String error,
      @JsonProperty("RemoteManagers") @Nullable List<RemoteManager> remoteManagers,
      @JsonProperty("Nodes") @Nullable Integer nodes,
      @JsonProperty("Managers") @Nullable Integer managers,
      @JsonProperty("Cluster") @Nullable Map<String, Object> cluster) {}

  public record RemoteManager(
      @JsonProperty("NodeID") String nodeId, @JsonProperty("Addr") String addr) {}

  public record VersionInfo(
      @JsonProperty("Version") String version,
      @JsonProperty("ApiVersion") String apiVersion,
      @JsonProperty("MinAPIVersion") String minApiVersion,
      @JsonProperty("Os") String os,
      @JsonProperty("Arch") String arch,
      @JsonProperty("KernelVersion") String kernelVersion) {}

  /** Body of all error answers. */
  public record ErrorResponse(@JsonProperty("message") String message) {}
}
