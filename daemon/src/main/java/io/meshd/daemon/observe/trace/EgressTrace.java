package io.meshd.daemon.observe.trace;

import io.meshd.api.Traces;
import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.EgressRule;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Optional;

/** The step of a trace in which a task's {@code allow-to} decides. */
final class EgressTrace {
  private static final String STEP = "policy";

  private EgressTrace() {}

  /** Adds a hop if the service has a list, and ends the trace if the packet is dropped. */
  static void check(
      TraceRun run, ClusterState state, TaskRecord task, String address, int protocol, int port)
      throws TraceRun.Stop {
    if (!task.spec().hasRestrictedEgress()) {
      ServiceRecord service = state.services().get(task.serviceId());
      if (service != null && EgressPolicy.of(service.spec()) != null) {
        run.hop(task.nodeId(), STEP, "allow-to does not apply until an update replaces this task");
      }
      return;
    }
    InetAddress to = InetAddress.ofLiteral(address);
    if (to.isLoopbackAddress()) {
      throw new TraceRun.Stop(
          Traces.Outcome.LEAVES, null, "the task's own loopback, where allow-to does not apply");
    }
    if (address.equals(NodeNamespace.RESOLVER) && task.status().containerId() != null) {
      throw new TraceRun.Stop(
          Traces.Outcome.LEAVES, null, "meshd's DNS server, to which allow-to does not apply");
    }
    EgressPolicy policy = EgressPolicy.of(task, state);
    if (policy.equals(EgressPolicy.OPEN)) {
      return;
    }
    Optional<EgressRule> rule = policy.match(state, to, protocol, port);
    String text =
        rule.map(
                one ->
                    "allowed by " + one.text() + " in " + PolicyText.ALLOW_TO + task.serviceName())
            .orElseGet(() -> PolicyText.unlisted(task.serviceName(), policy.audit()));
    if (to instanceof Inet6Address && rule.isPresent() && rule.get().block() == null) {
      text += ", unless the address is on a link of this node"; // the state has no prefixes
    }
    run.hop(task.nodeId(), STEP, text);
    if (rule.isEmpty() && !policy.audit()) {
      throw new TraceRun.Stop(Traces.Outcome.ENDS, "egress.denied", text);
    }
  }
}
