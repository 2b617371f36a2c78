package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.daemon.cluster.control.LeaderForwarder;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.state.RegistryAuth;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads registry credentials from Docker's header {@code X-Registry-Auth}. */
final class RegistryAuthHeader {
  private static final Logger LOG = LoggerFactory.getLogger(RegistryAuthHeader.class);

  /** The header has credentials when one of these fields is set. */
  private static final List<String> SECRETS =
      List.of("username", "password", "auth", "identitytoken", "registrytoken");

  private RegistryAuthHeader() {}

  /**
   * The credentials, {@link RegistryAuth#NONE} when the header has none, or null without the
   * header. A header that cannot be read counts as one without credentials: a Docker Swarm too only
   * logs a warning (moby daemon/cluster/services.go), since many images need no login.
   */
  static @Nullable RegistryAuth of(Exchange exchange) {
    String header = exchange.header(LeaderForwarder.REGISTRY_AUTH);
    if (header == null || header.isEmpty()) {
      return null;
    }
    try {
      // Earlier versions of dockerode use the standard alphabet. Engines read only base64url, with
      // its padding.
      byte[] json = Base64.getUrlDecoder().decode(header.replace('+', '-').replace('/', '_'));
      if (Json.MAPPER.readTree(json) instanceof ObjectNode fields) {
        return hasSecret(fields)
            ? new RegistryAuth(Base64.getUrlEncoder().encodeToString(json))
            : RegistryAuth.NONE;
      }
    } catch (IllegalArgumentException | IOException _) {
      // Warned of below, without the cause: it may quote the header, which is secret.
    }
    LOG.warn(
        "ignoring a service's registry credentials: X-Registry-Auth is not base64-encoded JSON");
    return RegistryAuth.NONE;
  }

  private static boolean hasSecret(ObjectNode fields) {
    return SECRETS.stream().anyMatch(name -> !JsonBody.field(fields, name).asText("").isEmpty());
  }
}
