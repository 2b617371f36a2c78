package io.meshd.daemon.rest.system;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Overviews;
import io.meshd.api.Paths;
import io.meshd.daemon.rest.network.EngineNetworkMirror;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Makes the Engine's events about a mirror read like those about the cluster's network. */
final class NetworkEventIds {
  /** The name of a mirror whose network's own name was taken in the Engine. */
  private static final Pattern NAME_WITH_ID = Pattern.compile(".+\\.([0-9a-z]{25})");

  private final Engine engine;
  private final Supplier<ClusterState> state;
  private final ClusterEvents events;

  NetworkEventIds(Engine engine, Supplier<ClusterState> state, ClusterEvents events) {
    this.engine = engine;
    this.state = state;
    this.events = events;
  }

  /**
   * Puts the cluster's ID and driver into an event of the Engine.
   *
   * @return whether the event has changed
   */
  boolean replace(JsonNode event) throws IOException {
    if (!event.path("Type").asText().equals("network")
        || !(event.path("Actor") instanceof ObjectNode actor)
        || !(actor.path("Attributes") instanceof ObjectNode attributes)
        || !attributes.path("type").asText().startsWith(EngineNetworkMirror.DRIVER)) {
      return false;
    }
    JsonNode mirror = engine.find(Paths.NETWORKS + "/" + actor.path("ID").asText());
    String id =
        mirror == null
            ? idAt(
                attributes.path("name").asText(),
                Instant.EPOCH.plusNanos(event.path("timeNano").asLong()))
            : EngineNetworkMirror.originalId(mirror, state.get());
    if (id == null) {
      return false;
    }
    actor.put("ID", id);
    if (attributes.path("type").asText().equals(EngineNetworkMirror.DRIVER)) {
      attributes.put("type", "overlay");
    }
    return true;
  }

  /**
   * The ID of the network that had a name at a time, for a mirror that is gone. A mirror may have
   * outlived its network, so this is the last network of that name that was created before.
   */
  private @Nullable String idAt(String name, Instant time) {
    Matcher withId = NAME_WITH_ID.matcher(name);
    if (withId.matches()) {
      return withId.group(1);
    }
    List<Overviews.Event> named =
        events.recent().stream()
            .filter(event -> event.type().equals("network") && event.name().equals(name))
            .toList();
    for (Overviews.Event event : named.reversed()) {
      if (!Instant.parse(event.time()).isAfter(time)) {
        return event.id();
      }
    }
    if (!named.isEmpty()) {
      return named.getFirst().id();
    }
    return state.get().networks().values().stream()
        .filter(network -> network.name().equals(name))
        .map(NetworkRecord::id)
        .findAny()
        .orElse(null);
  }
}
