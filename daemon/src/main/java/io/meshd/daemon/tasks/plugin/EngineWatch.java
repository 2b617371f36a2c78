package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.BridgeDevices;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineEvents;
import io.meshd.daemon.tasks.plugin.ContainerNames.Shown;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the plugin's endpoints with the Engine's: after events, when the Engine is back, and
 * every 30 s. Removes nothing while the Engine is away: its containers may still run.
 */
final class EngineWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EngineWatch.class);
  private static final Duration IDLE = Duration.ofSeconds(30);
  private static final Map<String, List<String>> EVENTS =
      Map.of(
          "type", List.of("network", "container"),
          "event", List.of("connect", "disconnect", "rename", "create", "destroy", "start"));

  private final Engine engine;
  private final Bindings bindings;
  private final OverlayLookup overlays;
  private final OrphanEndpoints orphans;
  private final LostEndpoints lost;
  private final ContainerNames names;
  private final HostsFiles hostsFiles;
  private final MissedStarts missedStarts;
  private final TaskSidecars sidecars;
  private final WaitingContainers waiting;
  private final EgressNetwork.DeviceListener egressDevice;
  private final Consumer<Set<String>> bridgeDevices;
  private final Path marker;
  private final EngineEvents events;
  private final ControlLoop comparing =
      new ControlLoop("engine-look", "reconcile the Docker Engine's networks", this::look)
          .every(IDLE)
          .neverStuck();

  private volatile boolean present;
  private volatile JsonNode bridges = MissingNode.getInstance();

  /** Whether the Engine has told its data directory since it was last away. */
  private volatile boolean rootKnown;

  EngineWatch(
      Engine engine,
      Bindings bindings,
      OverlayLookup overlays,
      OrphanEndpoints orphans,
      LostEndpoints lost,
      ClusterCalls cluster,
      HostsFiles hostsFiles,
      WaitingContainers waiting,
      EgressNetwork.DeviceListener egressDevice,
      Consumer<Set<String>> bridgeDevices,
      Path marker) {
    this.marker = marker;
    this.bridgeDevices = bridgeDevices;
    this.egressDevice = egressDevice;
    this.engine = engine;
    this.bindings = bindings;
    this.overlays = overlays;
    this.orphans = orphans;
    this.lost = lost;
    this.names = new ContainerNames(engine, cluster, comparing::wake);
    this.hostsFiles = hostsFiles;
    this.missedStarts = new MissedStarts(engine, overlays, cluster, this::compareNow);
    this.sidecars = new TaskSidecars(engine);
    this.waiting = waiting;
    this.events = new EngineEvents(engine, "engine-events", EVENTS, this::present, this::onEvent);
  }

  void start() {
    events.start();
    comparing.start();
  }

  void wake() {
    comparing.wake();
  }

  boolean isPresent() {
    return present;
  }

  JsonNode bridges() {
    return present ? bridges : MissingNode.getInstance();
  }

  /** Notes an error that the plugin returned: dockerd may have failed to start a container then. */
  void refused(String reason) {
    missedStarts.refused(reason);
  }

  /** A task that connects needs no comparison: the cluster has its names, and nothing is gone. */
  private void onEvent(JsonNode event) {
    boolean matters =
        switch (event.path("Action").asText()) {
          case "connect" -> !hasOnlyTasks(event.path("Actor").path("ID").asText());
          case "create" -> event.at("/Actor/Attributes/name").asText().equals(EgressNetwork.NAME);
          case "start" -> {
            sidecars.onContainerStart();
            yield false;
          }
          default -> true;
        };
    if (matters) {
      comparing.wake();
    }
  }

  private boolean hasOnlyTasks(String networkId) {
    BoundNetwork network = bindings.network(networkId);
    return network != null
        && network.name() != null // which a comparison finds out
        && bindings.endpoints().stream()
            .noneMatch(one -> one.taskId() == null && one.networkId().equals(networkId));
  }

  private synchronized void present(boolean now) {
    if (now && !present) {
      LOG.info("connected to the Docker Engine");
      missedStarts.repeat();
      sidecars.onEngineStart();
      bridges = MissingNode.getInstance();
      rootKnown = false;
    }
    if (now != present) {
      waiting.enginePresent(now);
    }
    present = now;
    if (now) {
      comparing.wake();
    }
  }

  private void look() throws IOException, InterruptedException {
    if (!present) {
      return;
    }
    mark();
    overlays.awaitState();
    try {
      readInfo();
      bridges = engine.document(BridgeDevices.LIST);
      bridgeDevices.accept(BridgeDevices.in(bridges));
      String device = new EgressNetwork(engine).review(overlays.state());
      try {
        egressDevice.onDevice(device);
      } finally {
        synchronized (orphans) {
          compare();
        }
      }
    } catch (ApiException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private void mark() {
    try {
      if (!Files.exists(marker)) {
        DurableFiles.write(marker, new byte[0]);
      }
    } catch (IOException e) {
      LOG.debug("cannot create {}: {}", marker, e.toString()); // the next round tries again
    }
  }

  private void compareNow() {
    synchronized (orphans) {
      try {
        compare();
      } catch (IOException | ApiException _) {
        comparing.wake(); // which retries, and reports the error
      }
    }
  }

  private void readInfo() throws IOException {
    if (!rootKnown) {
      hostsFiles.setRoot(Path.of(engine.document("/info").path("DockerRootDir").asText()));
      rootKnown = true;
    }
  }

  private void compare() throws IOException {
    readInfo();
    lost.restore();
    List<BoundEndpoint> known = bindings.endpoints();
    Set<String> all = new HashSet<>();
    Map<String, Shown> shown = new HashMap<>();
    for (String id : overlays.learn()) {
      containersOn(engine, id)
          .properties()
          .forEach(
              entry -> {
                String endpoint = entry.getValue().path("EndpointID").asText();
                all.add(endpoint);
                // libnetwork's key for an endpoint without a container is "ep-" and its ID.
                if (!entry.getKey().startsWith("ep-")) {
                  shown.put(
                      endpoint, new Shown(entry.getKey(), entry.getValue().path("Name").asText()));
                }
              });
    }
    names.report(known, shown, overlays.state());
    orphans.remove(known, all);
  }

  /** The containers on a network; none if the network is gone. */
  static JsonNode containersOn(Engine engine, String network) throws IOException {
    JsonNode found = engine.find("/networks/" + network);
    return found == null ? MissingNode.getInstance() : found.path("Containers");
  }

  @Override
  public void close() {
    events.close();
    missedStarts.close();
    sidecars.close();
    waiting.close();
    comparing.close();
  }
}
