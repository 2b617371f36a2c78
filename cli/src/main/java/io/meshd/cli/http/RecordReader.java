package io.meshd.cli.http;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.meshd.api.Json;
import java.io.IOException;
import java.io.StringReader;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads records of the API, and trees, from JSON for commands that run for a moment: {@link
 * Json#MAPPER} takes long to set up, and to examine the types of an answer. This reader looks only
 * at the components of the records that the answer contains. It knows the common types, and leaves
 * everything else, errors too, to the mapper.
 *
 * <p>The tokens come from Gson's reader. Jackson's parser initializes BigDecimal, which first
 * computes large powers of five and takes a sixth of the time of {@code service ls}.
 */
final class RecordReader {
  private final JsonReader in;
  private final Map<Class<?>, Shape> shapes = new HashMap<>();

  /**
   * A record's constructor, and the types and positions of its components.
   *
   * <p>Reading an annotation makes the JVM generate classes. Almost every JSON name differs from
   * its component's name only in capital letters, so this class reads the annotations only for a
   * name that matches no component.
   */
  private static final class Shape {
    static final int NO_COMPONENT = -1;

    private final RecordComponent[] components;
    final Constructor<?> constructor;
    final Type[] types;

    /** The values of components that the JSON lacks: null, or zero for a primitive type. */
    final @Nullable Object[] absent;

    /** Caches the position of each JSON name, because a list repeats the names in every record. */
    private final Map<String, Integer> positions = new HashMap<>();

    Shape(Class<?> type) throws ReflectiveOperationException {
      components = type.getRecordComponents();
      Class<?>[] parameters = new Class<?>[components.length];
      types = new Type[components.length];
      absent = new Object[components.length];
      for (int i = 0; i < components.length; i++) {
        parameters[i] = components[i].getType();
        types[i] = components[i].getGenericType();
        if (parameters[i].isPrimitive()) {
          absent[i] = Array.get(Array.newInstance(parameters[i], 1), 0);
        }
      }
      constructor = type.getDeclaredConstructor(parameters);
      constructor.setAccessible(true);
    }

    /** The position of the component with this JSON name, or {@link #NO_COMPONENT}. */
    int position(String name) {
      Integer position = positions.get(name);
      if (position == null) {
        position = find(name);
        positions.put(name, position);
      }
      return position;
    }

    private int find(String name) {
      for (int i = 0; i < components.length; i++) {
        if (components[i].getName().equalsIgnoreCase(name)) {
          return i;
        }
      }
      for (int i = 0; i < components.length; i++) {
        JsonProperty property = components[i].getAccessor().getAnnotation(JsonProperty.class);
        if (property != null && property.value().equals(name)) {
          return i;
        }
      }
      return NO_COMPONENT;
    }
  }

  /** The answer has something that only the mapper can read, or refuse. */
  private static final class UnknownValueException extends IOException {
    private static final long serialVersionUID = 1L;
  }

  private RecordReader(JsonReader in) {
    this.in = in;
  }

  /** Returns what {@link Json#MAPPER} would read, or null if the mapper has to do it. */
  static <T> @Nullable T read(byte[] json, Class<T> type) {
    JsonReader in = new JsonReader(new StringReader(new String(json, StandardCharsets.UTF_8)));
    in.setStrictness(Strictness.STRICT);
    try {
      Object value = new RecordReader(in).value(type);
      return in.peek() == JsonToken.END_DOCUMENT ? type.cast(value) : null;
    } catch (IOException | ReflectiveOperationException | NumberFormatException e) {
      return null;
    }
  }

  /** Reads the next value. */
  private @Nullable Object value(Type type) throws IOException, ReflectiveOperationException {
    JsonToken token = in.peek();
    if (type instanceof Class<?> plain) {
      return plain == JsonNode.class ? tree() : plain(plain, token);
    }
    if (type instanceof ParameterizedType generic) {
      Type[] arguments = generic.getActualTypeArguments();
      if (token == JsonToken.NULL) {
        in.nextNull();
        return null;
      } else if (generic.getRawType() == List.class && token == JsonToken.BEGIN_ARRAY) {
        return list(arguments[0]);
      } else if (generic.getRawType() == Map.class
          && arguments[0] == String.class
          && token == JsonToken.BEGIN_OBJECT) {
        return map(arguments[1]);
      }
    }
    throw new UnknownValueException();
  }

  private @Nullable Object plain(Class<?> type, JsonToken token)
      throws IOException, ReflectiveOperationException {
    switch (token) {
      case NULL -> {
        if (!type.isPrimitive()) {
          in.nextNull();
          return null;
        }
      }
      case STRING -> {
        if (type == String.class || type == Object.class) {
          return in.nextString();
        }
      }
      case BOOLEAN -> {
        if (type == boolean.class || type == Boolean.class || type == Object.class) {
          return in.nextBoolean();
        }
      }
      case NUMBER -> {
        // The text is parsed here: Gson would read 1.0 as a long, which the mapper refuses.
        if (type == long.class || type == Long.class) {
          return Long.valueOf(in.nextString());
        } else if (type == int.class || type == Integer.class) {
          return Integer.valueOf(in.nextString());
        } else if (type == double.class || type == Double.class) {
          return Double.valueOf(in.nextString());
        } else if (type == Object.class) {
          return number();
        }
      }
      case BEGIN_ARRAY -> {
        if (type == Object.class) {
          return list(Object.class);
        } else if (type.isArray() && !type.componentType().isPrimitive()) {
          List<@Nullable Object> items = list(type.componentType());
          return items.toArray((Object[]) Array.newInstance(type.componentType(), 0));
        }
      }
      case BEGIN_OBJECT -> {
        if (type == Object.class) {
          return map(Object.class);
        } else if (type.isRecord()) {
          return instance(type);
        }
      }
      default -> {}
    }
    throw new UnknownValueException();
  }

  /**
   * Reads a number as the mapper does: as an Integer if it fits, otherwise as a Long or a Double.
   *
   * @throws NumberFormatException for a whole number that is too large for a long
   */
  private Number number() throws IOException {
    String text = in.nextString();
    if (text.indexOf('.') >= 0 || text.indexOf('e') >= 0 || text.indexOf('E') >= 0) {
      return Double.valueOf(text);
    }
    long whole = Long.parseLong(text);
    if (whole == (int) whole) {
      return (int) whole;
    }
    return whole;
  }

  private JsonNode tree() throws IOException {
    JsonNodeFactory nodes = JsonNodeFactory.instance;
    return switch (in.peek()) {
      case NULL -> {
        in.nextNull();
        yield nodes.nullNode();
      }
      case STRING -> nodes.textNode(in.nextString());
      case BOOLEAN -> nodes.booleanNode(in.nextBoolean());
      case NUMBER -> {
        Number number = number();
        if (number instanceof Double fraction) {
          yield nodes.numberNode(fraction);
        }
        yield number instanceof Integer small
            ? nodes.numberNode(small)
            : nodes.numberNode(number.longValue());
      }
      case BEGIN_ARRAY -> {
        ArrayNode items = nodes.arrayNode();
        in.beginArray();
        while (in.hasNext()) {
          items.add(tree());
        }
        in.endArray();
        yield items;
      }
      case BEGIN_OBJECT -> {
        ObjectNode entries = nodes.objectNode();
        in.beginObject();
        while (in.hasNext()) {
          entries.set(in.nextName(), tree());
        }
        in.endObject();
        yield entries;
      }
      default -> throw new UnknownValueException();
    };
  }

  private List<@Nullable Object> list(Type item) throws IOException, ReflectiveOperationException {
    List<@Nullable Object> items = new ArrayList<>();
    in.beginArray();
    while (in.hasNext()) {
      items.add(value(item));
    }
    in.endArray();
    return items;
  }

  private Map<String, @Nullable Object> map(Type type)
      throws IOException, ReflectiveOperationException {
    Map<String, @Nullable Object> entries = new LinkedHashMap<>();
    in.beginObject();
    while (in.hasNext()) {
      entries.put(in.nextName(), value(type));
    }
    in.endObject();
    return entries;
  }

  private Object instance(Class<?> type) throws IOException, ReflectiveOperationException {
    Shape shape = shapes.get(type);
    if (shape == null) {
      shape = new Shape(type);
      shapes.put(type, shape);
    }
    @Nullable Object[] values = shape.absent.clone();
    in.beginObject();
    while (in.hasNext()) {
      int position = shape.position(in.nextName());
      if (position == Shape.NO_COMPONENT) {
        in.skipValue();
      } else {
        values[position] = value(shape.types[position]);
      }
    }
    in.endObject();
    return shape.constructor.newInstance(values);
  }
}
