package io.meshd.daemon.rest.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.settings.DiscoverySocket;
import io.meshd.api.settings.LabelKeys;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import java.io.IOException;
import java.util.List;

/** Warns the client that meshd's labels do not protect its new container. */
final class ContainerWarnings {
  private ContainerWarnings() {}

  /** Has the Engine create the container, and adds the warnings to its response. */
  static void create(Engine engine, Exchange exchange, JsonNode request, byte[] body)
      throws IOException, InterruptedException {
    JsonNode labels = JsonBody.field(request, "Labels");
    if (labels
        .propertyStream()
        .anyMatch(label -> LabelKeys.is(label.getKey(), DiscoverySocket.KEY))) {
      throw new ApiException(
          400,
          "label %s works only on services, so this container would get the full socket: deploy it as a service, or remove the label"
              .formatted(DiscoverySocket.KEY));
    }
    List<String> warnings = LabelKeys.onContainer(labels);
    if (warnings.isEmpty()) {
      engine.pass(exchange, exchange.path(), body);
      return;
    }
    try (EngineAnswer answer = engine.callWith(exchange, body)) {
      JsonNode created = answer.json();
      warnings.forEach(created.withArrayProperty("Warnings")::add);
      exchange.respond(answer.status(), created);
    }
  }
}
