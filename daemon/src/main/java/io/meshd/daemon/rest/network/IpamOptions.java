package io.meshd.daemon.rest.network;

import io.meshd.api.Networks;
import io.meshd.daemon.state.NetworkRecord;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An overlay's IPAM options ({@code --ipam-opt}), which have no effect and are kept for clients.
 * They are stored among the driver options, under a prefix, so managers of every version keep them.
 */
final class IpamOptions {
  private static final String PREFIX = "meshd.ipam-opt.";

  /** Swarm adds this to a network's IPAM options. meshd allocates serially too. */
  private static final String SERIAL = "com.docker.network.ipam.serial";

  private IpamOptions() {}

  /** The request with its IPAM options among the driver options. */
  static Networks.CreateRequest stored(Networks.CreateRequest request) {
    Networks.Ipam ipam = request.ipam();
    Map<String, String> given = ipam == null ? null : ipam.options();
    if (given == null || given.isEmpty()) {
      return request;
    }
    Map<String, String> options = new TreeMap<>();
    if (request.options() != null) {
      options.putAll(request.options());
    }
    options.put(PREFIX + SERIAL, "true");
    given.forEach((key, value) -> options.put(PREFIX + key, value));
    return request.with(options, request.labels());
  }

  /** Whether a stored driver option is an IPAM option. */
  static boolean isStored(String key) {
    return key.startsWith(PREFIX);
  }

  /** Null for none, as in Docker. */
  static @Nullable Map<String, String> of(NetworkRecord network) {
    Map<String, String> options = new TreeMap<>();
    for (Map.Entry<String, String> option : network.options().entrySet()) {
      if (isStored(option.getKey())) {
        options.put(option.getKey().substring(PREFIX.length()), option.getValue());
      }
    }
    return options.isEmpty() ? null : options;
  }
}
