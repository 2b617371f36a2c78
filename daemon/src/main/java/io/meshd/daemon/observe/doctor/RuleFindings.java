package io.meshd.daemon.observe.doctor;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Json;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.ServiceLabels;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PlaintextPorts;
import io.meshd.daemon.state.RuleSupport;
import io.meshd.daemon.state.ServiceRecord;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reports access rules that are not enforced. A cluster without such rules gets no finding. */
final class RuleFindings {
  private RuleFindings() {}

  /** {@code leader}: its hostname. */
  static List<Finding> of(String leader, ClusterState state) {
    Notes notes = new Notes(leader, "rules");
    String rule = RuleSupport.anyRule(state.services().values(), state.networks().values());
    if (rule != null) {
      for (NodeRecord node : RuleSupport.older(state.nodes().values())) {
        notes.errorOn(
            node.hostname(),
            rule + ", which this node's meshd is too old to enforce",
            "upgrade meshd, then run meshctl node update --availability active " + node.hostname());
      }
    }
    for (ServiceRecord service : state.services().values()) {
      storedLabels(service, notes);
      String owner = "service " + service.name();
      PlaintextPorts plaintext = PlaintextPorts.of(state, service);
      if (plaintext != null) {
        notes.warning(owner + ": " + plaintext.text(), plaintext.fix());
      }
      String fix = "correct the key, and set it as a service label (deploy.labels)";
      mistyped(owner, service.spec().labels(), fix, notes);
      mistyped(owner, service.spec().taskTemplate().containerSpec().labels(), fix, notes);
    }
    for (NetworkRecord network : state.networks().values()) {
      String fix = "create the network again with the correct key";
      mistyped("network " + network.name(), network.labels(), fix, notes);
      mistyped("network " + network.name(), network.options(), fix, notes);
    }
    return notes.findings();
  }

  private static void mistyped(
      String owner, @Nullable Map<String, String> labels, String fix, Notes notes) {
    LabelKeys.wrongPrefixes(labels).forEach(text -> notes.warning(owner + ": " + text, fix));
  }

  /** Finds labels that an earlier meshd stored without reading them. */
  private static void storedLabels(ServiceRecord service, Notes notes) {
    Map<String, String> labels = service.spec().labels();
    if (labels == null || labels.keySet().stream().noneMatch(LabelKeys::isMeshds)) {
      return;
    }
    ObjectNode spec = Json.MAPPER.valueToTree(service.spec());
    ServiceLabels stored = ServiceLabels.of(spec);
    String name = service.name();
    for (String error : stored.errors().values()) {
      notes.warning("service " + name + ": " + error, "correct the label");
    }
    stored.assignments().stream()
        // Lists only: the state does not store every other value that equals the default.
        .filter(label -> label.value().isArray() && !label.inEffect())
        .map(ServiceLabels.Assignment::key)
        .distinct()
        .forEach(
            key ->
                notes.warning(
                    "service %s: label %s has no effect until the next update".formatted(name, key),
                    "run meshctl service update " + name));
  }
}
