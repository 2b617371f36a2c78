package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.network.dns.NodeNames;
import io.meshd.daemon.state.view.StateHolder;
import io.meshd.daemon.tasks.egress.TaskEgress;
import io.meshd.daemon.tasks.engine.CutOffContainer;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineLabels;
import io.meshd.daemon.tasks.plugin.PluginMessages.AddressRequest;
import io.meshd.daemon.tasks.plugin.PluginMessages.EndpointRequest;
import io.meshd.daemon.tasks.plugin.PluginMessages.JoinRequest;
import io.meshd.daemon.tasks.plugin.PluginMessages.NetworkRequest;
import io.meshd.daemon.tasks.plugin.PluginMessages.PoolRequest;
import io.meshd.daemon.tasks.plugin.PluginMessages.Reference;
import io.meshd.daemon.tasks.reconcile.ContainerTaps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The network plugin that Docker calls: networks, addresses, networks of a Docker Swarm. */
public final class NetworkPlugin implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NetworkPlugin.class);

  private final Path socket;
  private final Path leftFile;
  private final Path engineMarker;

  private final Bindings bindings;
  private final IpamDriver addresses;
  private final NetworkDriver driver;
  private final EngineWatch watch;
  private final ReleasedEndpoints released;
  private final ContainerTaps taps;
  private final ManagedPlugin managed;
  private final AdoptedServiceWatch swarm;
  private final LeaveCleanup cleanup;
  private volatile @Nullable PluginServer started;

  /**
   * Paths that the plugin uses.
   *
   * @param plugin the plugin's socket, in the folder where Docker looks for plugins
   * @param engine the Docker Engine's socket
   * @param api this daemon's own socket
   * @param file keeps networks and endpoints over restarts
   * @param managed keeps the managed plugin's ID over restarts
   */
  public record Locations(Path plugin, Path engine, Path api, Path file, Path managed) {}

  /**
   * Reads what an earlier daemon kept; nothing runs before {@link #start}.
   *
   * @param states the cluster's state
   * @param served the state by which frames are forwarded
   * @param names serves the containers
   * @param bridgeDevices gets the names of the Engine's bridges, which users can choose
   */
  public NetworkPlugin(
      String nodeId,
      Locations locations,
      StateHolder states,
      StateHolder served,
      ContainerTaps taps,
      NodeNames names,
      TaskEgress egress,
      EgressNetwork.DeviceListener egressDevice,
      Consumer<Set<String>> bridgeDevices)
      throws IOException {
    this.socket = locations.plugin();
    this.leftFile = locations.file().resolveSibling(DeferredLeaveCleanup.FILE);
    this.engineMarker = locations.file().resolveSibling(EngineLabels.MARKER);
    this.taps = taps;
    Engine engine = new Engine(locations.engine(), locations.api());
    ClusterCalls cluster = new ClusterCalls(locations.api());
    bindings = new Bindings(locations.file());
    OverlayLookup overlays = new OverlayLookup(states, bindings, engine);
    EndpointRemovals removals = new EndpointRemovals(cluster);
    addresses = new IpamDriver(nodeId, overlays, bindings, cluster, removals);
    HostsFiles hostsFiles = new HostsFiles();
    driver =
        new NetworkDriver(
            bindings,
            overlays,
            addresses,
            taps,
            served,
            names,
            egress,
            hostsFiles,
            () -> new EgressNetwork(engine).prepare(states.get()));
    names.confirmIsolationBy(new IsolatedContainers(engine, bindings::endpoints));
    driver.updateNames(); // before the first state, with which unknown containers lose their names
    OrphanEndpoints orphans =
        new OrphanEndpoints(bindings, overlays, addresses, driver, removals, taps);
    LostEndpoints lost = new LostEndpoints(engine, bindings, overlays, addresses, driver, taps);
    WaitingContainers waiting = new WaitingContainers(engine, states, cluster);
    watch =
        new EngineWatch(
            engine,
            bindings,
            overlays,
            orphans,
            lost,
            cluster,
            hostsFiles,
            waiting,
            egressDevice,
            bridgeDevices,
            engineMarker);
    released = new ReleasedEndpoints(engine, bindings, states, cluster, watch::wake);

    AdoptedNetworkDriver swarmDriver =
        new AdoptedNetworkDriver(driver, bindings, overlays, cluster, removals, engine);
    managed =
        new ManagedPlugin(
            engine,
            Objects.requireNonNull(locations.plugin().getParent()),
            locations.managed(),
            swarmDriver::server);
    swarm = new AdoptedServiceWatch(engine, overlays, cluster, managed::installed);
    cleanup = new LeaveCleanup(engine);
  }

  private void addRoutes(PluginServer server) {
    server.reportRefusalsTo(watch::refused);
    server.add("Plugin.Activate", Map.of("Implements", List.of("NetworkDriver", "IpamDriver")));
    server.add(
        "NetworkDriver.GetCapabilities", Map.of("Scope", "local", "ConnectivityScope", "global"));
    server.add(
        "IpamDriver.GetCapabilities",
        Map.of("RequiresMACAddress", false, "RequiresRequestReplay", false));
    server.add(
        "IpamDriver.GetDefaultAddressSpaces",
        Map.of(
            "LocalDefaultAddressSpace", IpamDriver.SPACE,
            "GlobalDefaultAddressSpace", IpamDriver.SPACE));
    server.add("IpamDriver.RequestPool", PoolRequest.class, addresses::requestPool);
    server.ignore("IpamDriver.ReleasePool");
    server.add("IpamDriver.RequestAddress", AddressRequest.class, addresses::request);
    server.run("IpamDriver.ReleaseAddress", AddressRequest.class, addresses::release);
    server.run("NetworkDriver.CreateNetwork", NetworkRequest.class, driver::createNetwork);
    server.run("NetworkDriver.DeleteNetwork", Reference.class, driver::deleteNetwork);
    server.add("NetworkDriver.CreateEndpoint", EndpointRequest.class, driver::create);
    server.add("NetworkDriver.EndpointOperInfo", Reference.class, driver::info);
    server.add("NetworkDriver.Join", JoinRequest.class, driver::join);
    server.run("NetworkDriver.Leave", Reference.class, driver::leave);
    server.run(
        "NetworkDriver.DeleteEndpoint",
        Reference.class,
        request -> {
          driver.delete(request);
          released.review();
        });
    server.ignore(
        "NetworkDriver.AllocateNetwork",
        "NetworkDriver.FreeNetwork",
        "NetworkDriver.DiscoverNew",
        "NetworkDriver.DiscoverDelete",
        "NetworkDriver.ProgramExternalConnectivity",
        "NetworkDriver.RevokeExternalConnectivity");
  }

  /** Reopens the interfaces of running containers, then answers Docker in place of the standby. */
  public void start(StandbyPlugin standby) {
    try {
      driver.reopenTaps();
    } catch (IOException e) {
      LOG.warn("some containers have lost their networks: {}", e.getMessage());
    }
    PluginServer server = standby.handOver();
    started = server;
    addRoutes(server);
    try {
      server.open(socket);
    } catch (IOException e) {
      LOG.warn("cannot serve the Docker network plugin: {}", e.getMessage());
    }
    watch.start();
    released.start();
    managed.start();
    swarm.start();
  }

  /** Whether the Engine's events arrive. */
  public boolean hasEngine() {
    return watch.isPresent();
  }

  /** A file that records that this node has had an Engine. */
  public Path engineMarker() {
    return engineMarker;
  }

  /** The Engine's bridge networks when it was last asked; none while it is away. */
  public JsonNode engineBridges() {
    return watch.bridges();
  }

  public List<CutOffContainer> cutOffContainers() {
    return released.cutOff();
  }

  /** The plugin for networks of a Docker Swarm. */
  public ManagedPlugin managed() {
    return managed;
  }

  /** Disconnects the user's containers before the node leaves, which returns their addresses. */
  public void disconnectContainers() {
    cleanup.disconnectContainers();
  }

  /**
   * Removes the containers' interfaces on the cluster's networks, when the node leaves it.
   *
   * @param hadTasks whether the Engine has containers of tasks, unless it could remove them
   */
  public void leave(boolean hadTasks) throws LinuxException {
    watch.close();
    cleanup.disconnectContainers();
    cleanup.removeNetworks();
    close();
    ErrorList errors = new ErrorList();
    for (BoundEndpoint endpoint : bindings.endpoints()) {
      errors.attempt(() -> taps.remove(endpoint.port(), endpoint.device()));
    }
    if (!cleanup.engine().answers()) {
      errors.attempt(() -> DeferredLeaveCleanup.defer(bindings.networks(), hadTasks, leftFile));
    }
    errors.attempt(bindings::forget);
    errors.attempt(managed::forget);
    errors.attempt(() -> Files.deleteIfExists(engineMarker));
    errors.throwIfAny();
  }

  /** Stops answering Docker; containers and their interfaces stay. */
  @Override
  public void close() {
    watch.close();
    released.close();
    swarm.close();
    managed.close();
    PluginServer server = started;
    if (server != null) {
      server.close();
    }
  }
}
