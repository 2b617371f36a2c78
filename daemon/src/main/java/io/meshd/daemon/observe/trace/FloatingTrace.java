package io.meshd.daemon.observe.trace;

import io.meshd.api.Services.PortConfig;
import io.meshd.api.Traces;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import org.jspecify.annotations.Nullable;

/** The first step of a trace to a floating address: finds the node that holds it. */
final class FloatingTrace {
  private FloatingTrace() {}

  /** Ends the trace if the address is exclusive, and no port names it with that number. */
  static void checkPort(
      TraceRun run,
      ClusterState state,
      NodeRecord node,
      String address,
      int number,
      String protocol)
      throws TraceRun.Stop {
    String closer = null;
    for (ServiceRecord service : state.services().values()) {
      for (PortConfig port : service.ports()) {
        if (FloatingIps.of(port).contains(address)) {
          if (ServiceSpecs.publishedPort(port) == number
              && ServiceSpecs.protocol(port).equals(protocol)) {
            return;
          }
          closer = FloatingIps.isExclusive(service.spec()) ? service.name() : closer;
        }
      }
    }
    if (closer != null) {
      run.hop(node.id(), "firewall", "service %s has floating-exclusive".formatted(closer));
      throw TraceRun.end(Traces.End.FLOATING_EXCLUSIVE);
    }
  }

  /** Adds a hop and returns the node to continue on; null if the address is not a floating one. */
  static @Nullable NodeRecord enter(TraceRun run, ClusterState state, String address)
      throws TraceRun.Stop, InterruptedException {
    boolean floating =
        state.services().values().stream()
            .flatMap(service -> service.ports().stream())
            .anyMatch(port -> FloatingIps.of(port).contains(address));
    if (!floating) {
      return null;
    }
    Traces.Holders holders = run.ask(run.self(), new Traces.Floating(address)).holders();
    if (holders == null || holders.nodes().isEmpty()) {
      run.hop(
          run.self(),
          "listener",
          holders == null ? "floating address " + address + " is not set up yet" : holders.text());
      throw TraceRun.end(Traces.End.NO_HOLDER);
    }
    String names =
        String.join(" and ", holders.nodes().stream().map(run.lookup()::hostname).toList());
    NodeRecord node = run.node(holders.nodes().getFirst());
    run.hop(node.id(), "listener", "floating address %s is held by %s".formatted(address, names));
    return node;
  }
}
