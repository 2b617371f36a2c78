package io.meshd.daemon.tasks.plugin;

import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers Docker in place of {@link NetworkPlugin} while the node is in no cluster or waits for its
 * address. dockerd retries each call to a missing plugin for 15 s, also during its own start.
 *
 * <p>Whatever would create something is refused, in words by which {@link MissedStarts} later finds
 * the container. Removals succeed, and {@link OrphanEndpoints} later catches up with them.
 *
 * <p>At a boot, it also {@linkplain #hold holds} the calls of a dockerd that starts beside meshd.
 */
public final class StandbyPlugin implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyPlugin.class);

  /** How long a start of meshd that is slow, or hangs, can delay that of dockerd. */
  private static final Duration HOLD_LIMIT = Duration.ofSeconds(20);

  private final Engine engine;
  private final Path socket;
  private final Path managedFile;

  // Guarded by this.
  private @Nullable PluginServer server;
  private @Nullable ManagedPlugin managed;

  /** The paths are those of {@link NetworkPlugin.Locations}. */
  public StandbyPlugin(Engine engine, Path socket, Path managedFile) {
    this.engine = engine;
    this.socket = socket;
    this.managedFile = managedFile;
  }

  /** Answers until {@link #close}; can be repeated. Docker shows {@code reason} to its users. */
  public synchronized void open(String reason) {
    close();
    try {
      server = localDrivers(reason);
      server.open(socket);
      managed =
          new ManagedPlugin(
              engine,
              Objects.requireNonNull(socket.getParent()),
              managedFile,
              () -> networkDriver(reason, "global", List.of("NetworkDriver")));
      managed.start();
    } catch (IOException e) {
      LOG.warn("cannot serve the Docker network plugin: {}", e.getMessage());
    }
  }

  /**
   * Whether {@link #hold} is safe. It omits the {@link ManagedPlugin}. And the endpoints of the
   * user's containers, which remain after a power cut, must really be removed before dockerd asks
   * for their addresses again.
   */
  public boolean canHold(Path bindingsFile) throws IOException {
    return !Files.exists(managedFile)
        && new Bindings(bindingsFile).endpoints().stream().allMatch(one -> one.taskId() != null);
  }

  /** Keeps {@link HeldCalls} for the {@link NetworkPlugin} that starts next. */
  public synchronized void hold() {
    close();
    try {
      server = localDrivers("meshd is still starting");
      server.hold(socket, HOLD_LIMIT);
    } catch (IOException e) {
      close();
      LOG.warn("cannot serve the Docker network plugin: {}", e.getMessage());
    }
  }

  /** Stops answering. Returns the server that holds calls, or else a new one. */
  synchronized PluginServer handOver() {
    PluginServer next = server;
    if (next != null && next.isHolding()) {
      server = null;
      return next;
    }
    close();
    return new PluginServer();
  }

  private static PluginServer localDrivers(String reason) {
    PluginServer server = networkDriver(reason, "local", List.of("NetworkDriver", "IpamDriver"));
    server.add("IpamDriver.GetCapabilities", Map.of());
    server.add(
        "IpamDriver.GetDefaultAddressSpaces",
        Map.of(
            "LocalDefaultAddressSpace", IpamDriver.SPACE,
            "GlobalDefaultAddressSpace", IpamDriver.SPACE));
    refuse(server, reason, "IpamDriver.RequestPool", "IpamDriver.RequestAddress");
    server.ignore("IpamDriver.ReleasePool", "IpamDriver.ReleaseAddress");
    return server;
  }

  /** dockerd asks for the capabilities only once, so they must be those of the real drivers. */
  private static PluginServer networkDriver(String reason, String scope, List<String> implemented) {
    PluginServer server = new PluginServer();
    server.add("Plugin.Activate", Map.of("Implements", implemented));
    server.add(
        "NetworkDriver.GetCapabilities", Map.of("Scope", scope, "ConnectivityScope", "global"));
    refuse(
        server,
        reason,
        "NetworkDriver.AllocateNetwork",
        "NetworkDriver.CreateNetwork",
        "NetworkDriver.CreateEndpoint",
        "NetworkDriver.Join");
    server.ignore(
        "NetworkDriver.FreeNetwork",
        "NetworkDriver.DeleteNetwork",
        "NetworkDriver.EndpointOperInfo",
        "NetworkDriver.Leave",
        "NetworkDriver.DeleteEndpoint",
        "NetworkDriver.DiscoverNew",
        "NetworkDriver.DiscoverDelete",
        "NetworkDriver.ProgramExternalConnectivity",
        "NetworkDriver.RevokeExternalConnectivity");
    return server;
  }

  private static void refuse(PluginServer server, String reason, String... methods) {
    String error = MissedStarts.NOT_READY + reason;
    for (String method : methods) {
      server.add(method, Map.of("Err", error, "Error", error));
    }
  }

  @Override
  public synchronized void close() {
    if (managed != null) {
      managed.close();
      managed = null;
    }
    if (server != null) {
      server.close();
      server = null;
    }
  }
}
