package io.meshd.daemon.tasks.container;

import io.meshd.daemon.host.socket.ServersByPort;
import io.meshd.daemon.host.socket.SharedPort;
import io.meshd.daemon.tasks.runtime.HostPort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A container's host-mode ports, as the Engine's {@code HostConfig.PortBindings}. */
final class PortBindings {
  private static final Logger LOG = LoggerFactory.getLogger(PortBindings.class);
  private static final String ALL_ADDRESSES = "";

  private PortBindings() {}

  static Map<String, List<Map<String, String>>> of(List<HostPort> ports) {
    Map<String, List<Map<String, String>>> bindings = new LinkedHashMap<>();
    ServersByPort servers = new ServersByPort(null);
    for (HostPort port : ports) {
      String number = port.published() == 0 ? "" : Integer.toString(port.published());
      for (String address : addresses(port, servers)) {
        bindings
            .computeIfAbsent(key(port), _ -> new ArrayList<>())
            .add(Map.of("HostIp", address, "HostPort", number));
      }
    }
    return bindings;
  }

  /** The Engine's bindings as the task reports them: once for a port on all addresses. */
  static List<HostPort> reported(List<HostPort> wanted, List<HostPort> bound) {
    Set<HostPort> asked = Set.copyOf(wanted);
    return bound.stream()
        .map(
            port -> {
              HostPort onAll = new HostPort(port.protocol(), null, port.published(), port.target());
              return asked.contains(onAll) ? onAll : port;
            })
        .distinct()
        .toList();
  }

  /** Such as 80/tcp. */
  static String key(HostPort port) {
    return port.target() + "/" + port.protocol();
  }

  /** The Engine cannot bind all addresses beside a resolver on 127.0.0.53, but each other one. */
  private static List<String> addresses(HostPort port, ServersByPort servers) {
    if (port.hostIp() != null) {
      return List.of(port.hostIp());
    }
    try {
      SharedPort shared =
          port.published() == 0
              ? null
              : SharedPort.find(servers, port.protocol(), port.published());
      return shared == null ? List.of(ALL_ADDRESSES) : shared.free();
    } catch (IOException e) {
      LOG.warn("cannot find the listeners on port {}: {}", port.published(), e.getMessage());
      return List.of(ALL_ADDRESSES); // the Engine reports a conflict
    }
  }
}
