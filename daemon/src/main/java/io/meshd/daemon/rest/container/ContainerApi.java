package io.meshd.daemon.rest.container;

import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.network.EngineNetworkMirror;
import io.meshd.daemon.tasks.engine.Engine;
import java.time.Clock;
import java.util.function.UnaryOperator;

/** The routes of this node's containers and process tasks, and the relay to its Docker Engine. */
public record ContainerApi(SwarmControl control, Engine engine, LocalContainers containers) {
  /** {@code mountSources}: gives the path that a new container mounts in place of another. */
  public void addTo(
      Routes routes,
      Ids ids,
      EngineNetworkMirror mirror,
      UnaryOperator<String> mountSources,
      Clock clock) {
    EngineRoutes relay = new EngineRoutes(engine, containers);
    relay.addTo(routes);
    new AttachRoutes(control, engine, mirror, relay, mountSources).addTo(routes);
    new ContainerRoutes(containers, engine, mirror, clock).addTo(routes);
    new ExecRoutes(containers, engine, ids).addTo(routes);
  }
}
