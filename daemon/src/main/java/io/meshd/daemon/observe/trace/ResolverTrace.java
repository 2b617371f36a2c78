package io.meshd.daemon.observe.trace;

import io.meshd.daemon.state.Attachment;
import java.util.List;

/** The steps of a trace in which the query for an external name goes to a resolver. */
final class ResolverTrace {
  private static final int DNS_PORT = 53;

  private ResolverTrace() {}

  /**
   * Follows the query to resolvers on the source's overlays, and ends the trace if it reaches none.
   * Other resolvers are assumed to respond.
   *
   * @param resolvers those of {@code --dns}; empty for the node's or the Engine's
   */
  static void follow(TraceRun run, TraceLookup.Workload place, String name, List<String> resolvers)
      throws TraceRun.Stop, InterruptedException {
    String forwarded = name + " is not a name on the source's networks: the query is forwarded to ";
    if (resolvers.isEmpty()) {
      run.hop(
          place.nodeId(),
          "name",
          forwarded
              + (run.lookup().isContainer(place)
                  ? "the Docker Engine's resolver"
                  : "the node's DNS resolvers"));
    }
    TraceRun.Stop failure = null;
    for (String resolver : resolvers) {
      run.hop(place.nodeId(), "name", forwarded + "the task's resolver " + resolver);
      try {
        query(run, place, resolver);
        return;
      } catch (TraceRun.Stop stop) {
        failure =
            new TraceRun.Stop(
                stop.outcome,
                stop.reason,
                "the DNS query to " + resolver + " fails: " + stop.getMessage());
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private static void query(TraceRun run, TraceLookup.Workload place, String resolver)
      throws TraceRun.Stop, InterruptedException {
    TraceLookup lookup = run.lookup();
    String address = lookup.ipv4Of(resolver);
    if (address == null) {
      return;
    }
    Attachment at = lookup.onLink(place.attachments(), address);
    if (at == null
        || address.equals(at.address())
        || address.equals(lookup.network(at.networkId()).gateway())) {
      return;
    }
    new OverlayTrace(run, TraceRun.UDP)
        .follow(
            place.nodeId(),
            lookup.owner(place, at),
            at.networkId(),
            new OverlayTrace.Packet(at.address(), Tracer.randomPort(), address, DNS_PORT),
            at.address());
  }
}
