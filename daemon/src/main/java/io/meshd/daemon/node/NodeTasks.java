package io.meshd.daemon.node;

import io.meshd.api.DiskLevel;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.host.NodePlumbing;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.systemd.Watchdog;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.rest.image.ImageNeeds;
import io.meshd.daemon.rest.volume.VolumeRemovals;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.container.BridgeSteps;
import io.meshd.daemon.tasks.container.ContainerSupervisor;
import io.meshd.daemon.tasks.container.DiskSavers;
import io.meshd.daemon.tasks.container.ImageCleanup;
import io.meshd.daemon.tasks.container.KeptImages;
import io.meshd.daemon.tasks.container.MountedSockets;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineUsage;
import io.meshd.daemon.tasks.plugin.EgressNetwork;
import io.meshd.daemon.tasks.plugin.ManagedPlugin;
import io.meshd.daemon.tasks.plugin.NetworkPlugin;
import io.meshd.daemon.tasks.plugin.StandbyPlugin;
import io.meshd.daemon.tasks.process.LocalTasks;
import io.meshd.daemon.tasks.process.TaskSupervisor;
import io.meshd.daemon.tasks.reconcile.ContainerTaps;
import io.meshd.daemon.tasks.reconcile.LocalSlots;
import io.meshd.daemon.tasks.reconcile.NamespaceEndpoints;
import io.meshd.daemon.tasks.reconcile.NeededImages;
import io.meshd.daemon.tasks.reconcile.Reconciler;
import io.meshd.daemon.tasks.reconcile.RequestedPulls;
import io.meshd.daemon.tasks.reconcile.TaskPayloads;
import io.meshd.daemon.tasks.reconcile.TaskReports;
import io.meshd.daemon.tasks.runtime.CombinedRuntime;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import io.meshd.daemon.tasks.runtime.ImageStore;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import io.meshd.dataplane.sys.OpenParts;
import io.meshd.dataplane.sys.PrivateFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a node that run its tasks and connect its containers: both runtimes, the reconciler
 * that drives them, and the Engine's network plugin. Closing leaves the tasks running.
 */
final class NodeTasks implements AutoCloseable {
  private final OpenParts opened = new OpenParts();
  private final String nodeId;
  private final TaskSupervisor processes;
  private final Engine engine;
  private final ContainerSupervisor containers;
  private final CombinedRuntime tasks;
  private final PayloadFolders payloads;
  private final Reconciler reconciler;
  private final StateHolder states = new StateHolder();
  private final NetworkPlugin plugin;
  private final EngineUsage usage;
  private final KeptImages keptImages;
  private final ImageCleanup imageCleanup;
  private final NeededImages neededImages;

  /**
   * Opens all parts, with what an earlier daemon left; nothing runs before {@link #start}.
   *
   * @param mountedSockets for tasks that mount the Docker Engine's
   * @param sink where the tasks' states are reported
   * @param registryAuth finds the registry credentials for a task's image, by the task's ID, in the
   *     newest state
   * @param payloadFiles finds a task's secrets and configs in the newest state
   * @throws IOException in one sentence
   */
  NodeTasks(
      MeshdConfig config,
      String nodeId,
      NodeForwarding forwarding,
      MountedSockets mountedSockets,
      TaskReports.Sink sink,
      Function<String, @Nullable String> registryAuth,
      PayloadFolders.Source payloadFiles,
      HeldSlots slots,
      NodeDisks disks)
      throws IOException {
    this.nodeId = nodeId;
    payloads = new PayloadFolders(config.runDir().resolve("payloads"), payloadFiles);
    NodePlumbing plumbing = forwarding.plumbing();
    try {
      TaskReports reports = opened.add(new TaskReports(sink));
      processes =
          opened.add(
              new TaskSupervisor(
                  PrivateFiles.directory(config.dataDir().resolve("tasks")),
                  plumbing.namespaces(),
                  plumbing.hostNetns(),
                  plumbing.bridges().tables(),
                  plumbing.subnets(),
                  payloads,
                  () -> nodeName(nodeId),
                  reports));
      engine = new Engine(config.dockerSocket(), config.socket());
      usage = new EngineUsage(engine);
      imageCleanup =
          opened.add(
              new ImageCleanup(
                  engine, config.dataDir().resolve("pulled-images.json"), config.imageCleanup()));
      EgressNetwork egress = new EgressNetwork(engine);
      containers =
          opened.add(
              new ContainerSupervisor(
                  containerDirectory(config),
                  engine,
                  registryAuth,
                  payloads,
                  mountedSockets,
                  config.hostPermissions(),
                  new BridgeSteps(
                      () -> egress.prepare(states.get()),
                      plumbing.bridges().firewall()::coverBridges),
                  slots,
                  new DiskSavers(
                      imageCleanup,
                      config.limitContainerLogs(),
                      () -> disks.last().pressure() == DiskLevel.FULL),
                  reports));
      tasks = new CombinedRuntime(processes, containers);
      keptImages = opened.add(new KeptImages(engine, this::isLastImage));
      neededImages = new NeededImages(nodeId, keptImages::keep);

      reconciler =
          new Reconciler(
              nodeId,
              config.dataDir(),
              plumbing,
              forwarding.dataplane(),
              tasks,
              reports,
              forwarding.loop());
      reconciler.endpoints().detachThrough(config.socket());
      plugin =
          new NetworkPlugin(
              nodeId,
              new NetworkPlugin.Locations(
                  config.pluginSocket(),
                  config.dockerSocket(),
                  config.socket(),
                  bindingsFile(config),
                  config.dataDir().resolve("docker-plugin.json")),
              states,
              forwarding.loop().served(),
              new ContainerTaps(forwarding.dataplane(), plumbing.hostNetns()),
              forwarding.names(),
              reconciler.egress(),
              plumbing.bridges()::followEgressBridge,
              plumbing.bridges().firewall()::coverBridges);
    } catch (IOException | RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  /** Opens the tasks of an active node, which report to its role and read their secrets there. */
  static NodeTasks of(
      MeshdConfig config,
      NodeForwarding forwarding,
      MountedSockets sockets,
      CurrentRole role,
      NodeDisks disks)
      throws IOException {
    return new NodeTasks(
        config,
        role.get().identity().nodeId(),
        forwarding,
        sockets,
        reports -> role.get().describeAndReport(reports),
        id -> registryAuth(role.get().state().tasks().get(id)),
        new TaskPayloads(() -> role.get().state()),
        new LocalSlots(role.get().identity().nodeId(), () -> role.get().state()),
        disks);
  }

  static Path bindingsFile(MeshdConfig config) {
    return config.dataDir().resolve("docker-networks.json");
  }

  static Path containerDirectory(MeshdConfig config) {
    return config.dataDir().resolve("containers");
  }

  private boolean isLastImage(String imageId) {
    return neededImages.isLast(imageId);
  }

  private String nodeName(String nodeId) {
    ClusterState state = states.get();
    return state == null ? nodeId : state.hostname(nodeId);
  }

  private static @Nullable String registryAuth(@Nullable TaskRecord task) {
    return task == null || task.registryAuth() == null ? null : task.registryAuth().header();
  }

  void start(StandbyPlugin standby) {
    opened.add(reconciler).start();
    opened.add(plugin).start(standby);
  }

  /** The result needs whole states, since this node may have no task of the updated service. */
  StateListener startPulls(CurrentRole role) {
    RequestedPulls pulls =
        new RequestedPulls(
            role.get().identity().nodeId(),
            containers.images(),
            result -> role.get().reportPull(result));
    opened.add(pulls).start();
    return pulls;
  }

  /** The result needs whole states. */
  StateListener startVolumeRemovals(ClusterAccess cluster) {
    return opened.add(new VolumeRemovals(cluster, engine)).start();
  }

  void startImageCleanup(ClusterAccess cluster) {
    imageCleanup.start((id, names) -> ImageNeeds.ask(cluster, id, names));
  }

  ImageCleanup imageCleanup() {
    return imageCleanup;
  }

  /** The result needs whole states. */
  StateListener neededImages() {
    return neededImages;
  }

  /** Notes that a manager confirms this version of the state. */
  void onCurrent(long version) {
    reconciler.onCurrent(version);
    neededImages.onCurrent(version);
  }

  /** Takes the node's part of each state. */
  void onState(ClusterState part) {
    NodeRecord node = part.nodes().get(nodeId);
    containers.onNodeLabels(node == null ? null : node.spec().labels());
    if (node != null) {
      containers.onNetworks(part.networks().keySet());
    }
    states.onState(part);
    reconciler.onState(part);
  }

  Reconciler reconciler() {
    return reconciler;
  }

  /** The network plugin that a Docker Swarm on this node's Engine uses. */
  ManagedPlugin managedPlugin() {
    return plugin.managed();
  }

  NetworkPlugin plugin() {
    return plugin;
  }

  NamespaceEndpoints endpoints() {
    return reconciler.endpoints();
  }

  LocalTasks processes() {
    return processes;
  }

  ContainerSupervisor containers() {
    return containers;
  }

  /** Process tasks and container tasks. */
  CombinedRuntime all() {
    return tasks;
  }

  ImageStore images() {
    return containers.images();
  }

  Engine engine() {
    return engine;
  }

  EngineUsage usage() {
    return usage;
  }

  /** The thread that the watchdog checks. */
  Watchdog.Part part() {
    return new Watchdog.Part("reconcile", reconciler::runIfAlive);
  }

  /** Starts nothing new. */
  void windDown() {
    plugin.close();
    reconciler.close();
  }

  List<String> paused() {
    return containers.paused();
  }

  /** Takes the user's containers off the cluster's networks. */
  void disconnectContainers() {
    plugin.disconnectContainers();
  }

  /** Stops the tasks and removes everything that was made for them. */
  void leave() throws LinuxException {
    ErrorList errors = new ErrorList();
    boolean hadContainers = !containers.ids().isEmpty();
    // In this order: the Engine tells the plugin which endpoints the tasks' containers release.
    errors.attempt(reconciler::leave);
    errors.attempt(containers::removeContainers);
    errors.attempt(keptImages::release);
    errors.attempt(imageCleanup::release);
    containers.close();
    errors.attempt(() -> plugin.leave(hadContainers));
    errors.attempt(payloads::close);
    errors.throwIfAny();
  }

  @Override
  public void close() {
    opened.close();
  }
}
