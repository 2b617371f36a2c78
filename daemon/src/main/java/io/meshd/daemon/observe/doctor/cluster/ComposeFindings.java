package io.meshd.daemon.observe.doctor.cluster;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Warns of Compose projects that still have Swarm's life cycle. */
public final class ComposeFindings {
  private ComposeFindings() {}

  /** {@code leader}: its hostname. */
  public static List<Finding> of(String leader, ClusterState state) {
    Map<String, Set<String>> byStack = new TreeMap<>();
    for (ServiceRecord service : state.services().values()) {
      Map<String, String> labels = service.spec().labels();
      if (labels != null && ComposeLabels.needsConversion(service.spec())) {
        byStack
            .computeIfAbsent(labels.getOrDefault(SpecOutline.STACK_LABEL, ""), _ -> new TreeSet<>())
            .add(service.name());
      }
    }
    Notes notes = new Notes(leader, "services");
    byStack.forEach(
        (stack, services) ->
            notes
                .about("stack", stack)
                .warning(
                    FindingCode.COMPOSE_UNCONVERTED,
                    ComposeLabels.risks(services),
                    "once all nodes run this version, run `meshctl stack deploy --compose --convert %s` in the project's directory"
                        .formatted(stack)));
    return notes.findings();
  }
}
