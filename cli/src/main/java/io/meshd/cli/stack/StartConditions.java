package io.meshd.cli.stack;

import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.ServiceOrder;
import io.meshd.cli.stack.plan.StartCondition;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Finds what a service waits for by its stored labels, for the commands that have no file.
 *
 * @param skipped the services that the command leaves alone. In place of one, a service waits for
 *     what that one needs
 */
record StartConditions(ServiceOrder order, Predicate<String> skipped) {
  Map<String, StartCondition> of(String name) {
    Services.ServiceSpec spec = order.spec(name);
    Map<String, StartCondition> targets = new TreeMap<>();
    for (String target : order.direct(name).stream().filter(order.needs(name)::contains).toList()) {
      StartCondition own =
          new StartCondition(
              !ComposeLabels.names(spec, ComposeLabels.OPTIONAL).contains(target),
              ComposeLabels.names(spec, ComposeLabels.ONLY_STARTED).contains(target));
      (skipped.test(target) ? of(target) : Map.of(target, own))
          .forEach(
              (one, condition) ->
                  targets.merge(one, condition, (old, next) -> old.needsReadiness() ? old : next));
    }
    return targets;
  }
}
