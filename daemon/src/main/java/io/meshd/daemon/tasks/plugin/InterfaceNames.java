package io.meshd.daemon.tasks.plugin;

import io.meshd.api.Services;
import io.meshd.daemon.host.link.IpChanges;
import io.meshd.daemon.tasks.reconcile.ContainerTaps;
import io.meshd.dataplane.sys.netlink.AddressOption;
import io.meshd.dataplane.sys.netlink.IpRoute;
import io.meshd.dataplane.sys.netlink.Link;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives containers' interfaces the names that users chose, as by Compose's {@code interface_name}.
 * The Engine does that only for its own drivers: from a plugin it takes a prefix, and appends the
 * lowest free number. So the interface is renamed in {@code EndpointOperInfo}, which Engines since
 * 28 call after they have moved it and before the container's program starts. Thread-safe.
 */
final class InterfaceNames {
  private static final Logger LOG = LoggerFactory.getLogger(InterfaceNames.class);

  /** What Linux accepts (dev_valid_name), in ASCII. */
  private static final Pattern VALID = Pattern.compile("(?!\\.\\.?$)[!-~&&[^/:%]]{1,15}");

  /** An interface that Docker is about to move, with what Linux forgets when it goes down. */
  private record Joined(List<PluginMessages.StaticRoute> routes, @Nullable String ipv6) {}

  private final ContainerTaps taps;

  // By Docker's IDs of endpoints.
  private final Map<String, String> chosen = new ConcurrentHashMap<>();
  private final Map<String, Joined> joined = new ConcurrentHashMap<>();

  InterfaceNames(ContainerTaps taps) {
    this.taps = taps;
  }

  /** Notes the name in the options of a new endpoint, or refuses it. */
  void choose(PluginMessages.EndpointRequest request) throws IOException {
    if (request.options() != null
        && request.options().get(Services.NetworkAttachmentConfig.INTERFACE_NAME)
            instanceof String name
        && !name.isEmpty()) {
      if (!VALID.matcher(name).matches()) {
        throw new IOException(
            "invalid interface name \"%s\": use at most 15 characters, without spaces, /, : and %%"
                .formatted(name));
      }
      chosen.put(request.endpointId(), name);
    }
  }

  /**
   * Returns the prefix for Docker. That of a name such as eth0 makes Docker choose this very name,
   * before its gateway interface can get it.
   *
   * @param ipv6 the endpoint's address with prefix length, or null
   */
  String join(String endpointId, List<PluginMessages.StaticRoute> routes, @Nullable String ipv6) {
    String name = chosen.get(endpointId);
    if (name == null) {
      return "eth";
    }
    joined.put(endpointId, new Joined(routes, ipv6));
    return name.matches(".+0") ? name.substring(0, name.length() - 1) : "mesh";
  }

  /** Renames the interface if it is in the container. Docker ignores an error of this call. */
  void rename(BoundEndpoint endpoint) {
    String name = chosen.get(endpoint.id());
    if (name == null || endpoint.sandbox() == null || !joined.containsKey(endpoint.id())) {
      return;
    }
    Path sandbox = Path.of(endpoint.sandbox());
    try {
      for (Link link : Link.list(sandbox)) {
        Joined settings = endpoint.mac().equals(link.mac()) ? joined.remove(endpoint.id()) : null;
        if (settings != null && !link.name().equals(name)) {
          rename(link.name(), name, settings, sandbox);
          taps.follow(endpoint.port(), sandbox, endpoint.mac());
        }
      }
    } catch (IOException e) {
      LOG.warn("cannot name the interface of {} {}: {}", endpoint.address(), name, e.getMessage());
    }
  }

  /** Linux before 6.2 renames only an interface that is down. */
  private static void rename(String old, String name, Joined settings, Path sandbox)
      throws IOException {
    String device = old;
    try {
      new IpChanges().down(old).rename(old, name).apply(sandbox);
      device = name;
    } finally {
      IpChanges changes = new IpChanges().up(device);
      if (settings.ipv6() != null) {
        changes.address(device, settings.ipv6(), AddressOption.NO_DUPLICATE_DETECTION);
      }
      for (PluginMessages.StaticRoute route : settings.routes()) {
        changes.route(IpRoute.to(route.destination(), device));
      }
      changes.apply(sandbox);
    }
  }

  void forget(String endpointId) {
    chosen.remove(endpointId);
    joined.remove(endpointId);
  }
}
