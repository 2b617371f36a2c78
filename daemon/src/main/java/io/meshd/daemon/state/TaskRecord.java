package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.ApiEnum;
import io.meshd.api.OneOffs;
import io.meshd.api.Services;
import io.meshd.api.SourceKind;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskHealth;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * A task: one run of a service's task template, for a slot or, in a global service, for a node.
 *
 * @param slot from 1 for replicated services, from 0 for replicated jobs, 0 for global ones
 * @param nodeId empty until assigned
 * @param specVersion the service's {@code specVersion} when the task was created, or after an
 *     update of slot addresses that it has already
 * @param attachments addresses on the task's networks; empty when the task is terminal
 * @param registryAuth credentials that pull the image, null when the task is terminal; secret
 * @param jobIteration run of the job that the task belongs to; null if the service is no job
 * @param genericResources what the task got of its node, by kind, see {@link GenericResources};
 *     null for nothing
 * @param lastAccess policy and routes of the task's removed service, which hold until the task
 *     ends, or the policy of a one-off task; null for any other task
 * @param overlayPorts published ports, such as 8080/tcp, that connect from the overlay until the
 *     node reports its routes for {@link IngressSource}; null for none
 */
public record TaskRecord(
    String id,
    long version,
    String createdAt,
    String updatedAt,
    String serviceId,
    String serviceName,
    long slot,
    String nodeId,
    Services.TaskSpec spec,
    long specVersion,
    TaskState desiredState,
    Status status,
    List<Attachment> attachments,
    @Nullable RegistryAuth registryAuth,
    @Nullable Long jobIteration,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Map<String, String> genericResources,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable ServiceAccess lastAccess,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> overlayPorts) {

  /**
   * The task's status as its node last reported it.
   *
   * @param timestamp RFC 3339
   * @param pid the task's first process, in the node's pid namespace
   * @param hostPorts its host-mode ports on the node; null for none
   * @param containerId the Docker Engine's ID of a container task
   * @param imageId image of that container, sha256:...; may differ between nodes
   * @param openPorts of a starting task whose process runs: published ports on which it listens
   *     already, such as 80/tcp; null for any other task
   * @param listeners the number of its listening TCP ports when it last shared its slot with
   *     another task, or {@link #UNCOUNTED}; null before
   * @param health a {@link TaskHealth}; null for a task that runs only while it is healthy
   * @param mountData a {@link SourceKind} for each mount of the spec, as the node has found it.
   *     Before log format 17 it is a {@link MountData} each, or null if the spec is right
   * @param exits of a task that {@linkplain TaskRecord#keepsContainer keeps its container}; null
   *     before the first. Between two runs such a task is {@link TaskState#STARTING}, so that it
   *     keeps its addresses and gets no traffic, also from older nodes
   */
  public record Status(
      TaskState state,
      String timestamp,
      @Nullable String message,
      @Nullable String err,
      @Nullable Integer pid,
      @Nullable Integer exitCode,
      @Nullable List<Services.PortConfig> hostPorts,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String containerId,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String imageId,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> openPorts,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Integer listeners,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String health,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> mountData,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable TaskExits exits) {
    /** A health check says that the task is ready, or its ports cannot be told from its node's. */
    public static final int UNCOUNTED = -1;

    /** Managers drop a longer {@link #mountData}. */
    public static final int MAX_MOUNTS = 100;

    private static final int MAX_ERROR_CHARS = 2000;

    /** A status without a count of listeners, and without health. */
    public Status(
        TaskState state,
        String timestamp,
        @Nullable String message,
        @Nullable String err,
        @Nullable Integer pid,
        @Nullable Integer exitCode,
        @Nullable List<Services.PortConfig> hostPorts,
        @Nullable String containerId,
        @Nullable String imageId,
        @Nullable List<String> openPorts) {
      this(
          state,
          timestamp,
          message,
          err,
          pid,
          exitCode,
          hostPorts,
          containerId,
          imageId,
          openPorts,
          null,
          null,
          null,
          null);
    }

    /** The status of a task without host-mode ports and container. */
    public Status(
        TaskState state,
        String timestamp,
        @Nullable String message,
        @Nullable String err,
        @Nullable Integer pid,
        @Nullable Integer exitCode) {
      this(state, timestamp, message, err, pid, exitCode, null, null, null, null);
    }

    /** Whether the task's process runs: Docker's users call this running. */
    public boolean started() {
      return state == TaskState.RUNNING || openPorts != null;
    }

    /** Whether the task runs, and is healthy as far as its node can tell. */
    public boolean runsWell() {
      return state == TaskState.RUNNING && TaskHealth.isGood(health);
    }

    /** Whether the task runs, and reports this health. */
    public boolean reports(TaskHealth value) {
      return state == TaskState.RUNNING && value.matches(health);
    }

    /** Whether the task's process has exited, and its container can start again. */
    public boolean betweenRuns() {
      return state == TaskState.STARTING && exits != null;
    }

    /** Whether the container has stopped, and only a user may start it or replace its task. */
    public boolean staysStopped() {
      return exits != null && exits.staysStopped();
    }

    /** Whether the process has ever exited by itself, without the end of the task. */
    public boolean hasExitedByItself() {
      return exits != null && exits.latest().stream().anyMatch(run -> run.end().endedByItself());
    }

    /** The state that users see. */
    public TaskState shown() {
      if (exits != null && betweenRuns()) {
        return exits.last().end();
      }
      return started() ? TaskState.RUNNING : state;
    }

    /** Whether the task listens on a published port, or counts as ready. */
    public boolean answers() {
      return state == TaskState.RUNNING || (openPorts != null && !openPorts.isEmpty());
    }

    /**
     * Whether clients of this published port may be sent to the task.
     *
     * @param protocol tcp or udp
     */
    public boolean answersOn(int targetPort, String protocol) {
      return state == TaskState.RUNNING
          || (openPorts != null && openPorts.contains(targetPort + "/" + protocol));
    }

    public Status withOpenPorts(@Nullable List<String> ports) {
      Copy copy = new Copy();
      copy.openPorts = ports;
      copy.listeners = null;
      return copy.build();
    }

    /** This status with the error cut to a length that every report and log entry can hold. */
    public Status abbreviated() {
      return err == null || err.length() <= MAX_ERROR_CHARS
          ? this
          : withError(StringUtils.abbreviateMiddle(err, " [...] ", MAX_ERROR_CHARS));
    }

    /** This status with each text cut to that length. */
    public Status withTextsCut(int chars) {
      UnaryOperator<String> cut = text -> StringUtils.abbreviateMiddle(text, " [...] ", chars);
      Copy copy = new Copy();
      copy.timestamp = cut.apply(timestamp);
      copy.message = message == null ? null : cut.apply(message);
      copy.err = err == null ? null : cut.apply(err);
      copy.containerId = containerId == null ? null : cut.apply(containerId);
      copy.imageId = imageId == null ? null : cut.apply(imageId);
      return copy.build();
    }

    public Status withListeners(@Nullable Integer count) {
      Copy copy = new Copy();
      copy.listeners = count;
      return copy.build();
    }

    public Status withHealth(@Nullable String other) {
      Copy copy = new Copy();
      copy.health = other;
      return copy.build();
    }

    public Status withMountData(@Nullable List<String> found) {
      Copy copy = new Copy();
      copy.mountData = found;
      return copy.build();
    }

    public Status withExits(@Nullable TaskExits others) {
      Copy copy = new Copy();
      copy.exits = others;
      return copy.build();
    }

    /** Whether {@link #mountData} is in the words of {@link SourceKind}. */
    public boolean hasSourceKinds() {
      return mountData != null
          && mountData.stream().anyMatch(word -> ApiEnum.find(SourceKind.values(), word) != null);
    }

    /** This status with its mounts in the words of {@link MountData}. */
    public Status withoutSourceKinds() {
      return mountData == null
          ? this
          : withMountData(
              mountData.stream()
                  .map(
                      word -> {
                        SourceKind kind = ApiEnum.find(SourceKind.values(), word);
                        return kind == null ? word : kind.asMountData().word();
                      })
                  .toList());
    }

    public Status withMessage(String at, @Nullable String text) {
      Copy copy = new Copy();
      copy.timestamp = at;
      copy.message = text;
      return copy.build();
    }

    public Status withContainer(@Nullable String id, @Nullable String image) {
      Copy copy = new Copy();
      copy.containerId = id;
      copy.imageId = image;
      return copy.build();
    }

    public Status withPorts(@Nullable List<Services.PortConfig> host, @Nullable List<String> open) {
      Copy copy = new Copy();
      copy.hostPorts = host;
      copy.openPorts = open;
      return copy.build();
    }

    public Status withoutPorts() {
      return withPorts(null, null);
    }

    public Status withError(@Nullable String other) {
      Copy copy = new Copy();
      copy.err = other;
      return copy.build();
    }

    public Status in(TaskState other, String since) {
      Copy copy = new Copy();
      copy.state = other;
      copy.timestamp = since;
      copy.openPorts = null;
      copy.listeners = null;
      return copy.build();
    }

    /** The fields of the next status, by name. */
    private final class Copy {
      TaskState state = Status.this.state;
      String timestamp = Status.this.timestamp;
      @Nullable String message = Status.this.message;
      @Nullable String err = Status.this.err;
      @Nullable Integer pid = Status.this.pid;
      @Nullable Integer exitCode = Status.this.exitCode;
      @Nullable List<Services.PortConfig> hostPorts = Status.this.hostPorts;
      @Nullable String containerId = Status.this.containerId;
      @Nullable String imageId = Status.this.imageId;
      @Nullable List<String> openPorts = Status.this.openPorts;
      @Nullable Integer listeners = Status.this.listeners;
      @Nullable String health = Status.this.health;
      @Nullable List<String> mountData = Status.this.mountData;
      @Nullable TaskExits exits = Status.this.exits;

      Status build() {
        return new Status(
            state,
            timestamp,
            message,
            err,
            pid,
            exitCode,
            hostPorts,
            containerId,
            imageId,
            openPorts,
            listeners,
            health,
            mountData,
            exits);
      }
    }
  }

  /** Docker's container name: web.1.id for replicated, web.nodeid.id for global services. */
  public String name() {
    String place = slot > 0 ? Long.toString(slot) : AwaitedNode.shownNodeId(this);
    return serviceName + (place.isEmpty() ? "" : "." + place) + "." + id;
  }

  /** Such as web.1, or for a task without a slot, web.HOSTNAME. */
  public String shortName(Map<String, NodeRecord> nodes) {
    NodeRecord node = nodes.get(nodeId);
    return serviceName
        + "."
        + (slot > 0 ? Long.toString(slot) : node == null ? nodeId : node.hostname());
  }

  /** Whether it is a task of {@code service run}, which has only the name of its service. */
  public boolean oneOff() {
    return OneOffs.is(serviceId);
  }

  /** Whether both tasks are the same replica of a service, or of a global one on the same node. */
  public boolean sharesSlotWith(TaskRecord other) {
    return slot == other.slot
        && serviceId.equals(other.serviceId)
        && (slot > 0 || nodeId.equals(other.nodeId));
  }

  /** Whether the task is, or soon will be, on its networks, so that others may send to it. */
  public boolean reachable() {
    return !nodeId.isEmpty() && !status.state().terminal() && wanted();
  }

  /** Whether the task is to run, now or after a restart delay. */
  public boolean wanted() {
    return !desiredState.terminal();
  }

  /** Whether the task outlives its process, as far as its node and the managers are new enough. */
  public boolean keepsContainer() {
    return jobIteration == null && ComposeLabels.isPlain(spec);
  }

  public boolean isOnLostNode(Map<String, NodeRecord> nodes) {
    NodeRecord node = nodes.get(nodeId);
    return node != null && node.status() == NodeRecord.NodeState.DOWN;
  }

  /** Whether the task runs and is to run. */
  public boolean running() {
    return status.started() && desiredState == TaskState.RUNNING;
  }

  /** Whether the task takes new connections, perhaps not yet on all its published ports. */
  public boolean serving() {
    return status.answers() && desiredState == TaskState.RUNNING;
  }

  /** Whether the task is {@link #serving}, and not merely because its health check only reports. */
  public boolean servesWell() {
    return serving() && TaskHealth.isGood(status.health());
  }

  /** Whether the task only keeps its current connections, until it exits. */
  public boolean draining() {
    return status.answers()
        && (desiredState == TaskState.SHUTDOWN || desiredState == TaskState.COMPLETE);
  }

  /**
   * Whether the task comes from an {@link Assignment} that is newer than the state, and takes
   * published connections on a network where that state gives a node no address to connect from.
   */
  public boolean isAheadOf(ClusterState state, String fromNode) {
    return version > state.version()
        && !attachments.isEmpty()
        && !state
            .nodeAddresses()
            .containsKey(NodeAddress.key(attachments.getFirst().networkId(), fromNode));
  }

  /**
   * The attachments without one to {@code ingress} that only encrypts published ports; see {@link
   * PublishNetwork}. They alone decide the task's names and egress.
   */
  public List<Attachment> ownAttachments(ClusterState state) {
    NetworkRecord first =
        attachments.size() < 2 ? null : state.networks().get(attachments.getFirst().networkId());
    return first != null && first.ingress()
        ? attachments.subList(1, attachments.size())
        : attachments;
  }

  /** The attachments in the order of the task's interfaces: its own come first. */
  public List<Attachment> interfaces(ClusterState state) {
    return Stream.concat(ownAttachments(state).stream(), attachments.stream()).distinct().toList();
  }

  public TaskRecord with(TaskState desired, Status now) {
    Edit edit = new Edit();
    edit.desiredState = desired;
    edit.status = now;
    return edit.build();
  }

  public TaskRecord withAttachments(List<Attachment> others) {
    Edit edit = new Edit();
    edit.attachments = others;
    return edit.build();
  }

  public TaskRecord with(@Nullable RegistryAuth auth) {
    Edit edit = new Edit();
    edit.registryAuth = auth;
    return edit.build();
  }

  /** The fields of the next record that may change, by name. */
  public final class Edit {
    private long version = TaskRecord.this.version;
    String createdAt = TaskRecord.this.createdAt;
    String updatedAt = TaskRecord.this.updatedAt;
    public String nodeId = TaskRecord.this.nodeId;
    public Services.TaskSpec spec = TaskRecord.this.spec;
    public long specVersion = TaskRecord.this.specVersion;
    public TaskState desiredState = TaskRecord.this.desiredState;
    public Status status = TaskRecord.this.status;
    public List<Attachment> attachments = TaskRecord.this.attachments;
    public @Nullable RegistryAuth registryAuth = TaskRecord.this.registryAuth;
    public @Nullable Map<String, String> genericResources = TaskRecord.this.genericResources;
    public @Nullable ServiceAccess lastAccess = TaskRecord.this.lastAccess;
    public @Nullable List<String> overlayPorts = TaskRecord.this.overlayPorts;

    /** Builds the record with the revision's version and time. */
    public TaskRecord build(Revision revision) {
      version = revision.version();
      updatedAt = revision.at();
      return build();
    }

    public TaskRecord build() {
      return new TaskRecord(
          id,
          version,
          createdAt,
          updatedAt,
          serviceId,
          serviceName,
          slot,
          nodeId,
          spec,
          specVersion,
          desiredState,
          status,
          attachments,
          registryAuth,
          jobIteration,
          genericResources,
          lastAccess,
          overlayPorts);
    }
  }

  /** The resolvers of {@code --dns}. */
  public List<String> resolvers() {
    return resolvers(spec);
  }

  static List<String> resolvers(Services.TaskSpec spec) {
    var config = spec.containerSpec().dnsConfig();
    return config != null && config.get("Nameservers") instanceof List<?> list
        ? list.stream().filter(String.class::isInstance).map(String.class::cast).toList()
        : List.of();
  }
}
