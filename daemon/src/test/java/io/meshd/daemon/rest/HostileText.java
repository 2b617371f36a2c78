package io.meshd.daemon.rest;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Containers;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Puts dangerous text into each string of a JSON message, which it finds in the message's type. */
public final class HostileText {
  /** Line breaks, sequences of C0 and C1, and a right-to-left override. */
  public static final String CONTROLS = "\r\nx\0\u001b[2J\u009b2J\u2028\u202e";

  public static final String QUOTES = "\"'`\\;}<b>$(id)/../";

  /** After an IPv6 address, a percent sign begins the name of a zone. */
  public static final List<String> ALL =
      List.of("\n", CONTROLS, QUOTES, "%" + QUOTES, "x".repeat(100_000));

  private static final Pattern CONTROL =
      Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\x{202a}-\\x{202e}]");

  /** The types of the fields that the API's records hold as untyped maps. */
  private static final Map<String, Class<?>> UNTYPED =
      Map.of(
          "Resources", Containers.Resources.class,
          "LogDriver", Containers.LogDriver.class,
          "DNSConfig", Containers.DnsConfig.class,
          "Preferences", Containers.PlacementPreference.class,
          "Platforms", Containers.Platform.class);

  private static final String KEY = "/(key)";

  private HostileText() {}

  /** The JSON pointers of a record's strings; a list has the item 0, and a map the key "k". */
  public static List<String> fields(Class<? extends Record> type) {
    List<String> found = new ArrayList<>();
    collect(type, "", "", found);
    return found;
  }

  private static void collect(Type type, String name, String path, List<String> found) {
    if (type.equals(String.class)) {
      found.add(path);
    } else if (type instanceof Class<?> plain && plain.isRecord()) {
      for (RecordComponent component : plain.getRecordComponents()) {
        JsonProperty property = component.getAccessor().getAnnotation(JsonProperty.class);
        String field = property == null ? component.getName() : property.value();
        collect(component.getGenericType(), field, path + "/" + field, found);
      }
    } else if (type instanceof ParameterizedType generic) {
      Type item = List.of(generic.getActualTypeArguments()).getLast();
      if (!generic.getRawType().equals(Map.class)) {
        collect(item, name, path + "/0", found);
      } else if (item.equals(Object.class)) {
        Class<?> shape = UNTYPED.get(name);
        assertNotNull(shape, path + " needs a type in HostileText");
        collect(shape, name, path, found);
      } else {
        found.add(path + KEY);
        collect(item, name, path + "/k", found);
      }
    }
  }

  /** A copy of a valid message in which the text follows the value of one field. */
  public static ObjectNode with(JsonNode valid, String field, String text) {
    ObjectNode copy = valid.deepCopy();
    int slash = field.lastIndexOf('/');
    String parent = field.substring(0, slash);
    String value = valid.at(field).asText("k") + text;
    if (field.endsWith(KEY)) {
      JsonNode item = valid.at(parent + "/k");
      // The parser refuses keys of more than 50,000 characters.
      String key = "k" + text.substring(0, Math.min(text.length(), 20_000));
      copy.withObject(parent).set(key, item.isMissingNode() ? copy.textNode("v") : item);
    } else if (field.endsWith("/0")) {
      copy.withArray(parent).removeAll().add(value);
    } else {
      (parent.isEmpty() ? copy : copy.withObject(parent)).put(field.substring(slash + 1), value);
    }
    return copy;
  }

  /** All keys and strings of a document. */
  public static Stream<String> strings(JsonNode json) {
    return json.isTextual()
        ? Stream.of(json.asText())
        : Stream.concat(
            json.propertyStream().map(Map.Entry::getKey),
            json.valueStream().flatMap(HostileText::strings));
  }

  /** Asserts that text is one line of bounded length, without control characters. */
  public static void assertInert(String text, String where) {
    assertFalse(CONTROL.matcher(text).find(), where + " has a control character");
    assertTrue(text.length() <= 8000, where + " has " + text.length() + " characters");
  }
}
