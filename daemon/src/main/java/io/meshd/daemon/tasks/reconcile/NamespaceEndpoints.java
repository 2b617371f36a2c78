package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Paths;
import io.meshd.api.http.UnixHttp;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.dataplane.sys.thread.ChangeSignal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of the endpoints in users' network namespaces on this node, as {@link EndpointTaps}
 * finds it. Tells the API the names of their interfaces, and detaches an endpoint whose namespace
 * is gone, which frees its address and name. Thread-safe.
 */
public final class NamespaceEndpoints {
  private static final Logger LOG = LoggerFactory.getLogger(NamespaceEndpoints.class);

  /** A script may delete a namespace and create it again. */
  private static final Duration RECREATED_WITHIN = Duration.ofSeconds(3);

  /** After a boot, meshd may start before the unit that creates the namespace. */
  private static final Duration CREATED_AFTER_BOOT = Duration.ofMinutes(5);

  /** Single attempts fail when a user's device takes the name at the same moment. */
  private static final int MAX_FAILURES = 3;

  private static final class Status {
    /** Empty while the endpoint has no working interface. */
    String device = "";

    String problem = "this node has not received the endpoint from the managers";
    int failures;
    boolean namespaceSeen;
    @Nullable Long goneSinceNanos;
    boolean detaching;
  }

  private final Map<String, Status> statuses = new HashMap<>();
  private final ChangeSignal changed = new ChangeSignal();
  private @Nullable UnixHttp api;

  NamespaceEndpoints() {}

  /** Sets this node's API socket, which forwards the removal of endpoints to the leader. */
  public synchronized void detachThrough(Path socket) {
    api = new UnixHttp(socket, "meshd-endpoints");
  }

  /** The name of each endpoint's interface by its ID; empty for one without a working interface. */
  public synchronized Map<String, String> interfaces() {
    Map<String, String> names = new HashMap<>();
    statuses.forEach((id, status) -> names.put(id, status.device));
    return names;
  }

  /**
   * Waits until the endpoint's interface is up, with its addresses and routes.
   *
   * @throws IOException with the reason, after several failed attempts or at the limit
   */
  public void awaitInterface(String id, Duration limit) throws IOException, InterruptedException {
    var _ = changed.await(limit, () -> isDecided(id));
    synchronized (this) {
      Status status = statuses.getOrDefault(id, new Status());
      if (status.device.isEmpty()) {
        throw new IOException(status.problem);
      }
    }
  }

  private synchronized boolean isDecided(String id) {
    Status status = statuses.get(id);
    return status != null && (!status.device.isEmpty() || status.failures >= MAX_FAILURES);
  }

  synchronized void retain(Set<String> ids) {
    statuses.keySet().removeIf(id -> !ids.contains(id));
  }

  synchronized void works(String id, String device) {
    Status status = status(id);
    status.device = device;
    status.failures = 0;
    changed.signal();
  }

  synchronized void failed(String id, String problem) {
    Status status = status(id);
    status.device = "";
    status.problem = problem;
    status.failures++;
    changed.signal();
  }

  synchronized void namespaceExists(String id) {
    Status status = status(id);
    status.namespaceSeen = true;
    status.goneSinceNanos = null;
  }

  /** Called by every pass that misses the namespace, so a removal that fails is repeated. */
  synchronized void namespaceIsGone(EndpointRecord endpoint) {
    Status status = status(endpoint.id());
    long now = System.nanoTime();
    long since = status.goneSinceNanos == null ? now : status.goneSinceNanos;
    status.goneSinceNanos = since;
    boolean ofProcess = Path.of(endpoint.netns()).startsWith("/proc");
    Duration grace = status.namespaceSeen || ofProcess ? RECREATED_WITHIN : CREATED_AFTER_BOOT;
    UnixHttp http = api;
    if (now - since >= grace.toNanos() && !status.detaching && http != null) {
      status.detaching = true;
      Thread.ofVirtual().name("detach-endpoint").start(() -> detach(http, endpoint, status));
    }
  }

  private void detach(UnixHttp http, EndpointRecord endpoint, Status status) {
    String path = Paths.ENDPOINTS + "/" + endpoint.id();
    try (UnixHttp.Answer answer = http.send("DELETE", path, null, false)) {
      if (answer.status() == 204) {
        LOG.info(
            "endpoint {} detached: namespace {} no longer exists",
            endpoint.name(),
            endpoint.netns());
      } else if (answer.status() != 404) {
        LOG.warn(
            "cannot detach endpoint {}, will retry: HTTP {}", endpoint.name(), answer.status());
      }
    } catch (IOException e) {
      LOG.warn("cannot detach endpoint {}, will retry: {}", endpoint.name(), e.getMessage());
    } finally {
      synchronized (this) {
        status.detaching = false;
      }
    }
  }

  private Status status(String id) {
    return statuses.computeIfAbsent(id, _ -> new Status());
  }
}
