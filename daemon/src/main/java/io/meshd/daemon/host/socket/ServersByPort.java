package io.meshd.daemon.host.socket;

import io.meshd.daemon.host.linux.NetworkNamespaces;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a namespace's listening sockets, read at the first lookup of each protocol. A task
 * can have thousands of ports, and reading all sockets for each takes minutes. Not thread-safe.
 */
public final class ServersByPort {
  private final @Nullable Path netns;
  private final Map<String, Map<Integer, List<InetAddress>>> byProtocol = new HashMap<>();

  /** {@code netns}: null for the daemon's own. */
  public ServersByPort(@Nullable Path netns) {
    this.netns = netns;
  }

  public @Nullable Path netns() {
    return netns;
  }

  /** The addresses on which sockets listen on this port. */
  public List<InetAddress> on(String protocol, int port) throws IOException {
    Map<Integer, List<InetAddress>> ports = byProtocol.get(protocol);
    if (ports == null) {
      ports = new HashMap<>();
      for (SocketTable.Entry server :
          NetworkNamespaces.call(netns, () -> SocketTable.ofThisThread().servers(protocol))) {
        ports.computeIfAbsent(server.port(), _ -> new ArrayList<>()).add(server.address());
      }
      byProtocol.put(protocol, ports);
    }
    return ports.getOrDefault(port, List.of());
  }
}
