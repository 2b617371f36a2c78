package io.meshd.daemon.tasks.plugin;

import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The routes of {@code meshctl plugin}, which install and remove the managed plugin. */
public final class ManagedPluginRoutes {
  private final Supplier<@Nullable ManagedPlugin> plugin;

  /** {@code plugin}: gives null while this node is in no cluster. */
  public ManagedPluginRoutes(Supplier<@Nullable ManagedPlugin> plugin) {
    this.plugin = plugin;
  }

  /** A call of the plugin whose error is shown to the user. */
  @FunctionalInterface
  private interface Work {
    void with(ManagedPlugin plugin) throws IOException;
  }

  public void addTo(Routes routes) {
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
    ManagedPlugin now = plugin.get();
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
