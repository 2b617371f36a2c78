package io.meshd.daemon.tasks.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FixedText;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts containers that the Engine could not start because the cluster had no address for them, or
 * because meshd did not run. When dockerd starts, it tries once to start each container with a
 * restart policy, and so it does when such a container ends. The cluster may have no leader at that
 * time: after a power cut of all nodes, or while the only manager restarts. With Docker Swarm,
 * dockerd waits for its own part of the cluster. The plugin could only delay its answer, and
 * dockerd's own start with it.
 */
final class MissedStarts implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MissedStarts.class);

  /** Begins the plugin's errors that end by themselves. dockerd keeps them with the container. */
  static final String NOT_READY = FixedText.PLUGIN_NOT_READY.text();

  /**
   * Parts of dockerd's errors while meshd does not run: before meshd's first start, after it, and
   * if it exits during a call (moby, plugin/store.go and pkg/plugins/client.go).
   */
  private static final List<String> NO_PLUGIN =
      List.of(
          "plugin \"meshd\" not found",
          "plugins/meshd.sock: connect: ",
          "meshd.sock/IpamDriver.",
          "meshd.sock/NetworkDriver.",
          "plugin.moby.localhost/IpamDriver.",
          "plugin.moby.localhost/NetworkDriver.");

  private static final Set<String> POLICIES = Set.of("always", "unless-stopped", "on-failure");
  private static final String SHARED = "container:";
  private static final int MAX_ATTEMPTS = 3;
  private static final Duration START_LIMIT = Duration.ofMinutes(1);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final Engine engine;
  private final OverlayLookup overlays;
  private final ClusterCalls cluster;
  private final Runnable freeAddresses;

  private final AtomicBoolean refused = new AtomicBoolean();
  private final ControlLoop loop =
      new ControlLoop(
              "missed-starts",
              "start the containers that were waiting for a meshd network",
              this::startMissed)
          .neverStuck()
          .quiet();

  /** {@code freeAddresses}: removes old endpoints, which may hold a container's fixed address. */
  MissedStarts(
      Engine engine, OverlayLookup overlays, ClusterCalls cluster, Runnable freeAddresses) {
    this.engine = engine;
    this.overlays = overlays;
    this.cluster = cluster;
    this.freeAddresses = freeAddresses;
  }

  /** To be called when the Engine answers: then it has tried to start all its containers. */
  void repeat() {
    loop.wake();
    loop.start();
  }

  /**
   * To be called when the plugin refuses a call: dockerd does not try again to start the container.
   *
   * @param reason the error that dockerd gets
   */
  void refused(String reason) {
    if (reason.contains(NOT_READY)) {
      refused.set(true);
      repeat();
    }
  }

  private void startMissed() throws IOException, InterruptedException {
    try {
      // After a refusal, dockerd may not have recorded the error with the container yet.
      if (refused.getAndSet(false) || !missed().isEmpty()) {
        startOnceReady();
      }
    } catch (NoEngineException _) {
      // Its return repeats this.
    } catch (ApiException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private void startOnceReady() throws IOException, InterruptedException {
    overlays.awaitState();
    while (!cluster.answers()) {
      Thread.sleep(RETRY_INTERVAL);
    }
    freeAddresses.run();
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      Thread.sleep(RETRY_INTERVAL);
      for (JsonNode container : missed()) {
        var _ = start(engine, container);
      }
    }
  }

  private List<JsonNode> missed() throws IOException {
    return exited(engine, MissedStarts::isMissed);
  }

  static List<JsonNode> exited(Engine engine, Predicate<JsonNode> wanted) throws IOException {
    String query =
        "/containers/json?all=true&filters=" + Engine.query(Map.of("status", List.of("exited")));
    List<JsonNode> missed = new ArrayList<>();
    for (JsonNode listed : engine.document(query)) {
      JsonNode container = engine.find("/containers/" + listed.path("Id").asText() + "/json");
      if (container != null && wanted.test(container)) {
        missed.add(container);
      }
    }
    return missed;
  }

  private static boolean isMissed(JsonNode container) {
    return failedWith(
        container,
        error -> error.contains(NOT_READY) || NO_PLUGIN.stream().anyMatch(error::contains));
  }

  /**
   * Whether a container has a restart policy, and its last start failed with such an error. One
   * that somebody stopped has no error, because a successful start clears it.
   */
  static boolean failedWith(JsonNode container, Predicate<String> error) {
    return container.path("State").path("Status").asText().equals("exited")
        && error.test(container.path("State").path("Error").asText())
        && POLICIES.contains(
            container.path("HostConfig").path("RestartPolicy").path("Name").asText());
  }

  /**
   * Starts a container, and then the sidecars that could not start without it. Returns false if the
   * Engine refuses that container.
   */
  static boolean start(Engine engine, JsonNode container) throws IOException {
    String name = container.path("Name").asText().replace("/", "");
    String path = "/containers/" + container.path("Id").asText() + "/start";
    try (EngineAnswer answer = engine.ask("POST", path, null, Map.of(), START_LIMIT)) {
      var _ = answer.json();
      LOG.info("started container {}, which was waiting for meshd", name);
    } catch (ApiException e) {
      LOG.warn("cannot start container {}: {}", name, e.text());
      return false;
    }
    for (JsonNode sidecar : exited(engine, other -> waitsFor(other, container))) {
      var _ = start(engine, sidecar);
    }
    return true;
  }

  private static boolean waitsFor(JsonNode sidecar, JsonNode owner) {
    return lacksOwner(sidecar)
        && ownerReferences(sidecar).stream()
            .anyMatch(
                reference ->
                    owner.path("Id").asText().startsWith(reference)
                        || owner.path("Name").asText().equals("/" + reference));
  }

  /** Whether a container failed to join a namespace of another, because that was not running. */
  static boolean lacksOwner(JsonNode sidecar) {
    return failedWith(sidecar, error -> error.contains("running"));
  }

  /** The IDs or names of the containers whose namespaces a container joins. */
  static List<String> ownerReferences(JsonNode sidecar) {
    return Stream.of("NetworkMode", "PidMode", "IpcMode")
        .map(key -> sidecar.path("HostConfig").path(key).asText())
        .filter(mode -> mode.startsWith(SHARED))
        .map(mode -> mode.substring(SHARED.length()))
        .toList();
  }

  @Override
  public void close() {
    loop.close();
  }
}
