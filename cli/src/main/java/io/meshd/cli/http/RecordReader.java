package io.meshd.cli.http;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.JsonLimits;
import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Binds JSON to the API's records and to trees with Jackson's streaming parser, without {@link
 * Json#MAPPER}. It handles the common types; for everything else, including errors, the caller
 * falls back to the mapper.
 *
 * <p>Initializing the mapper and introspecting the API's types more than doubles the CPU time of a
 * read-only command: {@code meshctl service ls} with 260 services and an AOT cache took 489 ms with
 * the mapper and 210 ms without. {@code StartupCostTest} fails if that command loads the mapper,
 * and {@code RecordReaderTest} compares the results of both.
 */
final class RecordReader {
  private static final JsonFactory FACTORY = JsonLimits.factory();

  /** Shared, because a deploy reads the same types from hundreds of responses. */
  private static final Map<Class<?>, Shape> SHAPES = new ConcurrentHashMap<>();

  private final JsonParser in;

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
    final List<Type> types = new ArrayList<>();

    /** Caches the position of each JSON name, because a list repeats the names in every record. */
    private final Map<String, Integer> positions = new ConcurrentHashMap<>();

    Shape(Class<?> type) throws ReflectiveOperationException {
      components = type.getRecordComponents();
      Class<?>[] parameters = new Class<?>[components.length];
      for (int i = 0; i < components.length; i++) {
        parameters[i] = components[i].getType();
        types.add(components[i].getGenericType());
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

  private RecordReader(JsonParser in) {
    this.in = in;
  }

  /** Returns what {@link Json#MAPPER} would read, or null if the mapper has to do it. */
  static <T> @Nullable T read(byte[] json, Class<T> type) {
    try {
      return read(FACTORY.createParser(json), type);
    } catch (IOException e) {
      return null;
    }
  }

  /** The same for a parser before its first token, which it closes. */
  static <T> @Nullable T read(JsonParser in, Class<T> type) {
    try (in) {
      in.nextToken();
      Object value = new RecordReader(in).value(type);
      return in.nextToken() == null ? type.cast(value) : null;
    } catch (IOException | ReflectiveOperationException e) {
      return null;
    }
  }

  /** Reads the value at the current token, and stops at its last one. */
  private @Nullable Object value(Type type) throws IOException, ReflectiveOperationException {
    JsonToken token = in.currentToken();
    if (type instanceof ParameterizedType generic) {
      Type[] arguments = generic.getActualTypeArguments();
      if (token == JsonToken.VALUE_NULL) {
        return null;
      } else if (generic.getRawType() == List.class && token == JsonToken.START_ARRAY) {
        return list(arguments[0]);
      } else if (generic.getRawType() == Map.class
          && arguments[0] == String.class
          && token == JsonToken.START_OBJECT) {
        return map(arguments[1]);
      }
    } else if (type instanceof Class<?> plain && token != null) {
      return plain(plain, token);
    }
    throw new UnknownValueException();
  }

  private @Nullable Object plain(Class<?> type, JsonToken token)
      throws IOException, ReflectiveOperationException {
    if (type == JsonNode.class) {
      return tree(token);
    }
    switch (token) {
      case VALUE_NULL -> {
        if (!type.isPrimitive()) {
          return null;
        }
      }
      case VALUE_STRING -> {
        if (type == String.class || type == Object.class) {
          return in.getText();
        }
      }
      case VALUE_TRUE, VALUE_FALSE -> {
        if (type == boolean.class || type == Boolean.class || type == Object.class) {
          return token == JsonToken.VALUE_TRUE;
        }
      }
      case VALUE_NUMBER_INT -> {
        if (type == long.class || type == Long.class) {
          return in.getLongValue();
        } else if (type == int.class || type == Integer.class) {
          return in.getIntValue();
        } else if (type == double.class || type == Double.class) {
          return in.getDoubleValue();
        } else if (type == Object.class) {
          return in.getNumberValue();
        }
      }
      case VALUE_NUMBER_FLOAT -> {
        if (type == double.class || type == Double.class || type == Object.class) {
          return in.getDoubleValue();
        }
      }
      case START_ARRAY -> {
        if (type == Object.class) {
          return list(Object.class);
        } else if (type.isArray() && !type.componentType().isPrimitive()) {
          List<@Nullable Object> items = list(type.componentType());
          return items.toArray((Object[]) Array.newInstance(type.componentType(), 0));
        }
      }
      case START_OBJECT -> {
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

  /** Reads the tree at the current token. A number that is no long is an error. */
  private JsonNode tree(JsonToken token) throws IOException {
    JsonNodeFactory nodes = JsonNodeFactory.instance;
    return switch (token) {
      case VALUE_NULL -> nodes.nullNode();
      case VALUE_STRING -> nodes.textNode(in.getText());
      case VALUE_TRUE, VALUE_FALSE -> nodes.booleanNode(token == JsonToken.VALUE_TRUE);
      case VALUE_NUMBER_FLOAT -> nodes.numberNode(in.getDoubleValue());
      case VALUE_NUMBER_INT ->
          in.getNumberType() == JsonParser.NumberType.INT
              ? nodes.numberNode(in.getIntValue())
              : nodes.numberNode(in.getLongValue());
      case START_ARRAY -> {
        ArrayNode items = nodes.arrayNode();
        for (JsonToken item = in.nextToken(); item != JsonToken.END_ARRAY; item = in.nextToken()) {
          items.add(tree(item));
        }
        yield items;
      }
      case START_OBJECT -> {
        ObjectNode entries = nodes.objectNode();
        while (in.nextToken() != JsonToken.END_OBJECT) {
          String key = in.currentName();
          entries.set(key, tree(in.nextToken()));
        }
        yield entries;
      }
      default -> throw new UnknownValueException();
    };
  }

  private List<@Nullable Object> list(Type item) throws IOException, ReflectiveOperationException {
    List<@Nullable Object> items = new ArrayList<>();
    while (in.nextToken() != JsonToken.END_ARRAY) {
      items.add(value(item));
    }
    return items;
  }

  private Map<String, @Nullable Object> map(Type type)
      throws IOException, ReflectiveOperationException {
    Map<String, @Nullable Object> entries = new LinkedHashMap<>();
    while (in.nextToken() != JsonToken.END_OBJECT) {
      String key = in.currentName();
      in.nextToken();
      entries.put(key, value(type));
    }
    return entries;
  }

  private Object instance(Class<?> type) throws IOException, ReflectiveOperationException {
    Shape shape = SHAPES.get(type);
    if (shape == null) {
      shape = new Shape(type);
      SHAPES.put(type, shape);
    }
    @Nullable Object[] values = new Object[shape.types.size()];
    while (in.nextToken() != JsonToken.END_OBJECT) {
      int position = shape.position(in.currentName());
      in.nextToken();
      if (position == Shape.NO_COMPONENT) {
        in.skipChildren();
      } else {
        values[position] = value(shape.types.get(position));
      }
    }
    for (int i = 0; i < values.length; i++) {
      if (values[i] == null
          && shape.types.get(i) instanceof Class<?> plain
          && plain.isPrimitive()) {
        values[i] = Array.get(Array.newInstance(plain, 1), 0);
      }
    }
    return shape.constructor.newInstance(values);
  }
}
