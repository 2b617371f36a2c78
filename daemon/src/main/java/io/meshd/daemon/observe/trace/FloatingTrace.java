package io.meshd.daemon.observe.trace;

import io.meshd.api.Traces;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import org.jspecify.annotations.Nullable;

/** The first step of a trace to a floating address: finds the node that holds it. */
final class FloatingTrace {
  private FloatingTrace() {}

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
