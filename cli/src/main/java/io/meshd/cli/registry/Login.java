package io.meshd.cli.registry;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.api.Json;
import io.meshd.cli.grammar.Failure;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * A login for a registry, with empty text for what is not known. The JSON names are those of
 * Docker's Engine API, "Authentication".
 *
 * @param identityToken the token that {@code docker login} got in exchange for the password
 * @param registryToken a bearer token that is sent to the registry unchanged
 */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
record Login(
    @JsonProperty("username") String username,
    @JsonProperty("password") String password,
    @JsonProperty("email") String email,
    @JsonProperty("serveraddress") String serverAddress,
    @JsonProperty("identitytoken") String identityToken,
    @JsonProperty("registrytoken") String registryToken) {
  static final Login NONE = new Login("", "", "", "", "", "");

  private static final String INVALID = "invalid auth configuration file";

  /**
   * @param auth {@code USER:PASSWORD} in base64, whose lines may be broken
   * @throws Failure in Docker's words if it is not
   */
  static Login ofAuth(String address, String auth) {
    String decoded;
    try {
      byte[] bytes = Base64.getDecoder().decode(auth.replaceAll("[\\r\\n]", ""));
      decoded = new String(bytes, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException _) {
      throw new Failure(INVALID);
    }
    int colon = decoded.indexOf(':');
    if (colon <= 0) {
      throw new Failure(INVALID);
    }
    // Some writers end it with a zero byte.
    String password = decoded.substring(colon + 1).replaceAll("^\0+|\0+$", "");
    return new Login(decoded.substring(0, colon), password, "", address, "", "");
  }

  /** Returns the value of the header {@code X-Registry-Auth}. */
  String header() {
    return Base64.getUrlEncoder().encodeToString(Json.bytes(this));
  }

  @Override
  public String toString() {
    return "Login[" + serverAddress + "]";
  }
}
