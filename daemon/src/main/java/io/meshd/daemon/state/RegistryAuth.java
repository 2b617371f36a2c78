package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import org.jspecify.annotations.Nullable;

/**
 * Registry credentials that pull a service's image, as Docker's clients send them. They are never
 * printed, and a worker receives them only for its own tasks ({@code NodeSecrets}).
 *
 * @param header the value of {@code X-Registry-Auth}: a JSON object in base64url; empty for none
 */
public record RegistryAuth(@JsonValue String header) {
  /** Removes the stored credentials. */
  public static final RegistryAuth NONE = new RegistryAuth("");

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public RegistryAuth {}

  /** The value to store: null instead of {@link #NONE}. */
  public @Nullable RegistryAuth orNull() {
    return header.isEmpty() ? null : this;
  }

  @Override
  public String toString() {
    return "RegistryAuth[...]";
  }
}
