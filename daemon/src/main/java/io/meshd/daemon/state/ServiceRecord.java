package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.google.common.collect.MapMaker;
import io.meshd.api.FixedText;
import io.meshd.api.Services;
import io.meshd.api.UpdateState;
import io.meshd.ipam.Ipv4;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A service. The networks in {@code spec} are IDs.
 *
 * @param specVersion version of the last change to the task template (except its placement) or to a
 *     host-mode port. Tasks with an older one are outdated
 * @param previousSpec the spec before the last update
 * @param previousSpecVersion its {@code specVersion}
 * @param ports published ports with protocol and mode filled in. Every ingress port has its number.
 *     For a host-mode port without one, each node chooses a free port per task
 * @param virtualIps as {@code ServiceAddresses.updatedVirtualIps} allocates them
 * @param registryAuth credentials that pull the image of container tasks; secret
 * @param previousRegistryAuth the credentials of {@code previousSpec}
 * @param jobStatus the current run of a job; null for other services
 * @param earlierPorts the ports of outdated tasks, by their {@code specVersion}, where they differ
 *     from {@code ports}; null in records of an earlier meshd, which knew only the previous spec's
 * @param volumeHomes by slot; null for none
 * @param imagePulls those of the running update, by node ID; null for none
 * @param slotMoves by slot; null for none
 * @param deploy null if no deploy by meshctl has changed the service
 * @param ingressSource true once its ports follow {@link IngressSource}; null before, as 0.8 stores
 *     them
 * @param keptAddresses null unless it is a plain Compose service without virtual IPs
 * @param stackTurn null until a deploy or rollback of its stack has had a ticket
 */
public record ServiceRecord(
    String id,
    long version,
    String createdAt,
    String updatedAt,
    Services.ServiceSpec spec,
    Services.@Nullable ServiceSpec previousSpec,
    long previousSpecVersion,
    long specVersion,
    List<Services.PortConfig> ports,
    List<Services.VirtualIp> virtualIps,
    Services.@Nullable UpdateStatus updateStatus,
    @Nullable RegistryAuth registryAuth,
    @Nullable RegistryAuth previousRegistryAuth,
    Services.@Nullable JobStatus jobStatus,
    @Nullable Map<Long, List<Services.PortConfig>> earlierPorts,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Map<Long, VolumeHome> volumeHomes,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Map<String, ImagePull> imagePulls,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Map<Long, SlotMove> slotMoves,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean ingressSource,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable DeployMark deploy,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable KeptAddresses keptAddresses,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable StackTurn stackTurn) {

  /**
   * Earlier ports by their numbers: during an update, nodes look up each port for each task. The
   * keys are compared by reference.
   */
  private static final Map<List<Services.PortConfig>, Map<Integer, List<Services.PortConfig>>>
      BY_NUMBER = new MapMaker().weakKeys().makeMap();

  /** A service that the state does not have, to ask where its task could run. */
  public static ServiceRecord unstored(String id, Services.ServiceSpec spec) {
    return new ServiceRecord(
        id, 0, "", "", spec, null, 0, 0, List.of(), List.of(), null, null, null, null, null, null,
        null, null, null, null, null, null);
  }

  public String name() {
    return spec.name();
  }

  public Map<Long, VolumeHome> homes() {
    return volumeHomes == null ? Map.of() : volumeHomes;
  }

  public Map<String, ImagePull> pulls() {
    return imagePulls == null ? Map.of() : imagePulls;
  }

  public Map<Long, SlotMove> moves() {
    return slotMoves == null ? Map.of() : slotMoves;
  }

  /** The addresses on a network that are reserved for its slots, chosen or kept. */
  public List<String> slotAddresses(NetworkRecord network) {
    List<String> chosen = ChosenAddresses.on(network, spec).slots();
    Attachment kept = keptAddresses == null ? null : keptAddresses.on(network.id());
    return kept == null || !chosen.isEmpty() ? chosen : List.of(kept.address());
  }

  /** This record without the fields that change although nobody has updated the service. */
  public ServiceRecord withoutBookkeeping() {
    Edit edit = new Edit();
    edit.deploy = null;
    edit.stackTurn = null;
    edit.volumeHomes = null;
    edit.imagePulls = null;
    edit.slotMoves = null;
    return edit.build();
  }

  /** Null without a deploy to undo. For a mark of meshd 0.9, it is made from the previous spec. */
  public @Nullable UndoPoint undoPoint() {
    if (deploy == null || deploy.undo() != null || !deploy.current()) {
      return deploy == null ? null : deploy.undo();
    }
    long replicas = ServiceSpecs.replicas(spec);
    boolean stopped = previousSpec != null && ServiceSpecs.replicas(previousSpec) == 0;
    return new UndoPoint(
        previousSpec != null && stopped ? previousSpec.withReplicas(replicas) : previousSpec,
        previousRegistryAuth,
        null,
        replicas);
  }

  /** The spec from which {@code stack rollback} would restore the service, or null. */
  public Services.@Nullable ServiceSpec specBeforeDeploy() {
    UndoPoint undo = undoPoint();
    return undo == null ? null : undo.spec();
  }

  /** The present spec, and those that a rollback can restore. */
  public Stream<Services.ServiceSpec> storedSpecs() {
    return Stream.concat(
        Stream.of(spec),
        Stream.concat(Stream.ofNullable(previousSpec), Stream.ofNullable(specBeforeDeploy())));
  }

  /** This service with another spec, such as its previous one. */
  public ServiceRecord with(Services.ServiceSpec other) {
    Edit edit = new Edit();
    edit.spec = other;
    return edit.build();
  }

  /** The ports that a task was created with. */
  public List<Services.PortConfig> portsOf(TaskRecord task) {
    return isUpToDate(task) ? ports : portsBefore().getOrDefault(task.specVersion(), ports);
  }

  /** This service with the template and the ports of one of its tasks, to make another like it. */
  public ServiceRecord asOf(TaskRecord task) {
    Edit edit = new Edit();
    edit.spec =
        new Services.ServiceSpec(
            spec.name(),
            spec.labels(),
            task.spec(),
            spec.mode(),
            spec.updateConfig(),
            spec.rollbackConfig(),
            spec.networks(),
            spec.endpointSpec());
    edit.specVersion = task.specVersion();
    edit.ports = portsOf(task);
    return edit.build();
  }

  /** Identifies the running update or rollback by its start; null if there is none. */
  public @Nullable String runningUpdate() {
    return updateStatus != null && mayBeUpdating() ? updateStatus.startedAt() : null;
  }

  /** Number of the job's current run, or null if the service is no job. */
  public @Nullable Long jobIteration() {
    return jobStatus == null ? null : jobStatus.jobIteration().index();
  }

  /** Whether a task has the service's current version. */
  public boolean isUpToDate(TaskRecord task) {
    return task.specVersion() == specVersion;
  }

  /** Whether an update or rollback has begun and is not complete; it may be paused. */
  boolean hasOpenUpdate() {
    return updateStatus != null && updateStatus.completedAt() == null;
  }

  /**
   * Whether an update or rollback is running, or the leader has yet to begin one if it is needed.
   */
  public boolean mayBeUpdating() {
    return updateStatus == null || (hasOpenUpdate() && !updatePaused());
  }

  /** The virtual IPs that the spec asks for, without those that only outdated tasks need. */
  public List<Services.VirtualIp> ownVirtualIps() {
    int ingress = ServiceSpecs.publishesIngress(ports) ? 1 : 0;
    int own = ServiceSpecs.dnsrr(spec) ? 0 : ingress + ServiceSpecs.networks(spec).size();
    return virtualIps.subList(0, Math.min(own, virtualIps.size()));
  }

  /**
   * Where a task takes the connections to a published port. One from before an update keeps its
   * target port until it is replaced, as in Swarm.
   */
  public int targetPort(TaskRecord task, Services.PortConfig port) {
    return isUpToDate(task)
        ? port.targetPort()
        : targetPort(portsBefore().getOrDefault(task.specVersion(), List.of()), port);
  }

  /** The ports of outdated tasks, by their {@code specVersion}, where they may differ. */
  public Map<Long, List<Services.PortConfig>> portsBefore() {
    if (earlierPorts != null) {
      return earlierPorts;
    }
    return previousSpec == null
        ? Map.of()
        : Map.of(previousSpecVersion, ServiceSpecs.ports(previousSpec));
  }

  private static int targetPort(List<Services.PortConfig> before, Services.PortConfig port) {
    return BY_NUMBER
        .computeIfAbsent(
            before, all -> all.stream().collect(Collectors.groupingBy(ServiceSpecs::publishedPort)))
        .getOrDefault(ServiceSpecs.publishedPort(port), List.of())
        .stream()
        .filter(other -> ServiceSpecs.protocol(other).equals(ServiceSpecs.protocol(port)))
        .filter(other -> Objects.equals(other.hostIp(), port.hostIp()))
        .findFirst()
        .orElse(port)
        .targetPort();
  }

  /**
   * The spec that a rollback restores, or null. As in Swarm there is none after a failed update was
   * rolled back: the leader then replaces the failed previous spec with the current one.
   */
  public Services.@Nullable ServiceSpec rollbackSpec() {
    return rolledBack() && spec.equals(previousSpec) ? null : previousSpec;
  }

  /**
   * Whether a rollback leads back to the tasks that still run. After a second update it does not,
   * because it restores the spec of the first.
   *
   * @param tasks may include those of other services
   */
  public boolean rollbackUndoesUpdate(Collection<TaskRecord> tasks) {
    if (previousSpec == null
        || (previousSpecVersion == specVersion
            && previousSpec.taskTemplate().equals(spec.taskTemplate()))) {
      return false;
    }
    return tasks.stream()
        .filter(task -> task.serviceId().equals(id) && task.running())
        .allMatch(task -> isUpToDate(task) || task.specVersion() == previousSpecVersion);
  }

  public boolean updateIs(UpdateState state) {
    return updateStatus != null && updateStatus.is(state);
  }

  /** Whether the last update is a rollback, in any state. */
  public boolean rolledBack() {
    return updateStatus != null && updateStatus.rollback();
  }

  /** The settings of the last update, which may be a rollback. */
  public Services.@Nullable UpdateConfig updateConfig() {
    return rolledBack() ? spec.rollbackConfig() : spec.updateConfig();
  }

  /** Whether an update or a rollback waits for the operator. */
  public boolean updatePaused() {
    return updateStatus != null && updateStatus.paused();
  }

  /** Whether {@code previousSpec} is a failed update's, which the leader has rolled back. */
  public boolean keepsFailedSpec() {
    return updateStatus != null
        && updateStatus.is(UpdateState.ROLLBACK_STARTED)
        && !FixedText.ROLLBACK_BY_USER.matches(updateStatus.message())
        && !spec.equals(previousSpec);
  }

  /** The fields of the next record that may change, by name. */
  public final class Edit {
    private long version = ServiceRecord.this.version;
    private String updatedAt = ServiceRecord.this.updatedAt;
    public Services.ServiceSpec spec = ServiceRecord.this.spec;
    public Services.@Nullable ServiceSpec previousSpec = ServiceRecord.this.previousSpec;
    public long previousSpecVersion = ServiceRecord.this.previousSpecVersion;
    public long specVersion = ServiceRecord.this.specVersion;
    public List<Services.PortConfig> ports = ServiceRecord.this.ports;
    public List<Services.VirtualIp> virtualIps = ServiceRecord.this.virtualIps;
    public Services.@Nullable UpdateStatus updateStatus = ServiceRecord.this.updateStatus;
    public @Nullable RegistryAuth registryAuth = ServiceRecord.this.registryAuth;
    public @Nullable RegistryAuth previousRegistryAuth = ServiceRecord.this.previousRegistryAuth;
    public Services.@Nullable JobStatus jobStatus = ServiceRecord.this.jobStatus;
    public @Nullable Map<Long, List<Services.PortConfig>> earlierPorts =
        ServiceRecord.this.earlierPorts;
    public @Nullable Map<Long, VolumeHome> volumeHomes = ServiceRecord.this.volumeHomes;
    public @Nullable Map<String, ImagePull> imagePulls = ServiceRecord.this.imagePulls;
    public @Nullable Map<Long, SlotMove> slotMoves = ServiceRecord.this.slotMoves;
    public @Nullable Boolean ingressSource = ServiceRecord.this.ingressSource;
    public @Nullable DeployMark deploy = ServiceRecord.this.deploy;
    public @Nullable KeptAddresses keptAddresses = ServiceRecord.this.keptAddresses;

    public @Nullable StackTurn stackTurn = ServiceRecord.this.stackTurn;

    /** Builds the record with the revision's version and time. */
    public ServiceRecord build(Revision revision) {
      version = revision.version();
      updatedAt = revision.at();
      return build();
    }

    public ServiceRecord build() {
      return new ServiceRecord(
          id,
          version,
          createdAt,
          updatedAt,
          spec,
          previousSpec,
          previousSpecVersion,
          specVersion,
          ports,
          virtualIps,
          updateStatus,
          registryAuth,
          previousRegistryAuth,
          jobStatus,
          earlierPorts,
          volumeHomes,
          imagePulls,
          slotMoves,
          ingressSource,
          deploy,
          keptAddresses,
          stackTurn);
    }
  }

  /** The address of a VIP, without its prefix length. */
  public static int address(Services.VirtualIp vip) {
    return Ipv4.parse(vip.addr().substring(0, vip.addr().indexOf('/')));
  }
}
