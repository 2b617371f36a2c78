package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.ServiceLabels;
import io.meshd.cli.grammar.Failure;
import java.util.HashSet;
import java.util.Set;

/** Refuses a flag that would have no effect, because a label of the service wins over it. */
final class LabelConflicts {
  private LabelConflicts() {}

  private record Overridden(String label, JsonNode value) {}

  /** Applies flags to a spec that already has its final labels. */
  static void refuse(SpecTree spec, Runnable applyFlags) {
    Set<Overridden> before = overridden(spec);
    applyFlags.run();
    for (Overridden one : overridden(spec)) {
      if (!before.contains(one)) {
        throw new Failure(
            "label %s would override the flag for the same setting: change or remove the label"
                .formatted(one.label()));
      }
    }
  }

  private static Set<Overridden> overridden(SpecTree spec) {
    Set<Overridden> all = new HashSet<>();
    for (ServiceLabels.Assignment label : ServiceLabels.of(spec.root()).assignments()) {
      // A new port without the setting leaves it to the label.
      if (!label.inEffect() && !(label.setting().ofPort() && label.field().isMissingNode())) {
        all.add(new Overridden(label.key(), label.field().deepCopy()));
      }
    }
    return all;
  }
}
