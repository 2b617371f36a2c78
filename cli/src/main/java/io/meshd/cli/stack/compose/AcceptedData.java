package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Moves;
import io.meshd.api.Paths;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Carries out {@code --accept-data} for a service that exists. A new one is created with it. */
record AcceptedData(Session session, ExistingStack stack) {
  /** The leader ends a move without a copy as soon as it has told the old task to stop. */
  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** Names the data that the service is going to leave. */
  static void warn(PlannedService service, ProjectNode node, PlanReport report) {
    if (heldElsewhere(service.deployed, node.id()).findAny().isPresent()) {
      report.warn(
          "%s will start with whatever %s has, and leave the data that it has on another node"
              .formatted(service.name, node.hostname()));
    }
  }

  /** Lets the slots that are held elsewhere, or wait, go on with whatever that node has. */
  void moveTo(String name, String nodeId) {
    JsonNode service = stack.readAgain(name);
    if (service == null || !service.has("LocalVolumes")) {
      return;
    }
    Set<Long> slots = new TreeSet<>(heldElsewhere(service, nodeId).toList());
    stack.liveTasks(service).stream()
        .filter(task -> task.nodeId() == null)
        .forEach(task -> slots.add(task.slot() == null ? 0 : task.slot()));
    for (long slot : slots) {
      var _ =
          stack
              .api()
              .post(
                  Paths.SLOT.replace("{id}", name + "." + slot) + "move",
                  new Moves.Request(nodeId, true, null),
                  Moves.Move.class);
    }
    if (!session
        .clock()
        .until(LIMIT, () -> heldElsewhere(stack.readAgain(name), nodeId).findAny().isEmpty())) {
      throw new Failure("the move of %s has not ended: repeat the deploy".formatted(name));
    }
  }

  private static Stream<Long> heldElsewhere(@Nullable JsonNode service, String nodeId) {
    return Stream.ofNullable(service)
        .flatMap(one -> one.at("/LocalVolumes/Held").valueStream())
        .filter(held -> !held.path("NodeID").asText().equals(nodeId))
        .map(held -> held.path("Slot").asLong());
  }
}
