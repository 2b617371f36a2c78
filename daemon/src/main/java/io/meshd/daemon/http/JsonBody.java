package io.meshd.daemon.http;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.InputCoercionException;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.meshd.api.Json;
import io.meshd.api.JsonLimits;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a request's JSON into a record. JSON that does not fit is answered with 400 and the place:
 * {@code invalid JSON: EndpointSpec.Ports[0].TargetPort: must be a whole number}. A component that
 * is not {@code @Nullable} must be present, at every depth.
 */
public final class JsonBody {
  /** The beginning of every message about JSON that does not fit. */
  public static final String INVALID = "invalid JSON: ";

  /** Fields that clients add for themselves, in lower case, and that are no part of a spec. */
  private static final Set<String> CLIENTS_OWN =
      Set.of(
          "version",
          "authconfig",
          "registryid",
          "id",
          "registryauthfrom",
          "rollback",
          "rotateworkertoken",
          "rotatemanagertoken",
          "rotatemanagerunlockkey");

  private JsonBody() {}

  /**
   * Refuses unknown fields, so that no part of a user's request is dropped in silence. Names match
   * in any case, as in Go: Docker's SDKs write some in lower case.
   */
  private static final ObjectMapper STRICT =
      Json.MAPPER
          .rebuild()
          .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .addHandler(
              new DeserializationProblemHandler() {
                @Override
                public boolean handleUnknownProperty(
                    DeserializationContext context,
                    JsonParser parser,
                    JsonDeserializer<?> deserializer,
                    Object owner,
                    String name)
                    throws IOException {
                  return isUnset(context.readTree(parser)) || isClientsOwn(name);
                }
              })
          .build();

  /**
   * Whether clients send a field although no spec has it: dockerode its query again, Portainer the
   * object's ID and version, and AngularJS names that begin with {@code $$}.
   */
  public static boolean isClientsOwn(String name) {
    return name.startsWith("$$") || CLIENTS_OWN.contains(name.toLowerCase(Locale.ROOT));
  }

  /** The field of that name in any case, or a missing node. */
  public static JsonNode field(JsonNode object, String name) {
    return object
        .propertyStream()
        .filter(field -> field.getKey().equalsIgnoreCase(name))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  /**
   * Whether a value is null, false, 0, empty or made of such, which Go's clients send when unset.
   */
  public static boolean isUnset(JsonNode value) {
    return switch (value.getNodeType()) {
      case NULL, MISSING -> true;
      case BOOLEAN -> !value.booleanValue();
      case NUMBER -> value.doubleValue() == 0;
      case STRING -> value.textValue().isEmpty();
      case ARRAY, OBJECT -> value.valueStream().allMatch(JsonBody::isUnset);
      case BINARY, POJO -> false;
    };
  }

  /**
   * Reads JSON and ignores fields that the type does not have, as another version may send them.
   *
   * @throws ApiException 400 with place and reason
   */
  public static <T> T read(byte[] body, Class<T> type) {
    return read(Json.MAPPER, body, type);
  }

  /**
   * Reads JSON and refuses fields that the type does not have, unless they are unset ({@link
   * #isUnset}).
   *
   * @throws ApiException 400 with place and reason
   */
  public static <T> T readStrictly(byte[] body, Class<T> type) {
    return read(STRICT, body, type);
  }

  private static <T> T read(ObjectMapper mapper, byte[] body, Class<T> type) {
    if (body.length == 0) {
      throw new ApiException(400, INVALID + "got EOF while reading request body");
    }
    try {
      @Nullable T value = mapper.readValue(body, type);
      return complete(value);
    } catch (JsonProcessingException e) {
      throw hasTrailingContent(body)
          ? new ApiException(400, "unexpected content after JSON")
          : refusal(e);
    } catch (IOException e) {
      throw new ApiException(400, INVALID + "the body cannot be read");
    }
  }

  /** Reads parsed JSON with the rules of {@link #readStrictly(byte[], Class)}. */
  public static <T> T readStrictly(JsonNode body, Class<T> type) {
    try {
      @Nullable T value = STRICT.treeToValue(body, type);
      return complete(value);
    } catch (JsonProcessingException e) {
      throw refusal(e);
    }
  }

  private static ApiException refusal(JsonProcessingException error) {
    return switch (error) {
      case MismatchedInputException e -> mismatch(e);
      case JsonMappingException e -> mapping(e);
      default -> syntax(error);
    };
  }

  /** Whether a well-formed object is followed by more than white space. */
  private static boolean hasTrailingContent(byte[] body) {
    boolean complete = false;
    try (JsonParser parser = Json.MAPPER.createParser(body)) {
      parser.nextToken();
      complete = parser.skipChildren().hasToken(JsonToken.END_OBJECT);
      return complete && parser.nextToken() != null;
    } catch (IOException _) {
      return complete;
    }
  }

  private static <T> T complete(@Nullable T value) {
    if (value == null) {
      throw new ApiException(400, INVALID + "the body must be an object");
    }
    requireComponents(value, "");
    return value;
  }

  private static ApiException mismatch(MismatchedInputException e) {
    String place = place(e.getPath());
    if (e instanceof UnrecognizedPropertyException) {
      return new ApiException(
          400, place.replaceAll(": $", "") + " is not supported by meshd: omit it");
    }
    return new ApiException(
        400, INVALID + "%s%s".formatted(place, allowed(e, place.isEmpty() ? "the body " : "")));
  }

  private static ApiException mapping(JsonMappingException e) {
    String reason =
        e.getCause() instanceof InputCoercionException
            ? "number out of range"
            : e.getCause() instanceof JsonProcessingException cause
                ? JsonLimits.reason(cause)
                : "not allowed here";
    return quoting(INVALID + place(e.getPath()) + reason);
  }

  private static ApiException syntax(JsonProcessingException e) {
    var at = e.getLocation();
    String where =
        at == null ? "" : " (line %d, column %d)".formatted(at.getLineNr(), at.getColumnNr());
    String reason =
        JsonLimits.reason(e)
            .replaceFirst(
                "Unexpected character \\(('.').*to start field name",
                "invalid character $1 looking for beginning of object key string");
    return quoting(INVALID + reason + where);
  }

  /** The parser's message quotes the body at the error, which may be within a password. */
  private static ApiException quoting(String text) {
    return new ApiException(400, INVALID + "the body cannot be read", text);
  }

  private static String allowed(MismatchedInputException e, String subject) {
    Class<?> target = e.getTargetType();
    if (target == null) {
      return subject + "not allowed here";
    }
    String kind =
        switch (target.getName()) {
          case "int", "long", "java.lang.Integer", "java.lang.Long" -> "an integer";
          case "double", "java.lang.Double" -> "a number";
          case "boolean", "java.lang.Boolean" -> "true or false";
          case "java.lang.String" -> "a string";
          default ->
              List.class.isAssignableFrom(target)
                  ? "a list"
                  : target.isEnum() ? "one of the allowed values" : "an object";
        };
    return subject + "must be " + kind;
  }

  private static String place(List<JsonMappingException.Reference> path) {
    StringBuilder place = new StringBuilder();
    for (JsonMappingException.Reference step : path) {
      if (step.getFieldName() == null) {
        place.append('[').append(step.getIndex()).append(']');
      } else {
        place.append(place.isEmpty() ? "" : ".").append(step.getFieldName());
      }
    }
    return place.isEmpty() ? "" : place + ": ";
  }

  private static void requireComponents(Object value, String place) {
    switch (value) {
      case Record record -> {
        for (Component component : COMPONENTS.get(record.getClass())) {
          String name = place + (place.isEmpty() ? "" : ".") + component.name();
          Object inner = component.of(record);
          if (inner != null) {
            if (component.texts()) {
              fillTexts(inner);
            }
            if (component.numbers()) {
              ((Map<?, ?>) inner)
                  .forEach((key, number) -> requireElement(number, name + "." + key));
            }
            requireComponents(inner, name);
          } else if (component.required()) {
            throw new ApiException(400, INVALID + name + ": is required");
          }
        }
      }
      case List<?> list -> {
        for (int i = 0; i < list.size(); i++) {
          requireElement(list.get(i), place + "[" + i + "]");
        }
      }
      case Map<?, ?> map ->
          map.forEach(
              (key, inner) -> {
                if (inner instanceof Record) {
                  requireComponents(inner, place + "." + key);
                }
              });
      default -> {}
    }
  }

  /** Makes null labels and options empty texts, as Go's daemon reads them. */
  @SuppressWarnings("unchecked") // called for components of the type Map<String, String> only
  private static void fillTexts(Object map) {
    for (Map.Entry<Object, Object> text : ((Map<Object, Object>) map).entrySet()) {
      if (text.getValue() == null) {
        text.setValue("");
      }
    }
  }

  private static void requireElement(@Nullable Object element, String place) {
    if (element == null) {
      throw new ApiException(400, INVALID + place + ": must not be null");
    }
    requireComponents(element, place);
  }

  private static String jsonName(RecordComponent component) {
    var named =
        component.getAccessor().getAnnotation(com.fasterxml.jackson.annotation.JsonProperty.class);
    return named == null ? component.getName() : named.value();
  }

  /** Reading annotations takes longer than reading a request, so it is done once for each type. */
  private static final ClassValue<List<Component>> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected List<Component> computeValue(Class<?> type) {
          return Arrays.stream(type.getRecordComponents()).map(Component::of).toList();
        }
      };

  /**
   * A component of a record.
   *
   * @param name in JSON
   * @param texts whether it is a {@code Map<String, String>}, as labels are
   * @param numbers whether it is a {@code Map<String, Integer>}
   */
  private record Component(
      String name, Method accessor, boolean required, boolean texts, boolean numbers) {
    static Component of(RecordComponent component) {
      return new Component(
          jsonName(component),
          component.getAccessor(),
          !component.getAnnotatedType().isAnnotationPresent(Nullable.class),
          isMapOf(String.class, component),
          isMapOf(Integer.class, component));
    }

    private static boolean isMapOf(Class<?> values, RecordComponent component) {
      return component.getGenericType() instanceof ParameterizedType type
          && type.getRawType().equals(Map.class)
          && type.getActualTypeArguments()[1].equals(values);
    }

    @Nullable Object of(Record record) {
      try {
        return accessor.invoke(record);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException(accessor + " cannot be called", e);
      }
    }
  }
}
