package io.meshd.daemon.tasks.plugin;

import io.meshd.api.Json;
import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.api.http.UnixHttp;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The plugin's calls to the cluster, over this node's own API, which forwards them to the leader.
 * Without a leader a call is repeated for some seconds. Such a call may have been carried out
 * without an answer; {@link OrphanEndpoints} finds what it made.
 */
final class ClusterCalls {
  private static final Duration RETRY_LIMIT = Duration.ofSeconds(10);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);
  private static final int UNAVAILABLE = 503;

  private final UnixHttp http;

  /** {@code socket}: this node's API. */
  ClusterCalls(Path socket) {
    http = new UnixHttp(socket, "meshd-plugin");
  }

  /**
   * Requests an address for a container of this node.
   *
   * @param network name or ID
   * @param address the wanted one, or null for any
   * @throws IOException in the cluster's words when it is refused
   */
  Mesh.Endpoint attach(String network, @Nullable String address) throws IOException {
    return attach(new Mesh.ContainerAttachRequest(network, address, null));
  }

  private Mesh.Endpoint attach(Mesh.ContainerAttachRequest request) throws IOException {
    byte[] answer = call("POST", Paths.CONTAINER_ENDPOINTS, request);
    return Json.MAPPER.readValue(answer, Mesh.Endpoint.class);
  }

  /** Gets a released endpoint back, with its ID and address; without effect if it exists. */
  void restore(BoundEndpoint endpoint) throws IOException {
    var _ =
        attach(
            new Mesh.ContainerAttachRequest(
                endpoint.overlayId(), endpoint.address(), endpoint.endpointId()));
  }

  /** Returns an address; without effect when that was done before. */
  void detach(String endpointId) throws IOException {
    var _ = call("DELETE", Paths.CONTAINER_ENDPOINTS + "/" + endpointId, null);
  }

  /** Whether the cluster accepts changes. Waits some seconds for a leader. */
  boolean answers() {
    try {
      detach("none");
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /** Gives this node's Engine the networks that a stopped container needs to start. */
  void prepare(String containerId) throws IOException {
    var _ = call("POST", Paths.MESH + Paths.CONTAINERS + "/" + containerId + "/prepare", null);
  }

  void name(List<Mesh.ContainerName> containers) throws IOException {
    var _ = call("POST", Paths.CONTAINER_ENDPOINTS + "/names", new Mesh.ContainerNames(containers));
  }

  /**
   * Makes a network in the cluster for one of a Docker Swarm.
   *
   * @param id the Swarm's
   * @param gateway without prefix, or null for the first address
   */
  void adopt(
      String id, String name, String subnet, @Nullable String gateway, Map<String, String> options)
      throws IOException {
    var _ =
        call(
            "POST",
            Paths.SWARM_NETWORKS,
            new Mesh.AdoptedNetwork(id, name, subnet, gateway, options));
  }

  /** Sets all services with a virtual IP on a Swarm's network; {@code id}: the Swarm's. */
  void follow(String id, List<Mesh.AdoptedService> services) throws IOException {
    var _ =
        call(
            "POST",
            Paths.SWARM_NETWORKS + "/" + id + "/services",
            new Mesh.AdoptedServices(services));
  }

  /** Removes a network that the Docker Swarm no longer has. */
  void drop(String id) throws IOException {
    var _ = call("DELETE", Paths.SWARM_NETWORKS + "/" + id, null);
  }

  private byte[] call(String method, String path, @Nullable Object body) throws IOException {
    long end = System.nanoTime() + RETRY_LIMIT.toNanos();
    while (true) {
      try (UnixHttp.Answer answer =
          http.send(method, path, body == null ? null : Json.bytes(body), false)) {
        byte[] content = answer.body().readAllBytes();
        if (answer.status() < 400) {
          return content;
        }
        if (answer.status() != UNAVAILABLE) {
          throw new IOException(message(content));
        }
        if (System.nanoTime() > end) {
          throw new IOException(MissedStarts.NOT_READY + message(content));
        }
      }
      try {
        Thread.sleep(RETRY_INTERVAL);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted", e);
      }
    }
  }

  private static String message(byte[] content) throws IOException {
    String text = new String(content, StandardCharsets.UTF_8);
    return Json.MAPPER.readTree(content).path("message").asText(text);
  }
}
