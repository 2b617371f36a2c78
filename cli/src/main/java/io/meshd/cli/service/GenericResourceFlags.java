package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.KeyValue;
import java.util.List;

/** Edits a spec's reserved generic resources: {@code gpu=2}. */
final class GenericResourceFlags {
  private static final String FIELD = "GenericResources";
  private static final String NUMBER = "DiscreteResourceSpec";

  private GenericResourceFlags() {}

  /**
   * @param remove kinds, perhaps with a number, which is ignored
   * @param add kinds with numbers; a kind that is there gets the new number
   */
  static void edit(SpecTree spec, List<String> remove, List<KeyValue> add) {
    if (remove.isEmpty() && add.isEmpty()) {
      return;
    }
    ObjectNode reservations =
        SpecTree.child(SpecTree.child(spec.task(), "Resources"), "Reservations");
    ArrayNode kept = Json.MAPPER.createArrayNode();
    for (JsonNode one : reservations.path(FIELD)) {
      String kind = one.path(NUMBER).path("Kind").asText();
      if (remove.stream().noneMatch(name -> name.replaceFirst("=.*", "").equals(kind))
          && add.stream().noneMatch(other -> other.key().equals(kind))) {
        kept.add(one);
      }
    }
    for (KeyValue one : add) {
      if (one.key().isEmpty() || !one.value().matches("[1-9]\\d{0,17}")) {
        throw new Failure(
            ("invalid generic-resource request `%s=%s`: expected a name and a positive"
                    + " integer, such as gpu=2")
                .formatted(one.key(), one.value()));
      }
      kept.addObject()
          .putObject(NUMBER)
          .put("Kind", one.key())
          .put("Value", Long.parseLong(one.value()));
    }
    reservations.set(FIELD, kept);
  }
}
