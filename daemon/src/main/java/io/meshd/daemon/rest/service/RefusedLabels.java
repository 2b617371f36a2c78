package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.settings.ServiceLabels;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.StateMachine;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Names the labels that cause the refusal of a service. The state machine checks only the fields
 * that labels have set, so this tries the command without each label's fields, on a copy of the
 * state.
 */
record RefusedLabels(ClusterState state, ServiceSpec spec, Function<ServiceSpec, Command> command) {
  /** Limits the work for a service with a label for each of many ports. */
  private static final int MAX_TRIALS = 32;

  /** The error with the labels appended; unchanged if it has another cause. */
  ApiException explain(ApiException error) {
    List<String> keys =
        ServiceLabels.of(Json.MAPPER.valueToTree(spec)).assignments().stream()
            .map(ServiceLabels.Assignment::key)
            .distinct()
            .limit(MAX_TRIALS)
            .toList();
    Outcome.Refused refusal = keys.isEmpty() ? null : refusalWithout(_ -> false);
    if (refusal == null
        || refusal.reason() == Outcome.Reason.FAILED_PRECONDITION
        || !error.text().endsWith(refusal.message())
        || keys.stream().anyMatch(refusal.message()::contains)) {
      return error;
    }
    List<String> causes = keys.stream().filter(key -> refusalWithout(key::equals) == null).toList();
    if (causes.isEmpty() && refusalWithout(_ -> true) == null) { // several labels are invalid
      causes = keys.stream().filter(key -> !refusal.equals(refusalWithout(key::equals))).toList();
    }
    String suffix = causes.isEmpty() ? "" : " (label " + String.join(" or ", causes) + ")";
    return new ApiException(error.status(), error.logged() + suffix, error.text() + suffix);
  }

  private Outcome.@Nullable Refused refusalWithout(Predicate<String> keys) {
    ObjectNode tree = Json.MAPPER.valueToTree(spec);
    ServiceLabels.of(tree).assignments().stream()
        .filter(label -> keys.test(label.key()))
        .forEach(label -> label.setting().remove(label.owner()));
    Command trial = command.apply(Json.MAPPER.convertValue(tree, ServiceSpec.class));
    return new StateMachine(state).apply(trial) instanceof Outcome.Refused refused ? refused : null;
  }
}
