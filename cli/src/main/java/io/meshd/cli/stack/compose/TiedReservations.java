package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Nodes;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Compose ignores reservations, so a project's may exceed what its node has. */
record TiedReservations(ExistingStack stack, PlanReport report) {
  /** Refuses reservations that the node cannot meet even without other projects. */
  void check(String id, Collection<PlannedService> services) {
    Nodes.Node node = stack.nodes().get(id);
    if (node == null) {
      return;
    }
    Map<String, Long> reserved = new TreeMap<>();
    for (PlannedService service : services) {
      JsonNode own = service.task.at("/Resources/Reservations");
      long tasks = id.equals(service.tiedTo) && !service.isJob() ? service.replicas() : 0;
      reserved.merge("CPUs", tasks * own.path("NanoCPUs").asLong(), Long::sum);
      reserved.merge("memory", tasks * own.path("MemoryBytes").asLong(), Long::sum);
      own.path("GenericResources")
          .findValues("DiscreteResourceSpec")
          .forEach(
              one ->
                  reserved.merge(
                      one.path("Kind").asText(), tasks * one.path("Value").asLong(), Long::sum));
    }
    Nodes.Resources has = node.description().resources();
    reserved.merge("CPUs", -has.nanoCpus(), Long::sum);
    reserved.merge("memory", -has.memoryBytes(), Long::sum);
    for (Nodes.GenericResource one :
        Objects.requireNonNullElse(has.genericResources(), List.<Nodes.GenericResource>of())) {
      if (one.discrete() != null) {
        reserved.merge(one.discrete().kind(), -one.discrete().value(), Long::sum);
      } else if (one.named() != null) {
        reserved.merge(one.named().kind(), -1L, Long::sum);
      }
    }
    reserved.forEach(
        (kind, lacking) -> {
          if (lacking > 0) {
            report.refuse(
                "the services that are tied to %s reserve more %s than it has: lower their reservations, which Compose ignores"
                    .formatted(stack.hostname(id), kind));
          }
        });
  }
}
