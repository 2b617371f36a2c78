package io.meshd.daemon.rest.request;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.PlainText;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.rest.request.RequestShapes.Fields;
import io.meshd.daemon.rest.request.RequestShapes.Leaf;
import io.meshd.daemon.rest.request.RequestShapes.Shape;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the body of one of Docker's requests as Go's decoder does: names match in any case, and
 * unknown fields are ignored. Unlike Docker, meshd warns of each ignored field that is set. A field
 * that Docker implements and meshd does not is refused.
 */
public final class RequestFields {
  private static final Logger LOG = LoggerFactory.getLogger(RequestFields.class);

  // A body may have any number of unknown fields, with names of any length.
  private static final int MAX_WARNINGS = 20;
  private static final int MAX_NAME = 64;
  private static final int MAX_WARNING = 8000;

  private final List<String> warnings = new ArrayList<>();

  /** Reads a request whose response has no place for warnings, and logs them. */
  public static <T extends Record> T readAndLog(Exchange exchange, Class<T> type) {
    RequestFields fields = new RequestFields();
    T request = fields.read(exchange, type);
    fields.log(exchange);
    return request;
  }

  /**
   * @throws ApiException 400 with place and reason
   */
  public <T extends Record> T read(Exchange exchange, Class<T> type) {
    return read(exchange, type, _ -> {});
  }

  /** {@code complete}: edits the request after its names are normalized. */
  public <T extends Record> T read(
      Exchange exchange, Class<T> type, Consumer<ObjectNode> complete) {
    if (!(parse(exchange.body()) instanceof ObjectNode request)) {
      return JsonBody.readStrictly(exchange.body(), type); // reports the error and its place
    }
    normalize(request, RequestShapes.of(type));
    complete.accept(request);
    return JsonBody.readStrictly(request, type);
  }

  private static @Nullable JsonNode parse(byte[] body) {
    try {
      return Json.MAPPER.readTree(body);
    } catch (IOException _) {
      return null;
    }
  }

  /** Gives all fields Docker's spelling and removes unknown ones, in place. */
  public void normalize(JsonNode request, Fields shape) {
    normalize("", request, shape);
  }

  private void normalize(String path, JsonNode value, Fields shape) {
    if (value instanceof ArrayNode list) {
      for (int i = 0; i < list.size(); i++) {
        normalize(path + "[" + i + "]", list.get(i), shape);
      }
    } else if (value instanceof ObjectNode object) {
      ObjectNode sent = object.objectNode().setAll(object);
      object.removeAll();
      String prefix = path.isEmpty() ? "" : path + ".";
      sent.forEachEntry((name, inner) -> add(object, prefix, name, inner, shape));
    }
  }

  private void add(ObjectNode object, String prefix, String sent, JsonNode value, Fields shape) {
    String name =
        shape.byName().keySet().stream().filter(sent::equalsIgnoreCase).findAny().orElse(sent);
    Shape known = shape.byName().get(name);
    if (known == null) {
      if (!JsonBody.isUnset(value) && !JsonBody.isClientsOwn(name)) {
        warn(prefix, name);
      }
    } else if (known == Leaf.UNSUPPORTED) {
      if (!JsonBody.isUnset(value)) {
        throw new ApiException(400, prefix + name + " is not supported by meshd: omit it");
      }
    } else {
      if (known instanceof Fields inner) {
        normalize(prefix + name, value, inner);
      }
      merge(object, name, value);
    }
  }

  /** Of two spellings of one field the later wins, and objects are merged. */
  private static void merge(ObjectNode object, String name, JsonNode value) {
    if (object.get(name) instanceof ObjectNode earlier && value.isObject()) {
      for (Map.Entry<String, JsonNode> field : value.properties()) {
        merge(earlier, field.getKey(), field.getValue());
      }
    } else {
      object.set(name, value);
    }
  }

  private void warn(String prefix, String name) {
    if (warnings.size() < MAX_WARNINGS) {
      String shown = name.substring(0, Math.min(name.length(), MAX_NAME));
      warnings.add(
          "unknown field %s%s is ignored, as in Docker"
              .formatted(prefix, shown.replaceAll("\\p{Cc}", "?")));
    }
  }

  /** Adds a warning about a value of the request. */
  public void warn(String sentence) {
    if (warnings.size() < MAX_WARNINGS && !warnings.contains(sentence)) {
      warnings.add(sentence);
    }
  }

  /** One sentence for each ignored field, without its value, and the other warnings. */
  public List<String> warnings() {
    return printable(warnings);
  }

  /** Escapes warnings, which quote the request: Docker's clients print them as they are. */
  public static List<String> printable(List<String> warnings) {
    return warnings.stream().map(warning -> PlainText.line(warning, MAX_WARNING)).toList();
  }

  public void log(Exchange exchange) {
    if (!warnings.isEmpty()) {
      LOG.warn("{} {}: {}", exchange.method(), exchange.path(), String.join("; ", warnings));
    }
  }
}
