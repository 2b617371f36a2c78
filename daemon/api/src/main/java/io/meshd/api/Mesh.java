package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** JSON types of meshd's own calls, under {@link Paths#MESH}. */
public final class Mesh {
  private Mesh() {}

  /** {@code POST /mesh/v1/endpoints}; exactly one of netns (a path) and pid is set. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record EndpointAttachRequest(
      @JsonProperty("Network") String network,
      @JsonProperty("Service") @Nullable String service,
      @JsonProperty("Name") @Nullable String name,
      @JsonProperty("Netns") @Nullable String netns,
      @JsonProperty("Pid") @Nullable Integer pid,
      @JsonProperty("Address") @Nullable String address) {}

  /** {@code GET /mesh/v1/endpoints}: a network namespace or container that meshd did not start. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Endpoint(
      @JsonProperty("ID") String id,
      @JsonProperty("Name") String name,
      @JsonProperty("NetworkID") String networkId,
      @JsonProperty("NetworkName") String networkName,
      @JsonProperty("ServiceID") @Nullable String serviceId,
      @JsonProperty("NodeID") String nodeId,
      @JsonProperty("NodeName") String nodeName,
      @JsonProperty("Netns") String netns,
      @JsonProperty("Interface") String interfaceName,
      @JsonProperty("IPv4Address") String ipv4Address,
      @JsonProperty("MacAddress") String macAddress,
      @JsonProperty("IPv6Address") @Nullable String ipv6Address) {}

  /**
   * {@code POST /mesh/v1/container-endpoints}: asks for an address for a container of this node.
   *
   * @param id to get back an endpoint that the cluster has released; null for a new one
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ContainerAttachRequest(
      @JsonProperty("Network") String network,
      @JsonProperty("Address") @Nullable String address,
      @JsonProperty("ID") @Nullable String id) {}

  /** {@code POST /mesh/v1/container-endpoints/names}. */
  public record ContainerNames(@JsonProperty("Containers") List<ContainerName> containers) {}

  /**
   * Names that the Engine has for a container on a network.
   *
   * @param endpoint ID of the endpoint in meshd
   */
  public record ContainerName(
      @JsonProperty("Endpoint") String endpoint,
      @JsonProperty("Container") String container,
      @JsonProperty("Name") String name,
      @JsonProperty("Aliases") List<String> aliases) {}

  /**
   * {@code POST /mesh/v1/swarm-networks}: a network that a Docker Swarm created.
   *
   * @param id the ID in that Swarm
   * @param subnet CIDR
   * @param gateway without prefix length; null for the first address
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record AdoptedNetwork(
      @JsonProperty("ID") String id,
      @JsonProperty("Name") String name,
      @JsonProperty("Subnet") String subnet,
      @JsonProperty("Gateway") @Nullable String gateway,
      @JsonProperty("Options") @Nullable Map<String, String> options) {}

  /** {@code POST /mesh/v1/swarm-networks/ID/services}: all with a virtual IP on the network. */
  public record AdoptedServices(@JsonProperty("Services") List<AdoptedService> services) {}

  /**
   * A service of a Docker Swarm on one network.
   *
   * @param virtualIp without prefix length
   * @param backends addresses of its running tasks
   * @param draining addresses of the tasks that are about to stop
   */
  public record AdoptedService(
      @JsonProperty("ID") String id,
      @JsonProperty("Name") String name,
      @JsonProperty("VirtualIP") String virtualIp,
      @JsonProperty("Backends") List<String> backends,
      @JsonProperty("Draining") List<String> draining) {}

  /**
   * {@code GET /mesh/v1/page}: where this node serves the web page of the cluster.
   *
   * @param url with an IP address as its host
   * @param token that the page requires; null for none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Page(
      @JsonProperty("URL") String url, @JsonProperty("Token") @Nullable String token) {}

  /**
   * {@code GET /mesh/v1/counters}: values by counter name; drops are named as in the drop reasons.
   */
  public record Counters(@JsonProperty("Counters") Map<String, Long> counters) {}

  /**
   * {@code GET /mesh/v1/keys}: digests of the keys of gossip and of encrypted networks; the first
   * of each list encrypts.
   *
   * @param rotatedAt when the encrypting key last changed, RFC 3339; null for never
   * @param rotation WANTED, READABLE or SENDING during a rotation, else null
   */
  public record Keys(
      @JsonProperty("Gossip") List<String> gossip,
      @JsonProperty("Data") List<String> data,
      @JsonProperty("RotatedAt") @Nullable String rotatedAt,
      @JsonProperty("Rotation") @Nullable String rotation) {}

  /**
   * {@code GET /mesh/v1/gossip}: the cluster's gossip as one node sees it.
   *
   * @param health 0 is healthy; rises to 7 while other members do not answer this node
   * @param memberNews member changes that still have to be gossiped
   * @param recordNews record changes that still have to be gossiped
   * @param keys digests; the first key encrypts
   * @param counters values by name
   */
  public record Gossip(
      @JsonProperty("NodeID") String nodeId,
      @JsonProperty("Health") int health,
      @JsonProperty("MemberNews") int memberNews,
      @JsonProperty("RecordNews") int recordNews,
      @JsonProperty("Members") List<GossipMember> members,
      @JsonProperty("Records") List<GossipRecords> records,
      @JsonProperty("Keys") List<String> keys,
      @JsonProperty("Counters") Map<String, Long> counters) {}

  /**
   * {@code GET /mesh/v1/gossip/keys}: the keys themselves, in base64.
   *
   * @param keys the first one encrypts
   */
  public record GossipKeys(@JsonProperty("Keys") List<String> keys) {}

  /**
   * A member of the gossip cluster.
   *
   * @param hostname empty for a member that is no node of the swarm
   * @param address IP:port
   * @param state alive, suspect, dead or left
   * @param syncedMillis time since records were last compared with it; null for never
   * @param roundTripMicros of its last ping that was answered; null for none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record GossipMember(
      @JsonProperty("ID") String id,
      @JsonProperty("Hostname") String hostname,
      @JsonProperty("Address") String address,
      @JsonProperty("State") String state,
      @JsonProperty("Incarnation") long incarnation,
      @JsonProperty("Tags") Map<String, String> tags,
      @JsonProperty("SyncedMillis") @Nullable Long syncedMillis,
      @JsonProperty("RoundTripMicros") @Nullable Long roundTripMicros) {}

  /**
   * Summary of the records that a node has of another node on a network. Two nodes with equal
   * version and digest have the same records.
   *
   * @param networkId empty for the records that list which node is on which network
   * @param version the owner's run, and the last change up to which all are known
   * @param complete false while changes are known to be missing
   */
  public record GossipRecords(
      @JsonProperty("NetworkID") String networkId,
      @JsonProperty("NetworkName") String networkName,
      @JsonProperty("NodeID") String nodeId,
      @JsonProperty("Hostname") String hostname,
      @JsonProperty("Count") int count,
      @JsonProperty("Version") String version,
      @JsonProperty("Digest") String digest,
      @JsonProperty("Complete") boolean complete) {}

  /** {@code GET /containers/json}, shown by {@code meshctl ps}: a task of this node. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Container(
      @JsonProperty("Id") String id,
      @JsonProperty("Names") List<String> names,
      @JsonProperty("Image") String image,
      @JsonProperty("ImageID") String imageId,
      @JsonProperty("Command") String command,
      @JsonProperty("Created") long created,
      @JsonProperty("State") String state,
      @JsonProperty("Status") String status,
      @JsonProperty("Ports") List<Map<String, Object>> ports,
      @JsonProperty("Labels") Map<String, String> labels,
      @JsonProperty("HostConfig") @Nullable Map<String, Object> hostConfig,
      @JsonProperty("NetworkSettings") @Nullable Map<String, Object> networkSettings) {}

  /** {@code POST /containers/{id}/exec}; {@code container}: the ID again, sent by older clients. */
  public record ExecCreateRequest(
      @JsonProperty("AttachStdin") @Nullable Boolean attachStdin,
      @JsonProperty("AttachStdout") @Nullable Boolean attachStdout,
      @JsonProperty("AttachStderr") @Nullable Boolean attachStderr,
      @JsonProperty("Tty") @Nullable Boolean tty,
      @JsonProperty("Cmd") List<String> cmd,
      @JsonProperty("Env") @Nullable List<String> env,
      @JsonProperty("WorkingDir") @Nullable String workingDir,
      @JsonProperty("User") @Nullable String user,
      @JsonProperty("Privileged") @Nullable Boolean privileged,
      @JsonProperty("DetachKeys") @Nullable String detachKeys,
      @JsonProperty("ConsoleSize") @Nullable List<Integer> consoleSize,
      @JsonProperty("Container") @Nullable String container) {}

  /** {@code port}: the task's TCP port; null only checks that the task can be reached. */
  public record PortForwardRequest(@JsonProperty("Port") @Nullable Integer port) {}

  /** {@code POST /exec/{id}/start}; the connection then becomes a raw or framed stream. */
  public record ExecStartRequest(
      @JsonProperty("Detach") @Nullable Boolean detach,
      @JsonProperty("Tty") @Nullable Boolean tty,
      @JsonProperty("ConsoleSize") @Nullable List<Integer> consoleSize) {}

  /** {@code GET /exec/{id}/json}. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ExecInspect(
      @JsonProperty("ID") String id,
      @JsonProperty("Running") boolean running,
      @JsonProperty("ExitCode") @Nullable Integer exitCode,
      @JsonProperty("Pid") int pid,
      @JsonProperty("ContainerID") String containerId) {}

  public record IdResponse(@JsonProperty("Id") String id) {}

  /**
   * {@code GET /mesh/v1/state}: the newest state that the asked node has; never forwarded.
   *
   * @param version 0 when the node is in no cluster
   * @param digest SHA-256 in hexadecimal; equal on all managers at the same version
   */
  public record State(
      @JsonProperty("Version") long version, @JsonProperty("Digest") String digest) {}

  /** A change of an existing overlay. {@code defaultPolicy}: allow, deny or audit. */
  public record NetworkChange(@JsonProperty("DefaultPolicy") String defaultPolicy) {}
}
