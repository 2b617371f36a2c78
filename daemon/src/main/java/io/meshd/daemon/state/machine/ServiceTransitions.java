package io.meshd.daemon.state.machine;

import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.UpdateState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.PayloadReference;
import io.meshd.daemon.state.PublishNetwork;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceAccess;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.StackTurn;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.check.EgressCheck;
import io.meshd.daemon.state.check.EndpointSpecCheck;
import io.meshd.daemon.state.check.PolicyCheck;
import io.meshd.daemon.state.check.ServiceSpecCheck;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.volume.LastImages;
import io.meshd.daemon.state.volume.RemovedVolumes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Applies commands that create, update and remove services. */
final class ServiceTransitions {
  private ServiceTransitions() {}

  static String create(Draft draft, Command.CreateService command) {
    Services.ServiceSpec spec = resolved(draft, ServiceSpecCheck.checked(command.spec()));
    EndpointSpecCheck.checkNodes(draft.nodes, draft.format, spec, null);
    PublishNetwork.check(draft.networks, spec);
    PayloadReference.check(draft.payloads, spec.taskTemplate());
    if (!draft.groups.servicesNamed(draft, spec.name()).isEmpty()) {
      throw Refusal.alreadyExists(
          "name conflicts with an existing object: service " + spec.name() + " already exists");
    }
    if (draft.services.containsKey(command.id())) {
      throw Refusal.alreadyExists("service with ID " + command.id() + " already exists");
    }
    ServiceRecord.Edit empty = ServiceRecord.unstored(command.id(), spec).new Edit();
    empty.volumeHomes = command.homes();
    put(
        draft,
        new ServiceRecord(
            command.id(),
            draft.version(),
            draft.at(),
            draft.at(),
            spec,
            null,
            0,
            draft.version(),
            PublishedPorts.allocate(draft, command.id(), spec, List.of()),
            ServiceAddresses.virtualIps(draft, spec, List.of()),
            null,
            storedAuth(spec, command.registryAuth()),
            null,
            ServiceSpecs.job(spec) ? jobStatus(draft, 0) : null,
            null,
            command.homes() == null ? null : Map.copyOf(command.homes()),
            null,
            null,
            SourceChanges.ingressSource(draft, spec),
            DeployTransitions.ofNewService(draft, command),
            KeptAddressAllocator.allocate(draft, spec, empty.build()),
            command.ticket() == null ? null : new StackTurn(command.ticket(), null, null)));
    allocateNodeAddresses(draft, spec, false);
    return command.id();
  }

  static String update(Draft draft, Command.UpdateService command) {
    Services.ServiceSpec spec = resolved(draft, ServiceSpecCheck.checked(command.spec()));
    ServiceRecord old = draft.service(command.service());
    if (!ServiceSpecs.mode(spec).equals(ServiceSpecs.mode(old.spec()))) {
      throw new Refusal(Outcome.Reason.UNIMPLEMENTED, "service mode change is not allowed");
    }
    if (!spec.name().equals(old.name())) {
      throw new Refusal(Outcome.Reason.UNIMPLEMENTED, "renaming services is not supported");
    }
    Refusal.requireSameVersion(command.version(), old.version());
    if (command.rollback() == null) {
      EndpointSpecCheck.checkNodes(draft.nodes, draft.format, spec, old.spec());
    }
    // The leader rolls back even if a secret or config is gone: the failing task then names it.
    if (command.byUser()) {
      PayloadReference.check(draft.payloads, spec.taskTemplate());
    }
    PublishNetwork.check(draft.networks, spec);
    ServiceRecord.Edit edit = old.new Edit();
    edit.spec = spec;
    edit.imagePulls = null;
    edit.ports = PublishedPorts.allocate(draft, old.id(), spec, old.ports());
    edit.specVersion = specVersion(draft, old, spec, edit.ports, command.rollback() != null);
    String published = publishNetwork(draft, spec);
    Predicate<TaskRecord> stays =
        task -> isSameTask(task, old, spec, edit.ports) && PublishNetwork.reaches(published, task);
    if (published != null && !published.equals(publishNetwork(draft, old.spec()))) {
      edit.specVersion = versionOnNetwork(draft, old, edit.specVersion, published, stays);
    }
    edit.keptAddresses = KeptAddressAllocator.allocate(draft, spec, old);
    edit.specVersion = SlotAddresses.specVersion(draft, old, edit.build(), stays);
    if (draft.means(CommandFormat.EARLIER_PORTS)) {
      edit.earlierPorts = earlierPorts(draft, old, edit);
    }
    edit.virtualIps =
        draft.means(CommandFormat.REMOVED_NETWORKS)
            ? ServiceAddresses.updatedVirtualIps(draft, edit.build())
            : ServiceAddresses.virtualIps(draft, spec, old.virtualIps());
    Long iteration = old.jobIteration();
    if (iteration == null) {
      edit.updateStatus = command.rollback() == null ? null : rollback(draft, command.rollback());
    } else {
      edit.specVersion = draft.version();
      edit.jobStatus = jobStatus(draft, iteration + 1);
    }
    edit.registryAuth = storedAuth(spec, registryAuth(command, old));

    PreviousSpec.update(draft, old, edit, command.deploy());
    if (draft.means(CommandFormat.UNDO_POINTS)) {
      DeployTransitions.onUpdate(draft, old, edit, command);
    }
    if (edit.ingressSource == null && command.byUser()) {
      edit.ingressSource = SourceChanges.ingressSource(draft, spec);
    }
    boolean untouched = command.deploy() != null && edit.build().equals(old);
    ServiceRecord updated = untouched ? old : edit.build(draft);
    put(draft, updated);
    SourceChanges.onUpdate(draft, old, updated);
    updateTaskAuths(draft, updated);
    if (!Objects.equals(ServiceAccess.of(spec), ServiceAccess.of(old.spec()))) {
      OneOffTransitions.applyPolicy(draft, spec);
    }
    boolean wasPublished =
        draft.means(CommandFormat.FULL_NETWORKS)
            && (command.rollback() != null || publishesOnSameNetwork(draft, spec, old));
    allocateNodeAddresses(draft, spec, wasPublished);
    return old.id();
  }

  /** Begins a run of a job. As in Swarm every update does, whatever it changes. */
  private static Services.JobStatus jobStatus(Draft draft, long iteration) {
    return new Services.JobStatus(new Services.Version(iteration), draft.at());
  }

  private static @Nullable RegistryAuth registryAuth(
      Command.UpdateService command, ServiceRecord old) {
    if (command.registryAuth() != null) {
      return command.registryAuth();
    }
    return command.rollback() == null ? old.registryAuth() : old.previousRegistryAuth();
  }

  /** Drops registry credentials of process tasks, which have no image. */
  private static @Nullable RegistryAuth storedAuth(
      Services.ServiceSpec spec, @Nullable RegistryAuth asked) {
    return asked != null && ServiceSpecs.container(spec) ? asked.orNull() : null;
  }

  /**
   * Gives running tasks the new credentials, without replacing them: a pending pull uses them. An
   * outdated task with an image of another registry keeps its own.
   */
  private static void updateTaskAuths(Draft draft, ServiceRecord service) {
    RegistryAuth login = service.registryAuth();
    RegistryAuth bound =
        login == null || !draft.means(CommandFormat.OWN_LOGINS)
            ? null
            : login.boundTo(RegistryAuth.imageOf(service.spec().taskTemplate()));
    for (TaskRecord task : draft.groups.tasksOfService(draft, service.id())) {
      if (!task.status().state().terminal()
          && !Objects.equals(task.registryAuth(), login)
          && (bound == null || bound.isFor(RegistryAuth.imageOf(task.spec())))) {
        TaskTransitions.authorize(draft, task, login);
      }
    }
  }

  private static Services.UpdateStatus rollback(Draft draft, String why) {
    return new Services.UpdateStatus(UpdateState.ROLLBACK_STARTED.word(), draft.at(), null, why);
  }

  /** The new record's specVersion; it stays the same unless the tasks must be replaced. */
  private static long specVersion(
      Draft draft,
      ServiceRecord old,
      Services.ServiceSpec spec,
      List<Services.PortConfig> ports,
      boolean rollback) {
    if (lacksAttachments(draft, old.id(), spec)) {
      return draft.version();
    }
    if (sameTasks(spec.taskTemplate(), ports, old.spec().taskTemplate(), old.ports())) {
      return old.specVersion();
    }
    if (draft.means(CommandFormat.EARLIER_SPECS)) {
      return earlierVersion(draft, old, spec, ports);
    }
    Services.ServiceSpec previous = old.previousSpec();
    boolean restoresPrevious =
        rollback
            && previous != null
            && old.previousSpecVersion() != 0
            && sameTasks(
                spec.taskTemplate(), ports, previous.taskTemplate(), ServiceSpecs.ports(previous));
    return restoresPrevious ? old.previousSpecVersion() : draft.version();
  }

  /**
   * The version of the newest running tasks that an earlier update left and the new spec would make
   * again; without any, a new version. Swarm compares each task's spec too.
   */
  private static long earlierVersion(
      Draft draft, ServiceRecord old, Services.ServiceSpec spec, List<Services.PortConfig> ports) {
    return draft.groups.tasksOfService(draft, old.id()).stream()
        .filter(task -> !task.status().state().terminal())
        .filter(TaskRecord::wanted)
        .filter(task -> isSameTask(task, old, spec, ports))
        .mapToLong(TaskRecord::specVersion)
        .max()
        .orElse(draft.version());
  }

  /**
   * The specVersion after an update that gives ingress ports a new network, so that tasks which are
   * not reached there are replaced. A rollback keeps the tasks that its update had left.
   */
  private static long versionOnNetwork(
      Draft draft, ServiceRecord old, long version, String networkId, Predicate<TaskRecord> stays) {
    Map<Long, List<TaskRecord>> live =
        draft.groups.tasksOfService(draft, old.id()).stream()
            .filter(task -> !task.status().state().terminal())
            .filter(TaskRecord::wanted)
            .collect(Collectors.groupingBy(TaskRecord::specVersion));
    List<TaskRecord> current = live.getOrDefault(version, List.of());
    boolean reached = current.stream().allMatch(task -> PublishNetwork.reaches(networkId, task));
    if (reached && !current.isEmpty()) {
      return version;
    }
    return live.entrySet().stream()
        .filter(
            tasks ->
                tasks.getValue().stream()
                    .allMatch(stays.and(task -> !task.attachments().isEmpty())))
        .mapToLong(Map.Entry::getKey)
        .max()
        .orElse(reached ? version : draft.version());
  }

  /** Whether a new spec with these ports would make the task of {@code old} again. */
  private static boolean isSameTask(
      TaskRecord task,
      ServiceRecord old,
      Services.ServiceSpec spec,
      List<Services.PortConfig> ports) {
    return sameTasks(
        spec.taskTemplate(),
        ports,
        task.spec(),
        knownPorts(old).getOrDefault(task.specVersion(), old.ports()));
  }

  /** The ports of the service's tasks, by their version, where they may differ. */
  private static Map<Long, List<Services.PortConfig>> knownPorts(ServiceRecord service) {
    Map<Long, List<Services.PortConfig>> known = new HashMap<>(service.portsBefore());
    known.put(service.specVersion(), service.ports());
    return known;
  }

  /** The ports of outdated tasks, where the updated service has others. */
  private static Map<Long, List<Services.PortConfig>> earlierPorts(
      Draft draft, ServiceRecord old, ServiceRecord.Edit updated) {
    Map<Long, List<Services.PortConfig>> known = knownPorts(old);
    Map<Long, List<Services.PortConfig>> earlier = new HashMap<>();
    for (TaskRecord task : draft.groups.tasksOfService(draft, old.id())) {
      List<Services.PortConfig> ports = known.getOrDefault(task.specVersion(), old.ports());
      if (task.specVersion() != updated.specVersion
          && !task.status().state().terminal()
          && !ports.equals(updated.ports)) {
        earlier.put(task.specVersion(), ports);
      }
    }
    return Map.copyOf(earlier);
  }

  private static boolean sameTasks(
      Services.TaskSpec task,
      List<Services.PortConfig> ports,
      Services.TaskSpec other,
      List<Services.PortConfig> otherPorts) {
    return withoutPlacement(task).equals(withoutPlacement(other))
        && hostPorts(ports).equals(hostPorts(otherPorts));
  }

  /** The spec as it is stored: networks as IDs, all in the task template. */
  static Services.ServiceSpec resolved(Draft draft, Services.ServiceSpec spec) {
    List<Services.NetworkAttachmentConfig> networks = ServiceAddresses.resolve(draft, spec);
    PolicyCheck.check(draft.networks, spec, networks);
    EgressCheck.check(spec, networks);
    Services.TaskSpec task = EgressPolicy.template(spec);
    return new Services.ServiceSpec(
        spec.name(),
        spec.labels(),
        ServiceSpecs.with(task, task.placement(), networks.isEmpty() ? null : networks),
        spec.mode(),
        spec.updateConfig(),
        spec.rollbackConfig(),
        null,
        spec.endpointSpec());
  }

  /** The template without placement, which replaces only tasks on nodes that no longer match. */
  private static Services.TaskSpec withoutPlacement(Services.TaskSpec task) {
    return ServiceSpecs.with(task, null, task.networks());
  }

  /**
   * Host-mode ports, which a task holds from start to end: changing them replaces the task. Their
   * allow-lists and floating addresses are the node's, and change without it.
   */
  private static List<Services.PortConfig> hostPorts(List<Services.PortConfig> ports) {
    return ports.stream()
        .filter(ServiceSpecs::host)
        .map(port -> port.with(port.clientAddress(), null, null))
        .toList();
  }

  /** Whether tasks without a network now need {@code ingress}, because a port is published. */
  private static boolean lacksAttachments(
      Draft draft, String serviceId, Services.ServiceSpec spec) {
    return !ServiceAddresses.taskNetworks(draft, spec).isEmpty()
        && draft.groups.tasksOfService(draft, serviceId).stream()
            .filter(task -> !task.nodeId().isEmpty() && !task.status().state().terminal())
            .filter(TaskRecord::wanted)
            .anyMatch(task -> task.attachments().isEmpty());
  }

  private static boolean publishesOnSameNetwork(
      Draft draft, Services.ServiceSpec spec, ServiceRecord old) {
    return ServiceSpecs.publishesIngress(old.ports())
        && ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec))
        && ServiceAddresses.taskNetworks(draft, spec)
            .getFirst()
            .equals(ServiceAddresses.taskNetworks(draft, old.spec()).getFirst());
  }

  /**
   * Refuses to publish a port on a full network where some node has no address.
   *
   * @param wasPublished whether the service already had a port there, and goes on without that node
   */
  private static void allocateNodeAddresses(
      Draft draft, Services.ServiceSpec spec, boolean wasPublished) {
    Set<String> full = NodeAddresses.complete(draft);
    if (!wasPublished && ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec))) {
      NetworkRecord network = ServiceAddresses.taskNetworks(draft, spec).getFirst();
      if (full.contains(network.id())) {
        throw ServiceAddresses.full(network);
      }
    }
  }

  static String setUpdateStatus(Draft draft, Command.SetUpdateStatus command) {
    ServiceRecord old = draft.service(command.serviceId());
    if (command.status().equals(old.updateStatus())
        || (draft.means(CommandFormat.OWN_STATUS) && isOfEarlierUpdate(command.status(), old))) {
      return old.id();
    }
    ServiceRecord.Edit edit = old.new Edit();
    edit.updateStatus = command.status();
    if (command.status().paused() || command.status().completedAt() != null) {
      edit.imagePulls = null;
    }
    put(draft, edit.build(draft));
    return old.id();
  }

  /**
   * Whether the leader decided on a status before the last update or rollback of the service. Only
   * {@code updating} begins an update, and all its later statuses have the same start. A second
   * {@code updating} says why the update waits.
   */
  private static boolean isOfEarlierUpdate(Services.UpdateStatus status, ServiceRecord service) {
    Services.UpdateStatus now = service.updateStatus();
    boolean updating = status.is(UpdateState.UPDATING);
    if (now == null) {
      return !updating;
    }
    return !Objects.equals(now.startedAt(), status.startedAt())
        || (updating && !now.is(UpdateState.UPDATING));
  }

  /** Removes a service and frees its addresses and ports at once; its tasks end and are removed. */
  static String remove(Draft draft, Command.RemoveService command) {
    ServiceRecord service = draft.service(command.service());
    draft.services = draft.services.minus(service.id());
    leaveAccessToTasks(draft, service);
    OneOffTransitions.removeAll(draft, service.name());
    if (draft.means(CommandFormat.NODE_DATA)) {
      for (NodeRecord node :
          RemovedVolumes.afterRemoval(
              service, draft.nodes, draft.means(CommandFormat.HELD_SLOTS))) {
        draft.nodes = draft.nodes.plus(node.id(), node);
      }
    }
    List<TaskRecord> tasks = draft.groups.tasksOfService(draft, service.id());
    if (draft.means(CommandFormat.LAST_IMAGES)) {
      for (NodeRecord node : LastImages.afterRemoval(service, tasks, draft.nodes)) {
        draft.nodes = draft.nodes.plus(node.id(), node);
      }
    }
    for (TaskRecord task : tasks) {
      TaskTransitions.end(draft, task, TaskState.REMOVE);
    }
    for (EndpointRecord endpoint : Draft.sorted(draft.endpoints)) {
      if (service.id().equals(endpoint.serviceId())) {
        EndpointTransitions.leaveService(draft, endpoint);
      }
    }
    return service.id();
  }

  private static void put(Draft draft, ServiceRecord service) {
    draft.services = draft.services.plus(service.id(), service);
  }

  /** The ID of the network of a stored spec's ingress ports; null if it has none. */
  private static @Nullable String publishNetwork(Draft draft, Services.ServiceSpec spec) {
    return draft.means(CommandFormat.PUBLISH_NETWORK)
            && ServiceSpecs.publishesIngress(ServiceSpecs.ports(spec))
        ? ServiceAddresses.taskNetworks(draft, spec).getFirst().id()
        : null;
  }

  /** Stores a service's settings in its tasks, which run on for their grace period. */
  private static void leaveAccessToTasks(Draft draft, ServiceRecord removed) {
    ServiceAccess access = ServiceAccess.of(removed.spec());
    for (TaskRecord task : draft.groups.tasksOfService(draft, removed.id())) {
      if (access != null && !task.status().state().terminal()) {
        TaskRecord.Edit edit = task.new Edit();
        edit.lastAccess = access;
        draft.tasks = draft.tasks.plus(task.id(), edit.build(draft));
      }
    }
  }
}
