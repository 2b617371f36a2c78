package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import java.io.IOException;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Registry credentials that pull a service's image, as Docker's clients send them. They are never
 * printed, and a worker receives them only for its own tasks ({@code NodeSecrets}).
 *
 * <p>A login belongs to the registry in its {@code serveraddress}. An Engine with the classic image
 * store ignores that field, and gives the login to any registry that asks for one.
 *
 * @param header the value of {@code X-Registry-Auth}: a JSON object in base64url; empty for none
 */
public record RegistryAuth(@JsonValue String header) {
  /** Removes the stored credentials. */
  public static final RegistryAuth NONE = new RegistryAuth("");

  private static final String ADDRESS = "serveraddress";
  private static final String HUB = "docker.io";
  private static final Set<String> HUB_ALIASES =
      Set.of(
          "index.docker.io", "registry-1.docker.io", "registry.hub.docker.com", "hub.docker.com");

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public RegistryAuth {}

  /** The value to store: null instead of {@link #NONE}. */
  public @Nullable RegistryAuth orNull() {
    return header.isEmpty() ? null : this;
  }

  /**
   * Whether the login may be sent to the image's registry. One that names no registry, as meshd 0.9
   * may have stored it, passes for any image: call {@link #boundTo} first if the image changes. Any
   * login passes for an image's ID, for which no registry is asked.
   */
  public boolean isFor(String image) {
    String own = registry();
    return own.isEmpty() || isId(image) || own.equals(canonical(registryOf(image)));
  }

  /** This login, with the image's registry as its own if it names none. */
  public RegistryAuth boundTo(String image) {
    ObjectNode fields = fields();
    if (fields.isEmpty() || !registry().isEmpty()) {
      return this;
    }
    String registry = registryOf(image);
    fields.properties().removeIf(field -> field.getKey().equalsIgnoreCase(ADDRESS));
    fields.put(ADDRESS, registry.equals(HUB) ? "https://index.docker.io/v1/" : registry);
    return new RegistryAuth(Base64.getUrlEncoder().encodeToString(Json.bytes(fields)));
  }

  /** Host and port of the login's registry; empty if it names none. */
  public String registry() {
    return canonical(
        field(ADDRESS).replaceFirst("^(\\w+://)?([^/]*@)?", "").replaceFirst("/.*", ""));
  }

  /** The image of a task; empty for a process. */
  public static String imageOf(Services.TaskSpec task) {
    Services.ContainerSpec container = task.containerSpec();
    return container == null ? "" : Objects.requireNonNullElse(container.image(), "");
  }

  private static boolean isId(String image) {
    return image.matches("sha256:\\p{XDigit}+");
  }

  /**
   * Host and port of an image's registry (distribution/reference, splitDockerDomain). An ID has no
   * registry, and stands for itself.
   */
  public static String registryOf(String image) {
    if (isId(image)) {
      return image;
    }
    String first = image.substring(0, Math.max(0, image.indexOf('/')));
    return first.matches(".*[.:A-Z].*|localhost") ? first : HUB;
  }

  private static String canonical(String registry) {
    String name = registry.toLowerCase(Locale.ROOT).replaceFirst(":443$", "");
    return HUB_ALIASES.contains(name) ? HUB : name;
  }

  public boolean hasUserOf(RegistryAuth other) {
    return field("username").equals(other.field("username"));
  }

  /** As in the Engine, a field's name matches in any case, and the last one counts. */
  private String field(String name) {
    String value = "";
    for (Map.Entry<String, JsonNode> field : fields().properties()) {
      if (field.getKey().equalsIgnoreCase(name)) {
        value = field.getValue().asText("");
      }
    }
    return value;
  }

  private ObjectNode fields() {
    try {
      if (Json.MAPPER.readTree(Base64.getUrlDecoder().decode(header)) instanceof ObjectNode read) {
        return read;
      }
    } catch (IllegalArgumentException | IOException _) {
      // The Engine finds no credentials in such a header either.
    }
    return Json.MAPPER.createObjectNode();
  }

  @Override
  public String toString() {
    return "RegistryAuth[...]";
  }
}
