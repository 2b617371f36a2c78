package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.ApiEnum;
import io.meshd.api.ApiVersion;
import io.meshd.api.Availability;
import io.meshd.api.DiskLevel;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.VersionFloor;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A member of the cluster.
 *
 * @param id 25 characters, base 36
 * @param version the state version of its last change
 * @param createdAt RFC 3339 with nanoseconds, like every time in the state
 * @param spec what the operator set: labels, role, availability
 * @param vtep underlay address for VXLAN (the data path address), IPv6 without brackets
 * @param controlAddress address and port of the control listener, written as a {@link
 *     ControlAddress}
 * @param number unique among the nodes; it selects the node's slice and stand-in address ({@code
 *     NodeNumbers}). Null in the state of an older daemon, until the next command
 * @param status as the leader last saw it
 * @param statusMessage for users; code asks for the {@link NodeCondition}
 * @param exclusionVersion the state version of the last change of {@code spec} after which the node
 *     no longer met the constraints of some service; null if there was none
 * @param formerNumber the number before the node got a slice. Open connections still use its
 *     stand-in address
 * @param abandonedAt see {@link #abandoned}
 * @param removedVolumes see {@code volume.RemovedVolumes}; the oldest first, and null for none
 * @param lastImages see {@code volume.LastImages}; likewise
 */
public record NodeRecord(
    String id,
    long version,
    String createdAt,
    String updatedAt,
    Nodes.NodeSpec spec,
    Nodes.NodeDescription description,
    String vtep,
    String controlAddress,
    NodeState status,
    @Nullable String statusMessage,
    @Nullable Integer number,
    @Nullable Long exclusionVersion,
    @Nullable Integer formerNumber,
    @Nullable String abandonedAt,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> removedVolumes,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> lastImages) {

  /** Nodes with a lower number have a slice of source ports for clients' addresses. */
  public static final int SLICES = 128;

  /** Engine label with the API version of the node's Docker Engine. */
  public static final String DOCKER = "meshd.docker-api";

  /** Engine label with the {@link #imageStore}, if it is not Docker's own. */
  public static final String IMAGE_STORE = "meshd.image-store";

  /** Engine label with the address of the node's web page about the cluster, IP:port. */
  public static final String PAGE = "meshd.page";

  /** Swarm's node states. */
  public enum NodeState {
    UNKNOWN,
    DOWN,
    READY,
    /** The daemon shut down in order and may be back soon. */
    DISCONNECTED
  }

  /** This node with another spec, to ask what that would change. */
  public NodeRecord with(Nodes.NodeSpec other) {
    Edit edit = new Edit();
    edit.spec = other;
    return edit.build();
  }

  public String hostname() {
    return description.hostname();
  }

  /** The IP at which other nodes reach this one, also for gossip. */
  public String address() {
    return ControlAddress.parse(controlAddress).ip();
  }

  /** Whether the node is not known to be down, so that its tasks can take new connections. */
  public boolean up() {
    return !lost() && status != NodeState.DISCONNECTED;
  }

  /** Whether the node is up and not {@link #unreachable}, so that its tasks come first. */
  public boolean preferred() {
    return up() && !unreachable();
  }

  /** Whether the node is disconnected, and has announced that no daemon follows. */
  public boolean stopped() {
    return is(NodeCondition.STOPPED);
  }

  /** Whether the node does not respond, but not for long enough to be down and lose its tasks. */
  public boolean silent() {
    return is(NodeCondition.SILENT);
  }

  /**
   * Whether the node's running tasks serve, but it cannot start others: it is locked, does not
   * apply the Raft log, or cannot write to its disk.
   */
  public boolean impaired() {
    return is(NodeCondition.IMPAIRED);
  }

  /** Whether the node's heartbeats say that its machine has lost the node's address. */
  public boolean lacksAddress() {
    return is(NodeCondition.IMPAIRED_BY_ADDRESS) || is(NodeCondition.NO_ADDRESS);
  }

  /** Whether the node sends heartbeats, so that a request to it is worth a try. */
  public boolean responds() {
    return status == NodeState.READY || (impaired() && !is(NodeCondition.LOCKED));
  }

  /** Whether the node has left, or neither calls nor gossips. Another down node may still serve. */
  public boolean gone() {
    return is(NodeCondition.LEFT) || is(NodeCondition.FAILED);
  }

  /**
   * Whether this worker has left, or has been {@link #gone} for a day. It stays in the list and may
   * return, but nothing waits for it, and what it holds is taken when others need it.
   */
  public boolean abandoned() {
    return abandonedAt != null && status == NodeState.DOWN;
  }

  /** Whether the node needs a slice, and has none. */
  public boolean lacksSlice() {
    return number != null && number >= SLICES && !gone();
  }

  /** Whether the node is down or {@link #silent}. */
  public boolean lost() {
    return status == NodeState.DOWN || silent();
  }

  /**
   * Keeps the candidates on nodes that are up, or all if there are none. A connection to a node
   * that restarts its daemon waits for the new daemon, so such a node is the last resort.
   */
  public static <T> List<T> preferUp(List<T> all, Predicate<T> up) {
    List<T> now = all.stream().filter(up).toList();
    return now.isEmpty() ? all : now;
  }

  /** Whether the node last reported a running Docker Engine. */
  public boolean runsContainers() {
    return engineLabels().containsKey(DOCKER);
  }

  /**
   * Where the node's Docker Engine keeps images: empty for its own store. The same image has
   * another ID in another store.
   */
  public String imageStore() {
    return engineLabels().getOrDefault(IMAGE_STORE, "");
  }

  /** The level of the node's fullest disk; OK also if its meshd is too old to report one. */
  public DiskLevel disk() {
    DiskLevel reported = ApiEnum.find(DiskLevel.values(), engineLabels().get(DiskLevel.LABEL));
    return reported == null ? DiskLevel.OK : reported;
  }

  Map<String, String> engineLabels() {
    Nodes.Engine engine = description.engine();
    Map<String, String> labels = engine == null ? null : engine.labels();
    return labels == null ? Map.of() : labels;
  }

  /** Whether the node's meshd has that {@link CommandFormat}. */
  public boolean knows(int format) {
    return CommandFormat.of(description) >= format;
  }

  /** Whether the node's meshd is below the {@link VersionFloor}. */
  public boolean belowVersionFloor() {
    return !knows(VersionFloor.FORMAT);
  }

  /** Whether the node has an Engine that is too old for a feature. */
  public boolean lacks(EngineFeature feature) {
    String api = engineLabels().get(DOCKER);
    return api != null && ApiVersion.isBefore(api, feature.apiVersion());
  }

  /** Whether a change of the node has excluded tasks since the last change of a service. */
  boolean excludedAfter(ServiceRecord service) {
    return exclusionVersion != null && exclusionVersion > service.version();
  }

  public boolean manager() {
    return spec.is(NodeRole.MANAGER);
  }

  /** Whether its availability lets it take new tasks. */
  public boolean active() {
    return spec.is(Availability.ACTIVE);
  }

  public boolean drained() {
    return spec.is(Availability.DRAIN);
  }

  /** This node with another state. */
  public NodeRecord withStatus(NodeState now) {
    Edit edit = new Edit();
    edit.status = now;
    return edit.build();
  }

  /** This node in a condition that has no detail. */
  public NodeRecord with(NodeCondition condition) {
    Edit edit = new Edit();
    edit.status = condition.state();
    edit.statusMessage = condition.text();
    return edit.build();
  }

  public boolean is(NodeCondition condition) {
    return status == condition.state() && condition.matches(statusMessage);
  }

  /**
   * Whether the node is down, while its kernel still forwards the frames of open flows. For all
   * others it is down.
   */
  public boolean unattended() {
    return is(NodeCondition.UNATTENDED) || is(NodeCondition.UNATTENDED_AND_STALLED);
  }

  /** Whether the node is alive, but does not respond to this node's probes of the data path. */
  public boolean unreachable() {
    return is(NodeCondition.UNREACHABLE);
  }

  /** Whether the node is down for new connections, while open ones wait for its return. */
  public boolean stalled() {
    return is(NodeCondition.STALLED) || is(NodeCondition.UNATTENDED_AND_STALLED);
  }

  /** The fields of the next record that may change, by name. */
  public final class Edit {
    public long version = NodeRecord.this.version;
    private String updatedAt = NodeRecord.this.updatedAt;
    public Nodes.NodeSpec spec = NodeRecord.this.spec;
    public Nodes.NodeDescription description = NodeRecord.this.description;
    public String vtep = NodeRecord.this.vtep;
    public String controlAddress = NodeRecord.this.controlAddress;
    public NodeState status = NodeRecord.this.status;
    public @Nullable String statusMessage = NodeRecord.this.statusMessage;
    public @Nullable Integer number = NodeRecord.this.number;
    public @Nullable Long exclusionVersion = NodeRecord.this.exclusionVersion;
    public @Nullable Integer formerNumber = NodeRecord.this.formerNumber;
    public @Nullable String abandonedAt = NodeRecord.this.abandonedAt;
    public @Nullable List<String> removedVolumes = NodeRecord.this.removedVolumes;
    public @Nullable List<String> lastImages = NodeRecord.this.lastImages;

    /** Builds the record with the revision's version and time. */
    public NodeRecord build(Revision revision) {
      version = revision.version();
      updatedAt = revision.at();
      return build();
    }

    public NodeRecord build() {
      return new NodeRecord(
          id,
          version,
          createdAt,
          updatedAt,
          spec,
          description,
          vtep,
          controlAddress,
          status,
          statusMessage,
          number,
          exclusionVersion,
          formerNumber,
          abandonedAt,
          removedVolumes,
          lastImages);
    }
  }
}
