package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.api.FlowCacheSetting;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.Dataplane;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;

/**
 * Says what is still to do on this node after a change of {@code flow-cache}.
 *
 * @param kernel whether the daemon has started with the fast path
 * @param own whether the node's configuration has the key
 */
public record FlowCacheCheck(ExaminedNode here, boolean kernel, boolean own, Dataplane dataplane)
    implements Check {
  @Override
  public void run(Notes notes) throws IOException {
    boolean chosen = SwarmSettings.of(here.state()).usesKernel();
    String text =
        "the cluster has flow-cache %s, but this node runs with %s"
            .formatted(FlowCacheSetting.word(chosen), FlowCacheSetting.word(kernel));
    if (here.state().cluster() != null && chosen != kernel && !own) {
      notes.note(
          FindingCode.FASTPATH_PENDING,
          text,
          "run `systemctl reload meshd` on it, which keeps its tasks and connections");
    } else if (chosen && !kernel) {
      notes.note(
          FindingCode.FASTPATH_PENDING,
          text,
          "unless you want that, remove `flow-cache` from its meshd.yaml, and run `systemctl reload meshd`");
    } else if (kernel && dataplane.fastPath().unavailable() == null) {
      noteOldInterfaces(notes);
    }
  }

  private void noteOldInterfaces(Notes notes) {
    Set<String> ports = dataplane.portsWithoutFastPath();
    Set<String> services = new TreeSet<>();
    for (TaskRecord task : here.state().tasks().values()) {
      if (task.nodeId().equals(here.nodeId())
          && task.wanted()
          && task.running()
          && ports.stream().anyMatch(port -> port.contains(task.id()))) {
        services.add(task.serviceName());
      }
    }
    if (!services.isEmpty()) {
      notes.note(
          FindingCode.FASTPATH_PENDING,
          "tasks that started without the eBPF fast path still use userspace: "
              + String.join(", ", services),
          "wait for their next update, or run `meshctl service update --force SERVICE`");
    }
    long attached =
        here.state().endpoints().keySet().stream()
            .filter(id -> ports.stream().anyMatch(port -> port.contains(id)))
            .count();
    if (attached > 0) {
      notes.note(
          FindingCode.FASTPATH_PENDING,
          "containers and namespaces that were attached without the eBPF fast path still use userspace: "
              + attached,
          "restart the containers, and attach the namespaces again");
    }
  }
}
