package io.meshd.cli.format;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import io.meshd.api.Containers;
import io.meshd.api.Extension;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.template.GoValues;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A record of the API as the Go struct that Docker's templates see. */
final class RecordValue implements GoValues.Struct {
  private final Record record;

  private RecordValue(Record record) {
    this.record = record;
  }

  /** Converts meshctl's data to the types of {@link GoValues}. */
  static @Nullable Object wrap(@Nullable Object value) {
    if (value instanceof String || value instanceof Row) {
      return value;
    }
    return switch (value) {
      case Record record -> new RecordValue(record);
      case Integer number -> number.longValue();
      case Double number -> TypedValue.decimal(number, number);
      case Enum<?> constant -> TypedValue.constant(constant);
      case Collection<?> list -> list.stream().map(RecordValue::wrap).toList();
      case Map<?, ?> map -> {
        Map<String, @Nullable Object> wrapped = new LinkedHashMap<>();
        map.forEach((key, item) -> wrapped.put(String.valueOf(key), wrap(item)));
        yield wrapped;
      }
      case null, default -> value;
    };
  }

  @JsonValue
  Object json() {
    return record;
  }

  /** Returns the name of the type in Go: {@code swarm.Service} for Services.Service. */
  @Override
  public String type() {
    return "swarm." + record.getClass().getSimpleName();
  }

  /** Leaves out meshd's own fields while they are empty, so that a struct prints as in Docker. */
  @Override
  public Map<String, Object> fields() {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (RecordComponent component : record.getClass().getRecordComponents()) {
      Object field = read(component);
      if (!component.isAnnotationPresent(Extension.class) || GoValues.truth(field)) {
        fields.put(jsonName(component), field);
      }
    }
    return fields;
  }

  /** Returns a field by its name in JSON or in Go, which differ for a network's ID; or null. */
  @Nullable Object field(String name) {
    for (RecordComponent component : record.getClass().getRecordComponents()) {
      String json = jsonName(component);
      if (json.equals(name) || (json.equals("Id") && name.equals("ID"))) {
        return read(component);
      }
    }
    return null;
  }

  private static String jsonName(RecordComponent component) {
    JsonProperty property = component.getAccessor().getAnnotation(JsonProperty.class);
    return property == null ? component.getName() : property.value();
  }

  private Object read(RecordComponent component) {
    Object value;
    try {
      value = component.getAccessor().invoke(record);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
    String name = jsonName(component);
    if (record instanceof Services.TaskSpec && name.equals("Resources")) {
      return new RecordValue(resources(value));
    }
    return TypedValue.of(
        name, value == null ? zero(component.getType()) : Objects.requireNonNull(wrap(value)));
  }

  /** Returns a task's resources as Docker's clients write them: a limit that is not set is 0. */
  private static Containers.Resources resources(@Nullable Object given) {
    Containers.Resources set =
        Json.MAPPER.convertValue(given == null ? Map.of() : given, Containers.Resources.class);
    return new Containers.Resources(
        set.limits() == null ? new Containers.Limits(null, null, null) : set.limits(),
        set.reservations() == null
            ? new Containers.Reservations(null, null, null)
            : set.reservations(),
        set.swapBytes(),
        set.memorySwappiness());
  }

  private static Object zero(Class<?> type) {
    if (type == String.class) {
      return "";
    }
    if (type == Boolean.class) {
      return false;
    }
    if (Number.class.isAssignableFrom(type)) {
      return type == Double.class ? TypedValue.decimal(0L, 0) : (Object) 0L;
    }
    if (Collection.class.isAssignableFrom(type)) {
      return List.of();
    }
    return Map.class.isAssignableFrom(type) ? Map.of() : GoValues.Nil.NIL;
  }
}
