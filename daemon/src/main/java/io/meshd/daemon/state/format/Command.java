package io.meshd.daemon.state.format;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.meshd.api.FixedText;
import io.meshd.api.Networks;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.Allocation;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.AuxiliaryAddresses;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.KeyRotation;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.SpecGate;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A change to the state, as written to the log. Type names, fields and meanings are append-only: an
 * old log must mean the same to a newer meshd.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
  @JsonSubTypes.Type(value = Command.InitCluster.class, name = "init-cluster"),
  @JsonSubTypes.Type(value = Command.RotateToken.class, name = "rotate-token"),
  @JsonSubTypes.Type(value = Command.SetUnlockKey.class, name = "set-unlock-key"),
  @JsonSubTypes.Type(value = Command.UpsertNode.class, name = "upsert-node"),
  @JsonSubTypes.Type(value = Command.SetNodeStatus.class, name = "set-node-status"),
  @JsonSubTypes.Type(value = Command.UpdateNodeSpec.class, name = "update-node-spec"),
  @JsonSubTypes.Type(value = Command.RemoveNode.class, name = "remove-node"),
  @JsonSubTypes.Type(value = Command.CreateNetwork.class, name = "create-network"),
  @JsonSubTypes.Type(value = Command.RemoveNetwork.class, name = "remove-network"),
  @JsonSubTypes.Type(value = Command.RemoveIngress.class, name = "remove-ingress"),
  @JsonSubTypes.Type(value = Command.CreateService.class, name = "create-service"),
  @JsonSubTypes.Type(value = Command.UpdateService.class, name = "update-service"),
  @JsonSubTypes.Type(value = Command.SetUpdateStatus.class, name = "set-update-status"),
  @JsonSubTypes.Type(value = Command.RemoveService.class, name = "remove-service"),
  @JsonSubTypes.Type(value = Command.CreateTasks.class, name = "create-tasks"),
  @JsonSubTypes.Type(value = Command.AssignTasks.class, name = "assign-tasks"),
  @JsonSubTypes.Type(value = Command.SetDesiredState.class, name = "set-desired-state"),
  @JsonSubTypes.Type(value = Command.ReportTasks.class, name = "report-tasks"),
  @JsonSubTypes.Type(value = Command.RemoveTasks.class, name = "remove-tasks"),
  @JsonSubTypes.Type(value = Command.AttachEndpoint.class, name = "attach-endpoint"),
  @JsonSubTypes.Type(value = Command.DetachEndpoint.class, name = "detach-endpoint"),
  @JsonSubTypes.Type(value = Command.AttachContainer.class, name = "attach-container"),
  @JsonSubTypes.Type(value = Command.NameContainers.class, name = "name-containers"),
  @JsonSubTypes.Type(value = Command.UpdateCluster.class, name = "update-cluster"),
  @JsonSubTypes.Type(value = Command.RequestKeyRotation.class, name = "request-key-rotation"),
  @JsonSubTypes.Type(value = Command.AdvanceKeyRotation.class, name = "advance-key-rotation"),
  @JsonSubTypes.Type(value = Command.RestoreState.class, name = "restore-state"),
  @JsonSubTypes.Type(value = Command.TakeOver.class, name = "take-over"),
  @JsonSubTypes.Type(value = Command.RotateAuthority.class, name = "rotate-authority"),
  @JsonSubTypes.Type(value = Command.FinishAuthority.class, name = "finish-authority"),
  @JsonSubTypes.Type(value = Command.DescribeNode.class, name = "describe-node"),
  @JsonSubTypes.Type(value = Command.AdoptNetwork.class, name = "adopt-network"),
  @JsonSubTypes.Type(value = Command.FollowServices.class, name = "follow-services"),
  @JsonSubTypes.Type(value = Command.CreatePayload.class, name = "create-payload"),
  @JsonSubTypes.Type(value = Command.AddPayloadPart.class, name = "add-payload-part"),
  @JsonSubTypes.Type(value = Command.UpdatePayload.class, name = "update-payload"),
  @JsonSubTypes.Type(value = Command.RemovePayload.class, name = "remove-payload"),
  @JsonSubTypes.Type(
      value = Command.CreateNodeLocalNetwork.class,
      name = "create-node-local-network"),
  @JsonSubTypes.Type(
      value = Command.RemoveNodeLocalNetwork.class,
      name = "remove-node-local-network"),
  @JsonSubTypes.Type(value = Command.SetDefaultPolicy.class, name = "set-default-policy"),
  @JsonSubTypes.Type(value = Command.BeginTerm.class, name = "begin-term"),
  @JsonSubTypes.Type(value = Command.SetVolumeHomes.class, name = "set-volume-homes"),
  @JsonSubTypes.Type(value = Command.RequestPulls.class, name = "request-pulls"),
  @JsonSubTypes.Type(value = Command.ReportPull.class, name = "report-pull"),
  @JsonSubTypes.Type(value = Command.BeginMove.class, name = "begin-move"),
  @JsonSubTypes.Type(value = Command.EndMove.class, name = "end-move"),
  @JsonSubTypes.Type(value = Command.ForgetVolumes.class, name = "forget-volumes"),
  @JsonSubTypes.Type(value = Command.BeginDeploy.class, name = "begin-deploy"),
  @JsonSubTypes.Type(value = Command.AnnounceRelease.class, name = "announce-release"),
  @JsonSubTypes.Type(value = Command.CreateOneOff.class, name = "create-one-off"),
})
public sealed interface Command {

  /** Time of the proposal by the proposer's clock, RFC 3339. */
  String at();

  /**
   * The lowest {@link CommandFormat} that knows this command. Commands added after the first
   * release override it, and so do those that may carry a field added later.
   */
  default int format() {
    return CommandFormat.FIRST;
  }

  /** Creates the cluster and the network {@code ingress}. First command of a log. */
  record InitCluster(
      String at,
      String clusterId,
      String ingressNetworkId,
      List<String> addressPools,
      int subnetSize,
      int dataPathPort,
      String workerToken,
      String managerToken,
      @Nullable String gossipKey,
      @Nullable String dataKey,
      @Nullable Authority authority)
      implements Command {}

  /** Asks the leader for new keys for gossip and encrypted networks. */
  record RequestKeyRotation(String at) implements Command {}

  /**
   * Takes the next step of the {@link KeyRotation} under way, or puts the first keys into empty
   * rings.
   *
   * @param version the cluster's {@code keysVersion} that the step is based on, or rejected
   * @param gossipKey new key, 32 bytes as base64, for steps that need one; {@code dataKey} likewise
   */
  record AdvanceKeyRotation(
      String at, long version, @Nullable String gossipKey, @Nullable String dataKey)
      implements Command {}

  /**
   * One piece of a backup, for a log without a cluster. The last piece has the cluster's record and
   * the allocators' positions, and completes the restored state.
   *
   * @param joined a record that is too long for an entry: the number of its parts, which earlier
   *     pieces have brought; null for none
   */
  record RestoreState(
      String at, StateDelta part, @Nullable Allocation allocation, @Nullable Integer joined)
      implements Command {
    @Override
    public int format() {
      return joined == null ? CommandFormat.FIRST : CommandFormat.LONG_RECORDS;
    }
  }

  /**
   * Makes this node the only manager and all others workers: after a lost majority, or in a log
   * that begins with a restored state. Version numbers skip far ahead, so that none from the old
   * history is used again.
   */
  record TakeOver(String at, String nodeId) implements Command {}

  /**
   * Begins a term of the {@link History}.
   *
   * @param skipPast a version of another history, which the new term begins far above; or null
   */
  record BeginTerm(String at, @Nullable Long skipPast) implements Command {
    @Override
    public int format() {
      return CommandFormat.TERMS;
    }
  }

  /** Replaces the join token of {@code role}, worker or manager. */
  record RotateToken(String at, String role, String token) implements Command {}

  /** Sets the key that encrypts managers' keys at rest; null turns autolock off. */
  record SetUnlockKey(String at, @Nullable String key) implements Command {}

  /**
   * {@code version}: the cluster's version that the change is based on, or rejected. {@code
   * taskHistoryLimit}: tasks kept per slot, the running one included; negative for all. {@code
   * nodeCertExpiry}: nanoseconds that new certificates are valid, or null to keep the setting.
   * {@code settings}: null to keep them.
   */
  record UpdateCluster(
      String at,
      long version,
      int taskHistoryLimit,
      @Nullable Long nodeCertExpiry,
      @Nullable SwarmSettings settings)
      implements Command {
    @Override
    public int format() {
      return settings == null ? CommandFormat.FIRST : settings.format();
    }
  }

  /** Starts replacing the CA. {@code version}: the cluster's version that it is based on. */
  record RotateAuthority(String at, long version, Authority.Next next) implements Command {}

  /** Makes the next authority the current one, with new join tokens that name its root. */
  record FinishAuthority(String at, long version, String workerToken, String managerToken)
      implements Command {}

  /** Updates the description that a node gives of itself. */
  record DescribeNode(String at, String nodeId, Nodes.NodeDescription description)
      implements Command {}

  /** Adds a node, or updates the addresses and description of a known one; its spec stays. */
  record UpsertNode(
      String at,
      String nodeId,
      Nodes.NodeSpec spec,
      Nodes.NodeDescription description,
      String vtep,
      String controlAddress)
      implements Command {}

  record SetNodeStatus(
      String at, String nodeId, NodeRecord.NodeState status, @Nullable String message)
      implements Command {}

  /** {@code version}: the node's version that the change is based on, or rejected. */
  record UpdateNodeSpec(String at, String nodeId, long version, Nodes.NodeSpec spec)
      implements Command {}

  record RemoveNode(String at, String nodeId, boolean force) implements Command {}

  record CreateNetwork(String at, String id, Networks.CreateRequest request) implements Command {
    @Override
    public int format() {
      Networks.Ipam ipam = request.ipam();
      if (ipam != null
          && ipam.config() != null
          && ipam.config().stream().filter(one -> !Ipv6Subnet.isAskedBy(one)).count() > 1) {
        return CommandFormat.SUBNETS;
      }
      if (!AuxiliaryAddresses.of(request).isEmpty()) {
        return CommandFormat.AUXILIARY_ADDRESSES;
      }
      return Boolean.TRUE.equals(request.enableIpv6())
          ? CommandFormat.IPV6_NETWORKS
          : CommandFormat.FIRST;
    }
  }

  record CreateNodeLocalNetwork(String at, String id, Networks.CreateRequest request)
      implements Command {
    @Override
    public int format() {
      return CommandFormat.NODE_LOCAL_NETWORKS;
    }
  }

  record RemoveNodeLocalNetwork(String at, String id) implements Command {
    @Override
    public int format() {
      return CommandFormat.NODE_LOCAL_NETWORKS;
    }
  }

  /** {@code network}: ID, name or unambiguous ID prefix, as in every command below. */
  record RemoveNetwork(String at, String network) implements Command {}

  /** {@code policy}: allow, deny or audit. */
  record SetDefaultPolicy(String at, String network, String policy) implements Command {
    @Override
    public int format() {
      return CommandFormat.CHANGED_DEFAULT_POLICY;
    }
  }

  /** Removes the ingress network, which {@link RemoveNetwork} refuses. */
  record RemoveIngress(String at, String network) implements Command {
    @Override
    public int format() {
      return CommandFormat.SUBNETS;
    }
  }

  /**
   * {@code registryAuth}: credentials that pull the image, or null. {@code homes}: where the slots
   * of an imported service have their data, or null. {@code deploy}: the ID of the deploy that
   * sends it, or null. {@code ticket}: that deploy's, or null.
   */
  record CreateService(
      String at,
      String id,
      Services.ServiceSpec spec,
      @Nullable RegistryAuth registryAuth,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Map<Long, VolumeHome> homes,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String deploy,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long ticket)
      implements Command {

    public CreateService(
        String at,
        String id,
        Services.ServiceSpec spec,
        @Nullable RegistryAuth registryAuth,
        @Nullable Map<Long, VolumeHome> homes) {
      this(at, id, spec, registryAuth, homes, null, null);
    }

    public CreateService(
        String at, String id, Services.ServiceSpec spec, @Nullable RegistryAuth registryAuth) {
      this(at, id, spec, registryAuth, null);
    }

    /** A service whose image needs no credentials. */
    public CreateService(String at, String id, Services.ServiceSpec spec) {
      this(at, id, spec, null);
    }

    @Override
    public int format() {
      return Math.max(
          SpecGate.formatOf(spec),
          ticket != null
              ? CommandFormat.UNDO_POINTS
              : homes == null && deploy == null ? CommandFormat.FIRST : CommandFormat.HELD_SLOTS);
    }
  }

  /**
   * {@code version}: the service's version that the change is based on, or rejected. {@code
   * rollback}: the reason for a rollback, where {@code spec} is the previous spec; null for any
   * other change. {@code registryAuth}: new credentials, or null to keep the current ones or, in a
   * rollback, to restore the previous ones. {@code deploy}: the ID of the deploy that sends it, or
   * null. {@code ticket}: that of the deploy or stack rollback, or null. {@code release}: null if
   * the spec is of another release than the present one.
   */
  record UpdateService(
      String at,
      String service,
      long version,
      Services.ServiceSpec spec,
      @Nullable String rollback,
      @Nullable RegistryAuth registryAuth,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String deploy,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long ticket,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Release release)
      implements Command {

    /** An update that is part of no deploy. */
    public UpdateService(
        String at,
        String service,
        long version,
        Services.ServiceSpec spec,
        @Nullable String rollback,
        @Nullable RegistryAuth registryAuth) {
      this(at, service, version, spec, rollback, registryAuth, null, null, null);
    }

    /** False for the leader's rollback of a failed update. */
    public boolean byUser() {
      return rollback == null || FixedText.ROLLBACK_BY_USER.matches(rollback);
    }

    /** An update that gives no new credentials. */
    public UpdateService(
        String at,
        String service,
        long version,
        Services.ServiceSpec spec,
        @Nullable String rollback) {
      this(at, service, version, spec, rollback, null);
    }

    @Override
    public int format() {
      return Math.max(
          SpecGate.formatOf(spec),
          ticket != null || release != null
              ? CommandFormat.UNDO_POINTS
              : deploy == null ? CommandFormat.FIRST : CommandFormat.DEPLOY_IDS);
    }
  }

  /**
   * How an update's spec relates to the present one. The API decides that, because clients write
   * the same spec in many ways.
   */
  enum Release {
    /** It at most scales, restarts, stops or starts the service, or repeats its last deploy. */
    SAME,
    /** It undoes the last deploy. */
    UNDONE
  }

  /** A deploy or rollback begins to write, and supersedes those with a lower ticket. */
  record BeginDeploy(String at, String stack, long ticket) implements Command {
    @Override
    public int format() {
      return CommandFormat.UNDO_POINTS;
    }
  }

  /**
   * A deploy is about to send its services, whose specs have this {@code digest}. {@code changes}:
   * whether it will do more than scale, restart or start them.
   */
  record AnnounceRelease(
      String at, String stack, long ticket, String deploy, String digest, boolean changes)
      implements Command {
    @Override
    public int format() {
      return CommandFormat.UNDO_POINTS;
    }
  }

  /** Ignored when the service has been updated or rolled back since the leader decided on it. */
  record SetUpdateStatus(String at, String serviceId, Services.UpdateStatus status)
      implements Command {}

  /**
   * @param homes by slot; other slots keep theirs
   * @param settledMoves the IDs of ended moves, which these homes take into account, and which are
   *     removed; null for none
   * @param repin true if a person has moved these slots, so that constraints which name a node are
   *     to name their new one; otherwise null
   */
  record SetVolumeHomes(
      String at,
      String serviceId,
      Map<Long, VolumeHome> homes,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<String> settledMoves,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean repin)
      implements Command {

    public SetVolumeHomes(String at, String serviceId, Map<Long, VolumeHome> homes) {
      this(at, serviceId, homes, null, null);
    }

    @Override
    public int format() {
      if (repin != null) {
        return CommandFormat.STORED_HOLDS;
      }
      return homes.values().stream()
          .map(VolumeHome::format)
          .reduce(
              settledMoves == null ? CommandFormat.VOLUME_HOMES : CommandFormat.HELD_SLOTS,
              Math::max);
    }
  }

  /** Somebody has removed these volumes from the node, so no new service is to look there. */
  record ForgetVolumes(String at, String nodeId, List<String> volumeNames) implements Command {
    @Override
    public int format() {
      return CommandFormat.FORGOTTEN_VOLUMES;
    }
  }

  /** Rejected if the slot has another move, or its home is not the move's {@code from}. */
  record BeginMove(String at, String serviceId, long slot, SlotMove move) implements Command {
    @Override
    public int format() {
      return CommandFormat.HELD_SLOTS;
    }
  }

  /** Finishes or cancels a move. Rejected unless that move is still copying. */
  record EndMove(String at, String serviceId, long slot, String moveId, boolean cancel)
      implements Command {
    @Override
    public int format() {
      return CommandFormat.HELD_SLOTS;
    }
  }

  /** Asks nodes to pull a service's image. Ignored unless that {@code update} is still running. */
  record RequestPulls(String at, String serviceId, String update, List<String> nodeIds)
      implements Command {
    @Override
    public int format() {
      return CommandFormat.EARLY_PULLS;
    }
  }

  /** Ignored unless the node was asked. */
  record ReportPull(String at, String nodeId, ImagePull.Result result) implements Command {
    @Override
    public int format() {
      return CommandFormat.EARLY_PULLS;
    }
  }

  record RemoveService(String at, String service) implements Command {}

  /**
   * Creates tasks of a service from its spec at the time this is applied.
   *
   * @param jobIteration run of the job that the tasks are for, or null if the service is no job;
   *     rejected when the job has been updated since
   */
  record CreateTasks(String at, String serviceId, List<NewTask> tasks, @Nullable Long jobIteration)
      implements Command {
    /** Creates tasks of a service that is no job. */
    public CreateTasks(String at, String serviceId, List<NewTask> tasks) {
      this(at, serviceId, tasks, null);
    }

    @Override
    public int format() {
      if (tasks.stream().anyMatch(task -> task.like() != null)) {
        return CommandFormat.NODE_DATA;
      }
      return jobIteration == null ? CommandFormat.FIRST : CommandFormat.JOBS;
    }
  }

  /**
   * @param nodeId empty for a pending task; {@code message} then says why it is pending
   * @param like the ID of a task whose spec it gets in place of the service's; null for none
   */
  record NewTask(
      String id,
      long slot,
      String nodeId,
      TaskState desiredState,
      @Nullable String message,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String like) {
    public NewTask(
        String id, long slot, String nodeId, TaskState desiredState, @Nullable String message) {
      this(id, slot, nodeId, desiredState, message, null);
    }
  }

  /**
   * Creates a {@linkplain io.meshd.api.OneOffs one-off task}. Its node prepares it, and starts it
   * when its desired state is set to running.
   *
   * @param spec see {@link io.meshd.daemon.state.OneOffSpec}
   */
  record CreateOneOff(
      String at,
      String id,
      Services.ServiceSpec spec,
      long slot,
      String nodeId,
      @Nullable RegistryAuth registryAuth)
      implements Command {
    @Override
    public int format() {
      return Math.max(SpecGate.formatOf(spec), CommandFormat.ONE_OFF_TASKS);
    }
  }

  /** Assigns pending tasks to nodes. */
  record AssignTasks(String at, List<Assignment> assignments) implements Command {}

  record Assignment(String taskId, String nodeId) {}

  record SetDesiredState(String at, List<String> taskIds, TaskState desiredState)
      implements Command {}

  /** Records the status that nodes report of their tasks; unknown tasks are ignored. */
  record ReportTasks(String at, List<Report> reports) implements Command {
    @Override
    public int format() {
      if (reports.stream().anyMatch(report -> report.status().exits() != null)) {
        return CommandFormat.KEPT_CONTAINERS;
      }
      if (reports.stream()
          .anyMatch(report -> report.status().hasSourceKinds() || report.repliesRouted() != null)) {
        return CommandFormat.HELD_SLOTS;
      }
      if (reports.stream().anyMatch(report -> report.status().health() != null)) {
        return CommandFormat.COMPOSE_LIFE_CYCLE;
      }
      if (reports.stream().anyMatch(report -> report.status().mountData() != null)) {
        return CommandFormat.NODE_DATA;
      }
      if (reports.stream().anyMatch(report -> report.status().listeners() != null)) {
        return CommandFormat.LISTENERS;
      }
      return reports.stream().anyMatch(report -> report.status().openPorts() != null)
          ? CommandFormat.OPEN_PORTS
          : CommandFormat.FIRST;
    }
  }

  /** {@code repliesRouted}: true in response to {@link TaskRecord#overlayPorts}, else null. */
  record Report(
      String taskId,
      TaskRecord.Status status,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean repliesRouted) {
    public Report(String taskId, TaskRecord.Status status) {
      this(taskId, status, null);
    }

    public Report with(TaskRecord.Status other) {
      return new Report(taskId, other, repliesRouted);
    }

    /** Leaves out what some managers of the state do not know: for them the task only starts. */
    public Report knownTo(ClusterState state) {
      if (status.exits() != null && CommandFormat.agreed(state) < CommandFormat.KEPT_CONTAINERS) {
        return with(status.withExits(null)).knownTo(state);
      }
      if (repliesRouted != null && CommandFormat.agreed(state) < CommandFormat.INGRESS_SOURCE) {
        return new Report(taskId, status).knownTo(state);
      }
      if (status.hasSourceKinds() && CommandFormat.agreed(state) < CommandFormat.HELD_SLOTS) {
        return new Report(taskId, status.withoutSourceKinds()).knownTo(state);
      }
      return this;
    }
  }

  record RemoveTasks(String at, List<String> taskIds) implements Command {}

  record AttachEndpoint(
      String at,
      String id,
      String nodeId,
      String network,
      @Nullable String service,
      @Nullable String name,
      String netns,
      @Nullable String address)
      implements Command {}

  /** {@code endpoint}: ID, name or unambiguous ID prefix. */
  record DetachEndpoint(String at, String endpoint) implements Command {}

  /**
   * Creates an endpoint for a container of a node's Docker Engine.
   *
   * @param address requested address, or null for any
   */
  record AttachContainer(
      String at, String id, String nodeId, String network, @Nullable String address)
      implements Command {
    @Override
    public int format() {
      return CommandFormat.CONTAINERS;
    }
  }

  /** Records the names that a node's Docker Engine gives its containers. */
  record NameContainers(String at, String nodeId, List<ContainerName> containers)
      implements Command {
    @Override
    public int format() {
      return CommandFormat.CONTAINERS;
    }
  }

  record ContainerName(String endpointId, String containerId, String name, List<String> aliases) {}

  /**
   * Adds a network that a Docker Swarm created, so that this cluster carries its traffic. Adopting
   * it again changes nothing.
   *
   * @param swarmId the network's ID in the Swarm
   * @param name the network's name in the Swarm; if that is taken here, the network gets {@code
   *     swarmId} as its name
   * @param gateway null for the first address
   */
  record AdoptNetwork(
      String at,
      String id,
      String swarmId,
      String name,
      String subnet,
      @Nullable String gateway,
      Map<String, String> options)
      implements Command {
    @Override
    public int format() {
      return CommandFormat.SWARM_NETWORKS;
    }
  }

  /** Replaces the list of services that the Docker Swarm has on one of its networks. */
  record FollowServices(String at, String network, List<AdoptedNetwork.Service> services)
      implements Command {
    @Override
    public int format() {
      return CommandFormat.SWARM_NETWORKS;
    }
  }

  /**
   * Creates a secret or config with the first part of its content. It stays invisible until {@link
   * AddPayloadPart} has added all other parts.
   *
   * @param template template language of the content, or null for plain content
   * @param parts number of parts of the content, {@code first} included
   * @param replaces the version of the payload whose name this one takes over when it is complete;
   *     null for a new name
   */
  record CreatePayload(
      String at,
      String id,
      PayloadKind kind,
      String name,
      Map<String, String> labels,
      @Nullable String template,
      int parts,
      PayloadPart first,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long replaces)
      implements Command {
    public CreatePayload(
        String at,
        String id,
        PayloadKind kind,
        String name,
        Map<String, String> labels,
        @Nullable String template,
        int parts,
        PayloadPart first) {
      this(at, id, kind, name, labels, template, parts, first, null);
    }

    @Override
    public int format() {
      return replaces == null ? CommandFormat.PAYLOADS : CommandFormat.REPLACED_PAYLOADS;
    }
  }

  /** {@code number}: position of the part; the first added here is 1, and none may be skipped. */
  record AddPayloadPart(String at, String id, int number, PayloadPart part) implements Command {
    @Override
    public int format() {
      return CommandFormat.PAYLOADS;
    }
  }

  /** {@code version}: the payload's version that the change is based on, or rejected. */
  record UpdatePayload(
      String at, PayloadKind kind, String id, long version, Map<String, String> labels)
      implements Command {
    @Override
    public int format() {
      return CommandFormat.PAYLOADS;
    }
  }

  record RemovePayload(String at, PayloadKind kind, String id) implements Command {
    @Override
    public int format() {
      return CommandFormat.PAYLOADS;
    }
  }
}
