package io.meshd.daemon.network.dns;

import io.meshd.dataplane.sys.DescriptorKeeper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Has a {@link ContainerResolver} for each container on an overlay here. */
final class ContainerResolvers {
  private final NameServer server;
  private final NameSockets sockets;
  private final Runnable onProblem;

  // Guarded by this.
  private final Map<Path, ContainerResolver> bySandbox = new HashMap<>();
  private boolean first = true;
  private boolean ended;

  /** {@code onProblem}: called when {@link #check} begins to fail; must not block. */
  ContainerResolvers(NameServer server, DescriptorKeeper keeper, Runnable onProblem) {
    this.onProblem = onProblem;
    this.server = server;
    this.sockets = new NameSockets(keeper, "container-names");
  }

  /** Serves exactly the containers among these networks' clients. */
  synchronized void apply(List<NetworkNames> networks) {
    if (ended) {
      return;
    }
    Map<Path, DnsClient> wanted = new HashMap<>();
    for (NetworkNames network : networks) {
      for (DnsClient client : network.clients().values()) {
        if (client.sandbox() != null) {
          wanted.put(client.sandbox(), client.beforeEngine());
        }
      }
    }
    wanted.forEach(this::serve);
    bySandbox.entrySet().stream()
        .filter(entry -> !wanted.containsKey(entry.getKey()))
        .forEach(entry -> entry.getValue().remove());
    bySandbox.keySet().retainAll(wanted.keySet());
    sockets.dropUntaken();
    first = false;
  }

  private void serve(Path sandbox, DnsClient client) {
    ContainerResolver known = bySandbox.get(sandbox);
    if (known != null) {
      known.setClient(client);
      return;
    }
    ContainerResolver resolver = new ContainerResolver(sandbox, client, server, sockets, onProblem);
    bySandbox.put(sandbox, resolver);
    resolver.start(!first);
  }

  /** Throws the problem of a container whose queries meshd does not get, if there is one. */
  synchronized void check() throws IOException {
    for (ContainerResolver resolver : bySandbox.values()) {
      String problem = resolver.problem();
      if (problem != null) {
        throw new IOException(problem);
      }
    }
  }

  /** Whether the client is a container whose queries meshd does not get. */
  synchronized boolean fails(DnsClient client) {
    ContainerResolver resolver = client.sandbox() == null ? null : bySandbox.get(client.sandbox());
    return resolver != null && resolver.problem() != null;
  }

  /** Leaves the queries of all containers to the Engine, from now on. */
  synchronized void remove() {
    apply(List.of());
    ended = true;
  }

  synchronized void close() {
    ended = true;
    bySandbox.values().forEach(ContainerResolver::close);
  }
}
