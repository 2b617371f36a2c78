package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineEvents;
import io.meshd.daemon.tasks.plugin.ContainerNames.Shown;
import io.meshd.dataplane.sys.thread.Supervisor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the plugin's endpoints with the Engine's: after events, when the Engine is back, and
 * every 30 s. Removes nothing while the Engine is away: its containers may still run.
 */
final class EngineWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EngineWatch.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final Duration IDLE = Duration.ofSeconds(30);
  private static final Map<String, List<String>> EVENTS =
      Map.of(
          "type", List.of("network", "container"),
          "event", List.of("connect", "disconnect", "rename", "destroy"));

  private final Engine engine;
  private final Bindings bindings;
  private final OverlayLookup overlays;
  private final OrphanEndpoints orphans;
  private final LostEndpoints lost;
  private final ContainerNames names;
  private final HostsFiles hostsFiles;
  private final MissedStarts missedStarts;
  private final WaitingContainers waiting;
  private final EngineEvents events;
  private final Thread comparing =
      Thread.ofVirtual().name("engine-look").unstarted(Supervisor.restarting(this::look));

  // Guarded by this.
  private boolean wanted;
  private boolean present;

  /** Whether the Engine has told its data directory since it was last away. */
  private volatile boolean rootKnown;

  private String lastError = "";

  EngineWatch(
      Engine engine,
      Bindings bindings,
      OverlayLookup overlays,
      OrphanEndpoints orphans,
      LostEndpoints lost,
      ClusterCalls cluster,
      HostsFiles hostsFiles,
      WaitingContainers waiting) {
    this.engine = engine;
    this.bindings = bindings;
    this.overlays = overlays;
    this.orphans = orphans;
    this.lost = lost;
    this.names = new ContainerNames(engine, cluster, this::soon);
    this.hostsFiles = hostsFiles;
    this.missedStarts = new MissedStarts(engine, overlays, cluster);
    this.waiting = waiting;
    this.events = new EngineEvents(engine, "engine-events", EVENTS, this::present, this::onEvent);
  }

  void start() {
    events.start();
    comparing.start();
  }

  /** Notes an error that the plugin returned: dockerd may have failed to start a container then. */
  void refused(String reason) {
    missedStarts.refused(reason);
  }

  /** A task that connects needs no comparison: the cluster has its names, and nothing is gone. */
  private void onEvent(JsonNode event) {
    if (!event.path("Action").asText().equals("connect")
        || !hasOnlyTasks(event.path("Actor").path("ID").asText())) {
      soon();
    }
  }

  private boolean hasOnlyTasks(String networkId) {
    BoundNetwork network = bindings.network(networkId);
    return network != null
        && network.name() != null // which a comparison finds out
        && bindings.endpoints().stream()
            .noneMatch(one -> one.taskId() == null && one.networkId().equals(networkId));
  }

  private synchronized void soon() {
    wanted = true;
    notifyAll();
  }

  private synchronized void present(boolean now) {
    if (now && !present) {
      LOG.info("connected to the Docker Engine");
      missedStarts.repeat();
      rootKnown = false;
    }
    if (now != present) {
      waiting.enginePresent(now);
    }
    present = now;
    wanted |= now;
    if (now) {
      notifyAll();
    }
  }

  private void look() {
    try {
      while (true) {
        await();
        overlays.awaitState();
        try {
          compare();
          lastError = "";
        } catch (IOException | RuntimeException e) {
          if (!e.toString().equals(lastError)) {
            lastError = e.toString();
            LOG.warn(
                "cannot reconcile the Docker Engine's networks, will retry: {}", e.getMessage());
          }
          Thread.sleep(RETRY_INTERVAL);
          soon();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  /** Waits until there is an Engine, and an event or the end of the interval. */
  private synchronized void await() throws InterruptedException {
    long until = System.nanoTime() + IDLE.toNanos();
    while (!present || !wanted) {
      if (!present) {
        wait();
        continue;
      }
      long left = until - System.nanoTime();
      if (left <= 0) {
        break;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    wanted = false;
  }

  private void compare() throws IOException {
    if (!rootKnown) {
      hostsFiles.setRoot(Path.of(engine.document("/info").path("DockerRootDir").asText()));
      rootKnown = true;
    }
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
    waiting.close();
    comparing.interrupt();
  }
}
