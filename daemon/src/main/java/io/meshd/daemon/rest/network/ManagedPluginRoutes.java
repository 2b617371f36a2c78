package io.meshd.daemon.rest.network;

import io.meshd.api.Paths;
import io.meshd.daemon.cluster.control.WhileActive;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.tasks.plugin.ManagedPlugin;
import java.io.IOException;

/** The routes of {@code meshctl plugin}, which install and remove the managed plugin. */
final class ManagedPluginRoutes {
  private final WhileActive<ManagedPlugin> plugin;

  ManagedPluginRoutes(WhileActive<ManagedPlugin> plugin) {
    this.plugin = plugin;
  }

  /** A call of the plugin whose error is shown to the user. */
  @FunctionalInterface
  private interface Work {
    void with(ManagedPlugin plugin) throws IOException;
  }

  void addTo(Routes routes) {
    routes.add(
        Routes.Access.LOCAL,
        "POST",
        Paths.ENGINE_PLUGIN,
        exchange -> run(exchange, ManagedPlugin::install));
    routes.add(
        Routes.Access.LOCAL,
        "DELETE",
        Paths.ENGINE_PLUGIN,
        exchange -> run(exchange, ManagedPlugin::remove));
  }

  private void run(Exchange exchange, Work work) {
    ManagedPlugin now = plugin.find().orElse(null);
    if (now == null) {
      throw new ApiException(
          503,
          "This node is not part of a meshd swarm: run \"meshctl swarm init\" or \"meshctl swarm"
              + " join\" first");
    }
    try {
      work.with(now);
    } catch (IOException e) {
      throw new ApiException(500, String.valueOf(e.getMessage()));
    }
    exchange.respond(204, null);
  }
}
